//! The Go paths and type names of fields, which Go's JSON decoder prints in type errors.

use std::collections::HashMap;
use std::sync::OnceLock;

use crate::schema::{FieldKind, Schema, TypeId};

/// A line is a type, followed by `FIELD=GO_TYPE` where a field's type has a name of its own. `Embedded/` before that
/// names the structs that the field is embedded in.
const NAMES: &str = include_str!("go_names.txt");

/// Maps a type and field to the embedded structs on the way and the field's Go type name.
type Names = HashMap<(&'static str, &'static str), (&'static str, &'static str)>;

/// Parsed at the first type error.
fn names() -> &'static Names {
    static READ: OnceLock<Names> = OnceLock::new();
    READ.get_or_init(|| {
        let mut all = Names::new();
        for line in NAMES.lines().filter(|line| !line.starts_with('#')) {
            let mut words = line.split(' ');
            let type_name = words.next().unwrap_or("");
            for (field, go_field) in words.filter_map(|word| word.split_once('=')) {
                let go_field = go_field.split_once('/').unwrap_or(("", go_field));
                all.insert((type_name, field), go_field);
            }
        }
        all
    })
}

/// A field as Go's errors describe it.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct GoField {
    /// `spec.volumes.VolumeSource.emptyDir`
    pub(super) path: String,
    /// `[]v1.ResourceQuotaScope`; empty where the type has no name of its own.
    pub(super) go_type: &'static str,
    /// The field's kind in the schema table.
    pub(super) kind: Option<FieldKind>,
}

/// Resolves a dot-separated path of field names below `root`.
pub(super) fn resolve(schema: &Schema, root: TypeId, fields: &str) -> GoField {
    let mut go_field = GoField { path: String::new(), go_type: "", kind: None };
    let mut owner = Some(root);
    for name in fields.split('.') {
        let type_def = owner.map(|id| schema.type_def(id));
        let field = type_def.and_then(|type_def| Some((type_def, type_def.field(name)?)));
        let known = field.and_then(|(type_def, field)| {
            names().get(&(type_def.name.as_str(), field.json_name.as_str()))
        });
        let (embedded, go_type) = known.copied().unwrap_or_default();
        for step in [embedded, name].into_iter().filter(|step| !step.is_empty()) {
            if !go_field.path.is_empty() {
                go_field.path.push('.');
            }
            go_field.path.push_str(step);
        }
        go_field.go_type = go_type;
        go_field.kind = field.map(|(_, field)| field.kind.clone());
        owner = go_field.kind.as_ref().and_then(structure);
    }
    go_field
}

/// The struct type that a field holds, directly or in a list or map.
fn structure(kind: &FieldKind) -> Option<TypeId> {
    match kind {
        FieldKind::Struct(id) => Some(*id),
        FieldKind::List(_, element) => structure(element),
        FieldKind::Map { value, .. } => structure(value),
        _ => None,
    }
}

/// The element type name of a Go slice or map type.
pub(super) fn element(go_type: &str) -> &str {
    match go_type.strip_prefix("[]") {
        Some(element) => element,
        None => go_type.split_once(']').map_or("", |(_, value)| value),
    }
}
