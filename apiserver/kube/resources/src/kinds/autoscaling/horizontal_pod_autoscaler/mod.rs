//! HorizontalPodAutoscalers.

mod table;
pub(crate) mod validation;
pub(crate) mod versions;

use mainstay_machinery::feature;

use crate::kind::{Create, Generation, Kind, Status, Storage, Update};
use crate::table::Table;

pub(crate) static KIND: Kind = Kind {
    generation: Generation { feature: Some(feature!(HPAGeneration)), ..Generation::OF_SPEC },
    defaults: |object, _| versions::default(object),
    create: Create {
        prepare: versions::drop_status_annotations,
        validate: validation::validate_new,
        ..Create::DEFAULT
    },
    update: Update {
        prepare: |new, old, _| versions::keep_status_annotations(new, old),
        validate: validation::validate_update,
        ..Update::DEFAULT
    },
    status: Status {
        prepare: versions::keep_spec_annotations,
        validate: |new, _, _| validation::validate_status(new),
        ..Status::DEFAULT
    },
    storage: Storage {
        convert: |autoscaler, from, to| match (from, to) {
            ("autoscaling/v1", "autoscaling/v2") => versions::to_v2(autoscaler),
            ("autoscaling/v2", "autoscaling/v1") => versions::to_v1(autoscaler),
            _ => {}
        },
        ..Storage::DEFAULT
    },
    internal_annotations: &versions::CARRIED,
    table: Table::of(table::COLUMNS),
    ..Kind::new("autoscaling", "horizontalpodautoscalers")
};
