//! Scales, which the `scale` subresource of other kinds reads and writes.

use crate::kind::Kind;
use crate::table::{AGE, Cell, Column, Table};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    Column::string("Name", Cell::Name).like_metadata("name"),
    Column::integer("Desired", Cell::Number(&["spec", "replicas"])).like("io.k8s.api.autoscaling.v1.ScaleSpec", "replicas"),
    Column::integer("Available", Cell::Number(&["status", "replicas"])).like("io.k8s.api.autoscaling.v1.ScaleStatus", "replicas"),
    AGE,
];

pub(crate) static KIND: Kind =
    Kind { table: Table::of(COLUMNS), ..Kind::new("autoscaling", "scale") };
