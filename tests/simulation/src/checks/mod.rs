//! The invariants. `truth` is the committed log and `model` the store that it defines. Against
//! them, `responses` checks every response and `state` every recovery. `damage` corrupts disks.

mod damage;
mod evaluate;
pub(crate) mod model;
#[cfg(test)]
mod packing;
pub(crate) mod responses;
mod state;
pub(crate) mod truth;
