//! Writes a Kubernetes object as JSON or protobuf from one description, in which every field has
//! its protobuf number and its JSON name.

use super::objects;
use crate::load::wire::{put_bytes, put_varint};
use mainstay_json::Value;
use mainstay_machinery::codec::protobuf::encode_message;
use mainstay_machinery::schema::Schema;
use time::OffsetDateTime;

/// A field's protobuf number and JSON name.
pub(crate) type FieldId = (u64, &'static str);

/// The encoding of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Format {
    Json,
    Protobuf,
}

/// The fields of one message.
pub(crate) struct Encoder {
    format: Format,
    out: Vec<u8>,
}

/// Encodes a top-level object, in protobuf with Kubernetes' envelope.
pub(crate) fn encode(
    format: Format,
    (api_version, kind): (&str, &str),
    fields: impl FnOnce(&mut Encoder),
) -> Vec<u8> {
    let mut encoder = Encoder { format, out: Vec::with_capacity(1024) };
    let type_meta = |encoder: &mut Encoder| {
        encoder.text((1, "apiVersion"), api_version).text((2, "kind"), kind);
    };
    match format {
        Format::Json => encoder.nested(|encoder| {
            type_meta(encoder);
            fields(encoder);
        }),
        Format::Protobuf => {
            encoder.out.extend(b"k8s\0");
            encoder.message((1, ""), type_meta).message((2, ""), fields);
        }
    }
    encoder.out
}

impl Encoder {
    pub(crate) fn text(&mut self, field: FieldId, value: &str) -> &mut Self {
        match self.format {
            Format::Json => {
                self.key(field.1);
                serde_json::to_writer(&mut self.out, value).expect("a vector accepts any write");
            }
            Format::Protobuf => put_bytes(&mut self.out, field.0, value.as_bytes()),
        }
        self
    }

    pub(crate) fn number(&mut self, field: FieldId, value: u64) -> &mut Self {
        self.scalar(field, value, &value.to_string())
    }

    pub(crate) fn flag(&mut self, field: FieldId, value: bool) -> &mut Self {
        self.scalar(field, value.into(), if value { "true" } else { "false" })
    }

    /// A `Time`, in Unix seconds.
    pub(crate) fn time(&mut self, field: FieldId, seconds: i64) -> &mut Self {
        let at = OffsetDateTime::from_unix_timestamp(seconds).expect("a time of the present");
        self.instant(field, at, objects::time)
    }

    /// A `MicroTime`.
    pub(crate) fn micro_time(&mut self, field: FieldId, at: OffsetDateTime) -> &mut Self {
        self.instant(field, at, objects::micro_time)
    }

    pub(crate) fn message(&mut self, field: FieldId, fields: impl FnOnce(&mut Self)) -> &mut Self {
        match self.format {
            Format::Json => self.key(field.1),
            Format::Protobuf => put_varint(&mut self.out, field.0 << 3 | 2),
        }
        self.nested(fields);
        self
    }

    /// A message of the type that has this name in OpenAPI, from its JSON.
    pub(crate) fn value(&mut self, field: FieldId, type_name: &str, value: &Value) -> &mut Self {
        match self.format {
            Format::Json => {
                self.key(field.1);
                self.out.extend(value.to_string().as_bytes());
            }
            Format::Protobuf => {
                let schema = Schema::builtin();
                let type_id = schema.type_named(type_name).expect("a built-in type");
                put_bytes(&mut self.out, field.0, &encode_message(schema, type_id, value));
            }
        }
        self
    }

    pub(crate) fn messages<T>(
        &mut self,
        field: FieldId,
        items: impl IntoIterator<Item = T>,
        mut fields: impl FnMut(&mut Self, T),
    ) -> &mut Self {
        self.list(field, |list| {
            for item in items {
                list.message((field.0, ""), |message| fields(message, item));
            }
        })
    }

    pub(crate) fn texts(&mut self, field: FieldId, items: &[&str]) -> &mut Self {
        self.list(field, |list| {
            for item in items {
                list.text((field.0, ""), item);
            }
        })
    }

