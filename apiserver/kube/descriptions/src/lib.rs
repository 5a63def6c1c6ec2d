//! Descriptions of types and fields, for OpenAPI documents and table columns. The build script takes
//! them from the crate k8s-openapi; without the feature `explain-docs` there are none.

use std::collections::HashMap;
use std::sync::LazyLock;

/// Type, field and text, each followed by a NUL. A type's own description has an empty field.
const TABLE: &str = include_str!(concat!(env!("OUT_DIR"), "/descriptions"));

/// Texts by type and field.
#[derive(Debug, Default)]
pub struct Descriptions {
    types: HashMap<&'static str, HashMap<&'static str, &'static str>>,
}

impl Descriptions {
    pub fn of_type(&self, name: &str) -> Option<&str> {
        self.of_field(name, "")
    }

    pub fn of_field(&self, type_name: &str, field: &str) -> Option<&str> {
        self.types.get(type_name)?.get(field).copied()
    }
}

/// All descriptions, indexed at the first use.
pub fn descriptions() -> &'static Descriptions {
    static INDEXED: LazyLock<Descriptions> = LazyLock::new(|| {
        let mut descriptions = Descriptions::default();
        let mut cells = TABLE.split_terminator('\0');
        while let (Some(name), Some(field), Some(text)) = (cells.next(), cells.next(), cells.next())
        {
            descriptions.types.entry(name).or_default().insert(field, text);
        }
        descriptions
    });
    &INDEXED
}

/// The description of a field, if descriptions are built in.
pub fn field_description(type_name: &str, field: &str) -> Option<&'static str> {
    descriptions().of_field(type_name, field)
}
