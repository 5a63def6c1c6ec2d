//! `mainstay-bench report`, and the parts that all pages share: `plot` and `bars` draw charts,
//! `latency` and `rates` choose them, `html` lays them out, and `output` writes files. `files` reads
//! saved results, `page` shows runs, `differences` compares them, and `thresholds` checks them.

pub(crate) mod bars;
pub(crate) mod command;
pub(crate) mod differences;
mod files;
pub(crate) mod html;
pub(crate) mod latency;
pub(crate) mod members;
mod old_results;
pub(crate) mod output;
pub(crate) mod page;
pub(crate) mod plot;
pub(crate) mod rates;
mod reading;
pub(crate) mod scale;
mod thresholds;
