//! What Go calls the place and the type of a field: its JSON decoder names them when a value is of
//! another type.

use std::collections::HashMap;
use std::sync::OnceLock;

use crate::schema::{FieldKind, Schema, TypeId};

const NAMES: &str = include_str!("go_names.txt");

/// By type and field: the embedded structures on the way, and the type's own name.
type Names = HashMap<(&'static str, &'static str), (&'static str, &'static str)>;

/// Read when the first value of a wrong type comes.
fn names() -> &'static Names {
    static READ: OnceLock<Names> = OnceLock::new();
    READ.get_or_init(|| {
        let mut all = Names::new();
        for line in NAMES.lines().filter(|line| !line.starts_with('#')) {
            let mut words = line.split(' ');
            let type_name = words.next().unwrap_or("");
            for (field, told) in words.filter_map(|word| word.split_once('=')) {
                let told = told.split_once('/').unwrap_or(("", told));
                all.insert((type_name, field), told);
            }
        }
        all
    })
}

/// A field as Go tells it.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Told {
    /// `spec.volumes.VolumeSource.emptyDir`
    pub(super) path: String,
    /// `[]v1.ResourceQuotaScope`; empty where the type has no name of its own.
    pub(super) go_type: &'static str,
    /// What the table knows of the field.
    pub(super) kind: Option<FieldKind>,
}

/// Goes down from the structure `root` by these field names, which points separate.
pub(super) fn tell(schema: &Schema, root: TypeId, fields: &str) -> Told {
    let mut told = Told { path: String::new(), go_type: "", kind: None };
    let mut owner = Some(root);
    for name in fields.split('.') {
        let type_def = owner.map(|id| schema.type_def(id));
        let field = type_def.and_then(|type_def| Some((type_def, type_def.field(name)?)));
        let known = field.and_then(|(type_def, field)| {
            names().get(&(type_def.name.as_str(), field.json_name.as_str()))
        });
        let (embedded, go_type) = known.copied().unwrap_or_default();
        for step in [embedded, name].into_iter().filter(|step| !step.is_empty()) {
            if !told.path.is_empty() {
                told.path.push('.');
            }
            told.path.push_str(step);
        }
        told.go_type = go_type;
        told.kind = field.map(|(_, field)| field.kind.clone());
        owner = told.kind.as_ref().and_then(structure);
    }
    told
}

/// The structures that a field holds, alone or many of them.
fn structure(kind: &FieldKind) -> Option<TypeId> {
    match kind {
        FieldKind::Struct(id) => Some(*id),
        FieldKind::List(_, element) => structure(element),
        FieldKind::Map { value, .. } => structure(value),
        _ => None,
    }
}

/// The name of what a list or a map holds, of the name of the whole.
pub(super) fn element(go_type: &str) -> &str {
    match go_type.strip_prefix("[]") {
        Some(element) => element,
        None => go_type.split_once(']').map_or("", |(_, value)| value),
    }
}
