//! Reads the tables of all cores, and groups and sorts their rows.

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::Arc;

use mainstay_request::Lock;
use mainstay_runtime::meter::{Cost, Costs, Meter};
use serde_json::{Map, Value, json};

use super::stored::{Names, Sizes, key_prefix};
use super::table::Table;

/// What rows can be grouped by.
pub(super) const DIMENSIONS: [&str; 3] = ["user", "agent", "resource"];
const RESOURCE: usize = 2;

/// The name by which to sort, and the JSON field, of each [`Cost`] and then of the stored size.
pub(super) const COLUMNS: [(&str, &str); STORED + 1] = [
    ("cpu", "cpuSeconds"),
    ("requests", "requests"),
    ("received", "receivedBytes"),
    ("sent", "sentBytes"),
    ("written", "writtenBytes"),
    ("watches", "watches"),
    ("stored", "storedBytes"),
];
pub(super) const STORED: usize = Cost::Watches as usize + 1;

type Amounts = [u64; COLUMNS.len()];

/// Which of the [`DIMENSIONS`] distinguish the rows of a table.
pub(super) type Grouping = [bool; DIMENSIONS.len()];

/// The only grouping with stored sizes: the store does not know who wrote a key.
pub(super) const BY_RESOURCE: Grouping = [false, false, true];

/// The meters of one table with their costs.
pub(super) type Reading = Vec<(Arc<Meter>, Costs)>;

/// Reads the costs since an earlier reading of the same table, and the watches that are open.
pub(super) fn read(table: &Lock<Table>, since: &Reading) -> Reading {
    // Meters are merged under this lock.
    let table = table.lock();
    let mut reading: Reading = table.meters().map(|meter| (meter.clone(), meter.costs())).collect();
    let earlier: Vec<_> =
        since.iter().map(|(meter, costs)| (std::ptr::from_ref(meter.effective()), costs)).collect();
    drop(table);
    reading.sort_unstable_by_key(|(meter, _)| Arc::as_ptr(meter));
    for (address, earlier) in earlier {
        if let Ok(at) = reading.binary_search_by_key(&address, |(meter, _)| Arc::as_ptr(meter)) {
            for (cost, earlier) in reading[at].1.iter_mut().zip(&earlier[..Cost::Watches as usize])
            {
                *cost = cost.saturating_sub(*earlier);
            }
        }
    }
    reading
}

