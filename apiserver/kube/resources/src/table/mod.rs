//! `Table` responses: columns, ages, and the cells that several kinds share.

mod age;
pub(crate) mod cells;
mod column;

pub use self::column::Table;
pub(crate) use self::column::{AGE, CREATED, Cell, Column, NAME};
pub use age::{RowCell, age, duration_text};
