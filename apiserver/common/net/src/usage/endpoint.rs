//! `/debug/top`: its query and its response. The caller authorizes the request.

use std::time::Duration;

use http::{Method, Response, StatusCode};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{blocking, meter, timer, yield_now};
use percent_encoding::percent_decode_str;
use serde_json::json;

use super::report::{self, BY_RESOURCE, COLUMNS, DIMENSIONS, Grouping, Reading, Report, STORED};
use super::{stored, table};
use crate::limits::{USAGE_REPORT_ROWS, USAGE_REPORT_SECONDS};
use crate::metrics::endpoint::{plain_text, response};
use crate::{BoxedBody, grpc};

pub const PATH: &str = "/debug/top";

#[derive(Debug, PartialEq, Eq)]
struct Query {
    tables: Vec<Grouping>,
    /// An index of [`COLUMNS`].
    sort: usize,
    limit: usize,
    /// The period to measure, or 0 for all since the start.
    seconds: usize,
}

fn one_of(parameter: &str, names: &[&str], given: &str) -> Result<usize, String> {
    let found = names.iter().position(|name| *name == given);
    found.ok_or_else(|| format!("{parameter}: {given:?} is not one of {}", names.join(", ")))
}

fn number(parameter: &str, least: usize, most: usize, given: &str) -> Result<usize, String> {
    let number = given.parse().ok().filter(|number| (least..=most).contains(number));
    number.ok_or_else(|| format!("{parameter}: {given:?} is not a number from {least} to {most}"))
}

impl Query {
    fn parse(text: &str) -> Result<Query, String> {
        let mut query = Query { tables: Vec::new(), sort: 0, limit: 10, seconds: 0 };
        for pair in text.split('&') {
            match pair.split_once('=').unwrap_or((pair, "")) {
                ("by", names) => {
                    let mut grouping = Grouping::default();
                    for name in percent_decode_str(names).decode_utf8_lossy().split(',') {
                        grouping[one_of("by", &DIMENSIONS, name)?] = true;
                    }
                    if !query.tables.contains(&grouping) {
                        query.tables.push(grouping);
                    }
                }
                ("sort", name) => query.sort = one_of("sort", &COLUMNS.map(|one| one.0), name)?,
                ("limit", text) => query.limit = number("limit", 1, USAGE_REPORT_ROWS, text)?,
                ("seconds", text) => {
                    query.seconds = number("seconds", 0, USAGE_REPORT_SECONDS, text)?;
                }
                // Clients add their own, such as `timeout`.
                _ => {}
            }
        }
        if query.tables.is_empty() {
            query.tables = vec![[true, false, false], [false, true, false], BY_RESOURCE];
        }
        if query.sort == STORED && !query.tables.contains(&BY_RESOURCE) {
            return Err("sort: only resources have a stored size; group by resource alone, or \
                        sort by written"
                .to_owned());
        }
        Ok(query)
    }
}

/// Reads each core's table. `since` is an earlier result, or empty.
async fn read_all(since: &[Reading]) -> Vec<Reading> {
    let mut readings = Vec::new();
    let none = Reading::new();
    for (at, table) in table::all().iter().enumerate() {
        readings.push(report::read(table, since.get(at).unwrap_or(&none)));
        yield_now().await;
    }
    readings
}

/// Responds to an authorized request. `scan(depth, count)` returns the largest key prefixes with their
/// live bytes, or `None` if the store is external.
pub async fn serve(
    method: &Method,
    query: &str,
    shutdown: &Shutdown,
    scan: impl AsyncFnOnce(usize, usize) -> Option<Vec<(Vec<u8>, u64)>>,
) -> Response<BoxedBody> {
    if method != Method::GET {
        return grpc::method_not_allowed("GET");
    }
    let Query { tables, sort, limit, seconds } = match Query::parse(query) {
        Ok(query) => query,
        Err(reason) => return plain_text(StatusCode::BAD_REQUEST, &reason),
    };
    let mut begun_us = 0;
    let mut begun_cpu_ns = 0;
    let mut before = Vec::new();
    if seconds > 0 {
        begun_us = timer::monotonic_us();
        begun_cpu_ns = meter::process_cpu_ns();
        before = read_all(&[]).await;
        let period = Duration::from_secs(seconds as u64);
        timer::wait_timeout(period, shutdown.draining().requested()).await;
    }
    let readings = read_all(&before).await;
    let seconds = (timer::monotonic_us() - begun_us) as f64 / 1e6;
    let process_cpu_seconds = (meter::process_cpu_ns() - begun_cpu_ns) as f64 / 1e9;
    let sizes = if tables.contains(&BY_RESOURCE) { stored::sizes(scan).await } else { None };
    let names = stored::resource_names();
    let body = blocking(move || {
        let reading: Reading = readings.into_iter().flatten().collect();
        let report = Report::new(&reading, sizes.as_deref(), &names);
        let tables: Vec<_> = tables.iter().map(|by| report.table(*by, sort, limit)).collect();
        let body = json!({
            "seconds": seconds,
            "processCpuSeconds": process_cpu_seconds,
            "total": report.total(),
            "tables": tables,
        });
        format!("{body}\n")
    });
    response("application/json", BoxedBody::full(body.await))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_query_chooses_tables_and_a_bad_one_is_explained() {
        let query =
            Query::parse("by=resource%2Cuser&by=agent&by=agent&sort=sent&limit=3&seconds=2");
        let tables = vec![[true, false, true], [false, true, false]];
        assert_eq!(query, Ok(Query { tables, sort: 3, limit: 3, seconds: 2 }));
        assert_eq!(Query::parse("timeout=32s").unwrap().tables.len(), 3);
        for (query, expected) in [
            ("by=verb", "by: \"verb\" is not one of user, agent, resource"),
            ("sort", "sort: \"\" is not one of cpu, requests"),
            ("limit=0", "limit: \"0\" is not a number from 1 to 1000"),
            ("seconds=31", "seconds: \"31\" is not a number from 0 to 30"),
            ("by=user&sort=stored", "sort: only resources have a stored size"),
        ] {
            assert!(Query::parse(query).unwrap_err().starts_with(expected), "{query}");
        }
    }
}