/// Rows by all dimensions.
pub(super) struct Report<'a> {
    rows: Vec<([Cow<'a, str>; 3], Amounts)>,
    /// Rows with only a resource and its size, if the store was scanned.
    stored: Option<Vec<([Cow<'a, str>; 3], Amounts)>>,
}

impl<'a> Report<'a> {
    pub(super) fn new(reading: &'a Reading, sizes: Option<&'a Sizes>, names: &'a Names) -> Self {
        let text = String::from_utf8_lossy;
        let named = |resource: Cow<'a, str>| names.get(&*resource).map_or(resource, Cow::from);
        let row = |(meter, costs): &'a (Arc<Meter>, Costs)| {
            let [user, agent, resource, group] = meter.labels.each_ref().map(|label| text(label));
            let resource = if group.is_empty() {
                named(resource)
            } else {
                format!("{resource}.{group}").into()
            };
            let mut amounts = Amounts::default();
            amounts[..STORED].copy_from_slice(costs);
            ([user, agent, resource], amounts)
        };
        let size = |(prefix, bytes): &'a (Vec<u8>, u64)| {
            let mut row = <([Cow<'a, str>; 3], Amounts)>::default();
            row.0[RESOURCE] = named(text(key_prefix(prefix)));
            row.1[STORED] = *bytes;
            row
        };
        Report {
            rows: reading.iter().filter(|(_, costs)| *costs != Costs::default()).map(row).collect(),
            stored: sizes.map(|sizes| sizes.iter().map(size).collect()),
        }
    }

    /// The sum of all rows.
    pub(super) fn total(&self) -> Value {
        let mut total = Amounts::default();
        self.rows.iter().chain(self.stored.iter().flatten()).for_each(|row| add(&mut total, row.1));
        fields(total, self.stored.is_some()).into()
    }

    /// The first `limit` rows in descending order of the column `sort`.
    pub(super) fn table(&self, by: Grouping, sort: usize, limit: usize) -> Value {
        let stored = self.stored.as_ref().filter(|_| by == BY_RESOURCE);
        let mut sums: HashMap<[&str; 3], Amounts> = HashMap::new();
        for (labels, amounts) in self.rows.iter().chain(stored.into_iter().flatten()) {
            let key = std::array::from_fn(|at| if by[at] { &*labels[at] } else { "" });
            add(sums.entry(key).or_default(), *amounts);
        }
        let mut rows: Vec<_> = sums.into_iter().collect();
        rows.sort_unstable_by_key(|(labels, amounts)| {
            (std::cmp::Reverse((amounts[sort], *amounts)), *labels)
        });
        let chosen = || (0..DIMENSIONS.len()).filter(|at| by[*at]);
        let row = |(labels, amounts): &([&str; 3], Amounts)| {
            let mut row = fields(*amounts, stored.is_some());
            row.extend(chosen().map(|at| (DIMENSIONS[at].to_owned(), labels[at].into())));
            row
        };
        json!({
            "by": chosen().map(|at| DIMENSIONS[at]).collect::<Vec<_>>(),
            "rows": rows.iter().take(limit).map(row).collect::<Vec<_>>(),
            "omittedRows": rows.len().saturating_sub(limit),
        })
    }
}

fn add(sum: &mut Amounts, amounts: Amounts) {
    sum.iter_mut().zip(amounts).for_each(|(sum, amount)| *sum += amount);
}

fn fields(amounts: Amounts, has_stored: bool) -> Map<String, Value> {
    let value = |at: usize| {
        if at == Cost::CpuNs as usize {
            Value::from(amounts[at] as f64 / 1e9)
        } else {
            Value::from(amounts[at])
        }
    };
    (0..STORED + usize::from(has_stored)).map(|at| (COLUMNS[at].1.to_owned(), value(at))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::USAGE_ROWS_PER_USER;

    fn send(table: &Lock<Table>, labels: [&str; 4], bytes: u64) -> Arc<Meter> {
        let meter = table.lock().meter_of(labels.map(str::as_bytes), || 0);
        meter.add(Cost::SentBytes, bytes);
        meter
    }

    /// Each row's `label` and `field`.
    fn column(table: &Value, label: &str, field: &str) -> Value {
        let rows = table["rows"].as_array().unwrap();
        rows.iter().map(|row| json!([row[label], row[field]])).collect()
    }

    #[test]
    fn rows_are_grouped_sorted_and_cut() {
        let table = Lock::new(Table::new());
        send(&table, ["a", "x", "pods", ""], 1);
        send(&table, ["a", "y", "jobs", "batch"], 4);
        send(&table, ["b", "y", "/registry/pods/", ""], 2);
        let reading = read(&table, &Reading::new());
        let sizes = [("/registry/pods/a/", 10), ("/registry/pods/b/", 20), ("/app/a/", 5)];
        let sizes: Sizes = sizes.map(|(prefix, bytes)| (prefix.into(), bytes)).into();
        let names = Names::from([("/registry/pods/".to_owned(), "pods".to_owned())]);
        let report = Report::new(&reading, Some(&sizes), &names);

        let users = report.table([true, false, false], Cost::SentBytes as usize, 1);
        assert_eq!(column(&users, "user", "sentBytes"), json!([["a", 5]]));
        assert_eq!(users["omittedRows"], 1);
        assert!(users["rows"][0].get("storedBytes").is_none());
        let resources = report.table(BY_RESOURCE, STORED, 9);
        let expected = json!([["pods", 30], ["/app/", 5], ["jobs.batch", 0]]);
        assert_eq!(column(&resources, "resource", "storedBytes"), expected);
        assert_eq!(resources["rows"][0]["sentBytes"], 3);
        assert_eq!(report.total()["sentBytes"], 7);
    }

    #[test]
    fn a_period_has_no_earlier_costs_even_of_merged_rows() {
        let table = Lock::new(Table::new());
        let early = send(&table, ["a", "early", "pods", ""], 5);
        send(&table, ["b", "", "pods", ""], 5).add(Cost::Watches, 2);
        let before = read(&table, &Reading::new());
        for number in 0..USAGE_ROWS_PER_USER {
            send(&table, ["a", &number.to_string(), "pods", ""], 10);
        }
        assert!(early.is_merged());
        let reading = read(&table, &before);
        let names = Names::new();
        let total = Report::new(&reading, None, &names).total();
        assert_eq!(total["sentBytes"], 10 * USAGE_ROWS_PER_USER);
        assert_eq!(total["watches"], 2);
    }
}
