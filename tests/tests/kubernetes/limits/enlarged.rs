//! Printer columns can make the row of an object a hundred times its stored size.

use std::io::read_to_string;

use flate2::read::MultiGzDecoder;
use mainstay_tests::api::Connection;
use mainstay_tests::simulation::random::Random;
use serde_json::{Value, json};

use super::stalls::assert_no_stall;
use super::{
    BUDGET_BYTES, TABLE, THINGS, any_fields, define, definition_of_things, peak_bytes,
    start_with_tenants, thing,
};
use crate::support::Server;

const TEXT_BYTES: usize = 900_000;

/// Stores one thing, whose table has its text in each of `columns`. Returns the text, which is slow to compress.
fn store_table(client: &mut Connection, columns: usize) -> String {
    let column =
        |number| json!({"name": format!("c{number}"), "type": "string", "jsonPath": ".spec.text"});
    let columns = Vec::from_iter((0..columns).map(column));
    let version = json!({"additionalPrinterColumns": columns});
    define(client, &definition_of_things(&any_fields(), &version));
    let mut random = Random::new(1);
    let text: String = (0..TEXT_BYTES).map(|_| char::from(b'a' + random.below(26) as u8)).collect();
    client.create(THINGS, &thing(json!({"text": text})));
    text
}

#[test]
fn a_long_row_is_compressed_without_holding_the_executor() {
    const COLUMNS: usize = 30;
    let server = Server::start(&["--cores=1", "--emulated-version=1.37"]);
    let mut client = server.api.connect().patiently();
    let text = store_table(&mut client, COLUMNS);
    let streamed = "?watch=1&timeoutSeconds=1&sendInitialEvents=true&allowWatchBookmarks=true\
                    &resourceVersionMatch=NotOlderThan";
    for (query, cells) in [("", "/rows/0/cells"), (streamed, "/object/rows/0/cells")] {
        let accepted = format!("{TABLE}Accept-Encoding: gzip\r\n");
        let response = client.ask("GET", &format!("{THINGS}{query}"), &accepted, None);
        let plain = read_to_string(MultiGzDecoder::new(&response.body[..])).unwrap();
        let first: Value = serde_json::from_str(plain.lines().next().unwrap()).unwrap();
        let cells = first.pointer(cells).unwrap().as_array().unwrap();
        assert_eq!(cells.iter().filter(|cell| **cell == *text).count(), COLUMNS);
        assert_no_stall(&server);
    }
}

#[test]
fn a_row_that_fits_once_and_not_twice_is_refused_before_it_is_copied() {
    let server = start_with_tenants();
    let mut tenant = server.api.connect_as("tenant", &[]).patiently();
    store_table(&mut tenant, 195);
    let refused = tenant.ask("GET", THINGS, TABLE, None);
    assert!(refused.message().contains("--max-held-bytes"), "{}", refused.status);
    assert!(peak_bytes(&server) < BUDGET_BYTES, "{} MiB", peak_bytes(&server) >> 20);
}
