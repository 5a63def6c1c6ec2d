//! CEL types derived from schemas: their fields, how their JSON is read, and their size bounds for
//! cost estimation.

use std::sync::Arc;

use mainstay_json::Value as Json;

use crate::environment::Environment;
use crate::limits::REQUEST_BYTES;
use crate::names;
use crate::types::Type;

/// The declared type and size bounds of a value.
#[derive(Debug, Clone, PartialEq)]
pub struct Declared {
    pub(crate) of: Type,
    pub(crate) reading: Reading,
    pub(crate) is_nullable: bool,
    /// The declaration of list items or map values.
    pub(crate) elements: Option<Arc<Declared>>,
    /// The maximum number of characters, elements or entries.
    pub(crate) max_elements: u64,
    /// The minimum size as JSON.
    pub(crate) min_bytes: u64,
}

/// How JSON becomes a value.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Reading {
    IntOrString,
    Object,
    Map,
    List(ListKind),
    Text(TextFormat),
    Number,
    Integer,
    Boolean,
}

/// What makes two lists equal, and what `+` does.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum ListKind {
    Atomic,
    Set,
    /// Elements with the same values of these fields are the same one.
    Map(Vec<String>),
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum TextFormat {
    Plain,
    Bytes,
    Duration,
    Date,
    DateTime,
}

/// The fields of an object.
#[derive(Debug)]
pub struct Structure {
    name: String,
    /// By their names in expressions.
    fields: Vec<Field>,
    /// Any field name is allowed.
    is_open: bool,
    earlier: Earlier,
}

/// The structure that [`Structure::with_field`] has extended.
#[derive(Debug)]
struct Earlier(Option<Arc<Structure>>);

/// Frees the chain in a loop, because it can be longer than the stack allows.
impl Drop for Earlier {
    fn drop(&mut self) {
        while let Some(mut last) = self.0.take().and_then(Arc::into_inner) {
            self.0 = last.earlier.0.take();
        }
    }
}

#[derive(Debug)]
pub(crate) struct Field {
    /// In expressions.
    pub(crate) name: String,
    /// In JSON.
    pub(crate) key: String,
    pub(crate) declared: Declared,
}

/// Structures are compared by name, as in cel-go.
impl PartialEq for Structure {
    fn eq(&self, other: &Structure) -> bool {
        std::ptr::eq(self, other) || self.name == other.name
    }
}

impl Structure {
    /// An object with fields of these types, for variables that don't come from a schema.
    pub fn new(name: &str, fields: impl IntoIterator<Item = (String, Type)>) -> Structure {
        let field = |(key, of): (String, Type)| Field {
            name: names::escape(&key).unwrap_or_else(|| key.clone()),
            key,
            declared: Declared::simple(of, Reading::Map, 0, 1),
        };
        let fields = fields.into_iter().map(field).collect();
        Structure { name: name.to_owned(), fields, is_open: false, earlier: Earlier(None) }
    }

    /// This type with one more field, for type checking. It shares the other fields, because each variable
    /// of a policy sees all those before it.
    pub fn with_field(self: Arc<Self>, name: &str, of: Type) -> Arc<Structure> {
        let last = Structure::new(&self.name, [(name.to_owned(), of)]);
        Arc::new(Structure { earlier: Earlier(Some(self)), ..last })
    }

    /// An object with any fields.
    pub(crate) fn open(name: &str) -> Structure {
        Structure {
            name: name.to_owned(),
            fields: Vec::new(),
            is_open: true,
            earlier: Earlier(None),
        }
    }