    /// A map of strings.
    pub(crate) fn map(&mut self, field: FieldId, entries: &[(&'static str, &str)]) -> &mut Self {
        self.entries(field, entries, |entry, value| _ = entry.text((2, ""), value))
    }

    /// A map of `Quantity`.
    pub(crate) fn quantities(
        &mut self,
        field: FieldId,
        entries: &[(&'static str, &str)],
    ) -> &mut Self {
        self.entries(field, entries, |entry, value| {
            entry.message((2, ""), |quantity| _ = quantity.text((1, ""), value));
        })
    }

    fn entries(
        &mut self,
        field: FieldId,
        entries: &[(&'static str, &str)],
        protobuf_value: impl Fn(&mut Self, &str),
    ) -> &mut Self {
        match self.format {
            Format::Json => self.message(field, |map| {
                for (key, value) in entries {
                    map.text((0, key), value);
                }
            }),
            Format::Protobuf => self.messages(field, entries, |entry, (key, value)| {
                protobuf_value(entry.text((1, ""), key), value);
            }),
        }
    }

    fn instant(
        &mut self,
        field: FieldId,
        at: OffsetDateTime,
        format: fn(OffsetDateTime) -> String,
    ) -> &mut Self {
        match self.format {
            Format::Json => self.text(field, &format(at)),
            Format::Protobuf => self.message(field, |time| {
                time.number((1, ""), at.unix_timestamp() as u64);
                time.number((2, ""), u64::from(at.microsecond()) * 1000);
            }),
        }
    }

    fn scalar(&mut self, field: FieldId, varint: u64, json: &str) -> &mut Self {
        match self.format {
            Format::Json => {
                self.key(field.1);
                self.out.extend(json.as_bytes());
            }
            Format::Protobuf => {
                put_varint(&mut self.out, field.0 << 3);
                put_varint(&mut self.out, varint);
            }
        }
        self
    }

    fn list(&mut self, field: FieldId, items: impl FnOnce(&mut Self)) -> &mut Self {
        if self.format == Format::Protobuf {
            items(self);
            return self;
        }
        self.key(field.1);
        self.out.push(b'[');
        items(self);
        self.out.push(b']');
        self
    }

    /// Begins a JSON member or, with an empty name, a list item.
    fn key(&mut self, name: &str) {
        if !matches!(self.out.last(), Some(b'{' | b'[')) {
            self.out.push(b',');
        }
        if !name.is_empty() {
            self.out.extend([b"\"", name.as_bytes(), b"\":"].into_iter().flatten());
        }
    }

    /// Writes `fields` in braces, or after their length.
    fn nested(&mut self, fields: impl FnOnce(&mut Self)) {
        if self.format == Format::Json {
            self.out.push(b'{');
            fields(self);
            return self.out.push(b'}');
        }
        let start = self.out.len();
        fields(self);
        let end = self.out.len();
        put_varint(&mut self.out, (end - start) as u64);
        let width = self.out.len() - end;
        self.out[start..].rotate_right(width);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn example(format: Format) -> Vec<u8> {
        encode(format, ("v1", "K"), |object| {
            object.map((1, "m"), &[("a", "\"")]).texts((2, "t"), &["x", "y"]);
            object.messages((3, "l"), [0], |item, number| {
                item.number((1, "n"), number);
            });
        })
    }

    #[test]
    fn one_description_yields_both_formats() {
        let json = r#"{"apiVersion":"v1","kind":"K","m":{"a":"\""},"t":["x","y"],"l":[{"n":0}]}"#;
        assert_eq!(String::from_utf8(example(Format::Json)).unwrap(), json);
        let protobuf = b"k8s\0\x0a\x07\x0a\x02v1\x12\x01K\x12\x12\
            \x0a\x06\x0a\x01a\x12\x01\"\x12\x01x\x12\x01y\x1a\x02\x08\x00";
        assert_eq!(example(Format::Protobuf), protobuf);
    }
}
