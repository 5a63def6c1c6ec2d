//! The schema of one custom resource version, and the data derived from it.
//!
//! A large cluster has a thousand CRDs, and most are never used on most cores. A schema therefore
//! stays compressed, in a few kilobytes, until its first use.

use std::cell::OnceCell;
use std::io::Write;
use std::sync::Arc;

use flate2::Compression;
use flate2::write::{DeflateDecoder, DeflateEncoder};
use mainstay_json::Value;
use mainstay_machinery::schema::Schema;

use super::validate::Patterns;
use super::{cel, types};

/// An `openAPIV3Schema` as deflated JSON.
#[derive(Debug, Clone)]
pub struct Packed(Arc<[u8]>);

impl Packed {
    pub fn new(schema: &Value) -> Packed {
        let mut packer = DeflateEncoder::new(Vec::new(), Compression::fast());
        serde_json::to_writer(&mut packer, schema).expect("memory takes all writes");
        Packed(packer.finish().expect("memory takes all writes").into())
    }

    /// Whether both share one allocation.
    pub fn is(&self, other: &Packed) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    pub fn unpack(&self) -> Value {
        let mut unpacker = DeflateDecoder::new(Vec::new());
        unpacker.write_all(&self.0).expect("the bytes are our own");
        let json = unpacker.finish().expect("the bytes are our own");
        serde_json::from_slice(&json).expect("the bytes are our own")
    }
}

/// A schema whose parsed and compiled forms are each built on first use.
#[derive(Debug)]
pub struct CustomSchema {
    packed: Packed,
    /// The prefix of its type names, such as `example.com/v1.CronTab`.
    name: String,
    value: OnceCell<Value>,
    types: OnceCell<Schema>,
    patterns: OnceCell<Patterns>,
    rules: OnceCell<Option<cel::Rules>>,
}

impl CustomSchema {
    pub fn new(schema: &Value, name: String) -> CustomSchema {
        CustomSchema {
            packed: Packed::new(schema),
            name,
            value: OnceCell::new(),
            types: OnceCell::new(),
            patterns: OnceCell::new(),
            rules: OnceCell::new(),
        }
    }

    pub fn packed(&self) -> &Packed {
        &self.packed
    }

    /// `openAPIV3Schema`
    pub fn value(&self) -> &Value {
        self.value.get_or_init(|| self.packed.unpack())
    }

    /// The types of the objects, for server-side apply.
    pub fn types(&self) -> &Schema {
        self.types.get_or_init(|| types::types_of(self.value(), &self.name))
    }

    /// The patterns of the schema, compiled.
    pub fn patterns(&self) -> &Patterns {
        self.patterns.get_or_init(|| {
            let mut patterns = Patterns::new();
            compile_patterns(self.value(), &mut patterns);
            patterns
        })
    }

    /// The rules in CEL, if it has any.
    pub fn rules(&self) -> Option<&cel::Rules> {
        self.rules.get_or_init(|| cel::rules(self.value())).as_ref()
    }
}

/// Compiles all patterns of a schema. CRD validation has rejected invalid ones.
fn compile_patterns(schema: &Value, patterns: &mut Patterns) {
    match schema {
        Value::Object(members) => {
            if let Some(Value::String(text)) = members.get("pattern")
                && let Ok(compiled) = regex::Regex::new(text)
            {
                patterns.insert(text.clone().into(), compiled);
            }
            let data = ["default", "enum", "example"];
            members
                .iter()
                .filter(|(key, _)| !data.contains(&key.as_str()))
                .for_each(|(_, below)| compile_patterns(below, patterns));
        }
        Value::Array(list) => list.iter().for_each(|below| compile_patterns(below, patterns)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn schema_survives_compression() {
        let fields = (0..200).map(|number| {
            let field = json!({"type": "string", "pattern": "^[a-z]+$", "description": "A name."});
            (format!("field{number}"), field)
        });
        let schema = json!({"type": "object", "properties": Value::Object(fields.collect())});
        let custom = CustomSchema::new(&schema, "example.com/v1.Thing".to_owned());
        assert!(custom.packed().0.len() < 2048, "{} bytes", custom.packed().0.len());
        assert_eq!(custom.value(), &schema);
        assert_eq!(custom.patterns().len(), 1);
        assert!(custom.rules().is_none());
    }
}
