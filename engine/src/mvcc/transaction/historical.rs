//! Historical ranges within a transaction. Their results cannot change, so they are read before
//! evaluation and substituted into it.

use crate::error::StoreError;
use crate::request::{HistoricalRange, Operation, RangeRequest, RangeResponse, Transaction};

/// The ranges at older revisions in both branches of a transaction and of those nested in it.
pub(crate) fn historical_ranges(transaction: &Transaction) -> Vec<&RangeRequest> {
    let mut ranges = Vec::new();
    add_historical_ranges(transaction, &mut ranges);
    ranges
}

fn add_historical_ranges<'a>(transaction: &'a Transaction, ranges: &mut Vec<&'a RangeRequest>) {
    for operation in transaction.success.iter().chain(&transaction.failure) {
        match operation {
            Operation::Range(range) if range.revision > 0 => ranges.push(range),
            Operation::Transaction(nested) => add_historical_ranges(nested, ranges),
            _ => {}
        }
    }
}

/// Replaces the ranges at older revisions by their outcomes, which come in the same order.
pub fn fill_in_historical(
    transaction: &mut Transaction,
    outcomes: &mut dyn Iterator<Item = Result<RangeResponse, StoreError>>,
) {
    for operation in transaction.success.iter_mut().chain(&mut transaction.failure) {
        match operation {
            Operation::Range(range) if range.revision > 0 => {
                let outcome = outcomes.next().expect("every range has its outcome");
                *operation = Operation::Past(HistoricalRange { revision: range.revision, outcome });
            }
            Operation::Transaction(nested) => fill_in_historical(nested, outcomes),
            _ => {}
        }
    }
}