    /// The type of a field.
    pub(crate) fn type_of(&self, name: &str) -> Option<Type> {
        let parts = std::iter::successors(Some(self), |part| part.earlier.0.as_deref());
        let fields =
            parts.inspect(|_| mainstay_request::step()).filter_map(|part| part.field(name));
        let declared = fields.last().map(|field| field.declared.of.clone());
        declared.or(self.is_open.then_some(Type::Dyn))
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// A field by its name in expressions. Reserved words need no escaping after a dot.
    pub(crate) fn field(&self, name: &str) -> Option<&Field> {
        let found = self.fields.iter().find(|field| field.name == name);
        found.or_else(|| {
            self.fields.iter().find(|field| field.key == name && names::is_reserved(name))
        })
    }

    /// A field by its name in JSON.
    pub(crate) fn by_key(&self, key: &str) -> Option<&Field> {
        self.fields.iter().find(|field| field.key == key)
    }
}

/// Least sizes as JSON.
const STRING_BYTES: u64 = 2;
const NUMBER_BYTES: u64 = 1;
const BOOLEAN_BYTES: u64 = 4;
const DURATION_BYTES: u64 = 3;
const DATE_BYTES: u64 = 12;
const DATE_TIME_BYTES: u64 = 21;
/// Largest sizes of texts with a format.
const TIME_CHARACTERS: u64 = 32;
/// The longest name of an object.
const NAME_CHARACTERS: u64 = 253;

impl Declared {
    fn simple(of: Type, reading: Reading, max_elements: u64, min_bytes: u64) -> Declared {
        Declared { of, reading, is_nullable: false, elements: None, max_elements, min_bytes }
    }

    /// The key of a map, whose length nobody declares.
    pub(crate) fn key() -> &'static Declared {
        static KEY: Declared = Declared {
            of: Type::String,
            reading: Reading::Text(TextFormat::Plain),
            is_nullable: false,
            elements: None,
            max_elements: 0,
            min_bytes: STRING_BYTES,
        };
        &KEY
    }

    /// The type of variables with such values.
    pub fn of(&self) -> &Type {
        &self.of
    }

    /// The declaration of a field, by its JSON name. `None` if expressions cannot access it.
    pub fn property(&self, key: &str) -> Option<&Declared> {
        match &self.of {
            Type::Structure(structure) => structure.by_key(key).map(|field| &field.declared),
            _ => None,
        }
    }

    /// The declaration of list items or map values.
    pub fn elements(&self) -> Option<&Declared> {
        self.elements.as_deref()
    }

    /// The maximum number of values of this type in one request.
    pub fn max_count(&self) -> u64 {
        REQUEST_BYTES / (self.min_bytes + 1)
    }

    /// Derives a declaration from an `openAPIV3Schema`. `None` for untyped values, which
    /// expressions cannot access. `name` is the type name in messages; `is_resource` adds
    /// `apiVersion`, `kind` and `metadata`.
    pub fn from_schema(schema: &Json, name: &str, is_resource: bool) -> Option<Declared> {
        nullable(schema, name, is_resource, Names::Unbounded)
    }

    /// Like [`from_schema`](Self::from_schema), with the size bounds of the release of `language`.
    pub fn from_schema_in(
        language: &Environment,
        schema: &Json,
        name: &str,
        is_resource: bool,
    ) -> Option<Declared> {
        nullable(
            schema,
            name,
            is_resource,
            if language.minor >= 37 { Names::Bounded } else { Names::Unbounded },
        )
    }
}

/// Whether costs are estimated with the real maximum of an object's name, or with that of a request.
#[derive(Clone, Copy)]
enum Names {
    Bounded,
    Unbounded,
}

fn nullable(schema: &Json, name: &str, is_resource: bool, names: Names) -> Option<Declared> {
    let mut declared = of_schema(schema, name, is_resource, names)?;
    declared.is_nullable = flag(schema, "nullable");
    Some(declared)
}

fn flag(schema: &Json, name: &str) -> bool {
    schema[name] == true
}

fn bound(schema: &Json, name: &str) -> Option<u64> {
    schema[name].as_i64().map(|bound| u64::try_from(bound).unwrap_or(0))
}

