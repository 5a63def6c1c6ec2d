//! Pages of lists in JSON, which are sent in different ways by their size and by what is stored.

use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_tests::api::Door;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::json;

const MAPS: &str = "/api/v1/namespaces/default/configmaps";

#[test]
fn pages_are_parts_of_the_list_or_tell_what_can_not_be_read() {
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    let mut admin = Door::of(&server, directory.path()).connect();
    for number in 0..520 {
        admin.create(MAPS, &json!({"metadata": {"name": format!("m{number}")}}));
    }
    let all = admin.get(MAPS).json()["items"].as_array().unwrap().clone();
    for limit in [1, 500, 501] {
        let page = admin.get(&format!("{MAPS}?limit={limit}")).json();
        assert_eq!(page["items"].as_array().unwrap(), &all[..limit]);
        assert_eq!(page["metadata"]["remainingItemCount"], all.len() - limit);
    }

    let key = "/registry/configmaps/default/m3";
    let put = PutRequest { key: key.into(), value: "no object".into(), ..PutRequest::default() };
    let _: PutResponse = block_on(async {
        Client::connect(&server.etcd).await.unary("/etcdserverpb.KV/Put", &put).await.unwrap()
    });
    for limit in [500, 501] {
        let page = admin.get(&format!("{MAPS}?limit={limit}"));
        assert_eq!(page.status, 500);
        assert!(page.json()["message"].as_str().unwrap().contains(key), "{}", page.text());
    }
}