fn of_schema(schema: &Json, name: &str, is_resource: bool, names: Names) -> Option<Declared> {
    if flag(schema, "x-kubernetes-int-or-string") {
        let characters = bound(schema, "maxLength").map_or(REQUEST_BYTES - 2, |max| max * 4);
        return Some(Declared::simple(Type::Dyn, Reading::IntOrString, characters, 1));
    }
    match schema["type"].as_str()? {
        "array" => list(schema, name, names),
        "object" => object(schema, name, is_resource, names),
        "string" => Some(text(schema)),
        "boolean" => Some(Declared::simple(Type::Bool, Reading::Boolean, 0, BOOLEAN_BYTES)),
        "number" => Some(Declared::simple(Type::Double, Reading::Number, 0, NUMBER_BYTES)),
        "integer" => Some(Declared::simple(Type::Int, Reading::Integer, 0, NUMBER_BYTES)),
        _ => None,
    }
}

fn embedded(schema: &Json, name: &str, names: Names) -> Option<Declared> {
    nullable(schema, name, flag(schema, "x-kubernetes-embedded-resource"), names)
}

fn list(schema: &Json, name: &str, names: Names) -> Option<Declared> {
    let items = embedded(schema.get("items")?, &format!("{name}.@idx"), names)?;
    let max = bound(schema, "maxItems").unwrap_or((REQUEST_BYTES - 2) / (items.min_bytes + 1));
    let keys = schema["x-kubernetes-list-map-keys"].as_array();
    let kind = match schema["x-kubernetes-list-type"].as_str() {
        Some("set") => ListKind::Set,
        Some("map") => {
            let keys = keys.into_iter().flatten().filter_map(Json::as_str);
            ListKind::Map(keys.map(str::to_owned).collect())
        }
        _ => ListKind::Atomic,
    };
    let of = Type::list(items.of.clone());
    let list = Declared::simple(of, Reading::List(kind), max, 2);
    Some(Declared { elements: Some(Arc::new(items)), ..list })
}

fn object(schema: &Json, name: &str, is_resource: bool, names: Names) -> Option<Declared> {
    if let Some(values) = schema.get("additionalProperties").filter(|one| one.is_object()) {
        let values = embedded(values, &format!("{name}.@elem"), names)?;
        let entry_bytes = values.min_bytes + 6;
        let max = bound(schema, "maxProperties").unwrap_or((REQUEST_BYTES - 2) / entry_bytes);
        let of = Type::map(Type::String, values.of.clone());
        let map = Declared::simple(of, Reading::Map, max, 2);
        return Some(Declared { elements: Some(Arc::new(values)), ..map });
    }
    let is_resource = is_resource && !declares_resource_fields(schema);
    let properties = schema["properties"].as_object();
    let required: Vec<&str> =
        schema["required"].as_array().into_iter().flatten().filter_map(Json::as_str).collect();
    let mut fields = Vec::new();
    let mut min_bytes = 2;
    for (key, property) in properties.into_iter().flatten() {
        if is_resource && RESOURCE_FIELDS.contains(&key.as_str()) {
            continue;
        }
        let Some(declared) = embedded(property, &format!("{name}.{key}"), names) else { continue };
        if required.contains(&key.as_str()) && property.get("default").is_none() {
            min_bytes += key.len() as u64 + declared.min_bytes + 4;
        }
        if let Some(name) = names::escape(key) {
            fields.push(Field { name, key: key.clone().into(), declared });
        }
    }
    if is_resource {
        fields.extend(resource_fields(schema, name, names));
    }
    let structure =
        Structure { name: name.to_owned(), fields, is_open: false, earlier: Earlier(None) };
    let of = Type::Structure(Arc::new(structure));
    Some(Declared::simple(of, Reading::Object, 0, min_bytes))
}

/// Fields that every object has.
const RESOURCE_FIELDS: [&str; 3] = ["apiVersion", "kind", "metadata"];

/// A schema that declares all of [`resource_fields`] is used as it is, with any further metadata.
fn declares_resource_fields(schema: &Json) -> bool {
    let is_text = |parent: &Json, name: &str| parent["properties"][name]["type"] == "string";
    let metadata = &schema["properties"]["metadata"];
    is_text(schema, "apiVersion")
        && is_text(schema, "kind")
        && metadata["type"] == "object"
        && is_text(metadata, "name")
        && is_text(metadata, "generateName")
}

fn resource_fields(schema: &Json, name: &str, names: Names) -> [Field; 3] {
    let field = |key: &str, declared| Field { name: key.to_owned(), key: key.to_owned(), declared };
    let text = || {
        let plain = Reading::Text(TextFormat::Plain);
        Declared::simple(Type::String, plain, REQUEST_BYTES - 2, STRING_BYTES)
    };
    let name_field = |key: &str, most: u64| {
        let own = bound(&schema["properties"]["metadata"]["properties"][key], "maxLength");
        let max_elements = own.unwrap_or(most).min(most) * 4;
        match names {
            Names::Bounded => field(key, Declared { max_elements, ..text() }),
            Names::Unbounded => field(key, text()),
        }
    };
    let metadata = Structure {
        name: format!("{name}.metadata"),
        fields: vec![
            name_field("name", NAME_CHARACTERS),
            name_field("generateName", NAME_CHARACTERS - 1),
        ],
        is_open: false,
        earlier: Earlier(None),
    };
    let metadata = Type::Structure(Arc::new(metadata));
    [
        field("apiVersion", text()),
        field("kind", text()),
        field("metadata", Declared::simple(metadata, Reading::Object, 0, 2)),
    ]
}

fn text(schema: &Json) -> Declared {
    let characters = bound(schema, "maxLength");
    let any = REQUEST_BYTES - 2;
    let (of, format, max, min) = match schema["format"].as_str() {
        Some("byte") => (Type::Bytes, TextFormat::Bytes, characters.unwrap_or(any), STRING_BYTES),
        Some("duration") => (Type::Duration, TextFormat::Duration, TIME_CHARACTERS, DURATION_BYTES),
        Some("date") => (Type::Timestamp, TextFormat::Date, DATE_BYTES, DATE_BYTES),
        Some("date-time") => {
            (Type::Timestamp, TextFormat::DateTime, TIME_CHARACTERS, DATE_TIME_BYTES)
        }
        _ => {
            let longest = schema["enum"].as_array().filter(|allowed| !allowed.is_empty());
            let longest = longest.map(|allowed| {
                let lengths = allowed.iter().filter_map(Json::as_str).map(str::len);
                lengths.max().unwrap_or(0) as u64
            });
            // A character can take four bytes.
            let max = characters.map(|max| max * 4).or(longest).unwrap_or(any);
            (Type::String, TextFormat::Plain, max, STRING_BYTES)
        }
    };
    Declared::simple(of, Reading::Text(format), max, min)
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn schemas_become_types() {
        let schema = json!({"type": "object", "required": ["name"], "properties": {
            "name": {"type": "string", "maxLength": 10},
            "tags": {"type": "array", "maxItems": 5, "items": {"type": "string"}},
            "raw": {"x-kubernetes-preserve-unknown-fields": true},
            "port": {"x-kubernetes-int-or-string": true},
            "at-once": {"type": "boolean"},
            "limits": {"type": "object", "additionalProperties": {"type": "integer"}},
        }});
        let declared = Declared::from_schema(&schema, "self", true).expect("an object");
        let Type::Structure(structure) = declared.of() else { panic!("a structure") };
        let show = |name: &str| {
            structure.field(name).map(|f| (f.declared.of.to_string(), f.declared.max_elements))
        };
        assert_eq!(show("name"), Some(("string".to_owned(), 40)));
        assert_eq!(show("tags"), Some(("list(string)".to_owned(), 5)));
        assert_eq!(show("raw"), None);
        assert_eq!(show("port"), Some(("dyn".to_owned(), REQUEST_BYTES - 2)));
        assert_eq!(show("at__dash__once"), Some(("bool".to_owned(), 0)));
        assert_eq!(show("limits").map(|one| one.0), Some("map(string, int)".to_owned()));
        assert_eq!(show("metadata").map(|one| one.0), Some("self.metadata".to_owned()));
        assert_eq!(declared.min_bytes, 2 + 4 + 2 + 4);
    }
}
