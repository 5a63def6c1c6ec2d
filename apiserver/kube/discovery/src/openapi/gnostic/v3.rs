//! The messages of OpenAPI v3 (`openapi.v3.Document`).

use mainstay_json::Value;

use super::{INFO, Kind, Message, put_message};

/// The accepted media types. Responses use the second.
pub const CONTENT_TYPES: [&str; 2] = [
    "application/com.github.proto-openapi.spec.v3@v1.0+protobuf",
    "application/com.github.proto-openapi.spec.v3.v1.0+protobuf",
];

pub fn encode(document: &Value) -> Vec<u8> {
    let mut out = Vec::new();
    put_message(&DOCUMENT, document, &mut out);
    out
}

static SCHEMA_OR_REFERENCE: Kind = Kind::ReferenceOr(&SCHEMA);
static PARAMETER_OR_REFERENCE: Kind = Kind::ReferenceOr(&PARAMETER);
static RESPONSE_OR_REFERENCE: Kind = Kind::ReferenceOr(&RESPONSE);
static SECURITY_SCHEME_OR_REFERENCE: Kind = Kind::ReferenceOr(&SECURITY_SCHEME);

static DOCUMENT: Message = Message {
    members: &[
        ("openapi", &[1], Kind::Text),
        ("info", &[2], Kind::One(&INFO)),
        ("paths", &[4, 1], Kind::Map(&[], &PATH)),
        ("components", &[5], Kind::One(&COMPONENTS)),
        ("security", &[6], Kind::Requirement),
    ],
    extensions: 9,
};

static COMPONENTS: Message = Message {
    members: &[
        ("schemas", &[1, 1], Kind::Entries(&SCHEMA_OR_REFERENCE)),
        ("securitySchemes", &[7, 1], Kind::Entries(&SECURITY_SCHEME_OR_REFERENCE)),
    ],
    extensions: 10,
};

static SECURITY_SCHEME: Message = Message {
    members: &[
        ("type", &[1], Kind::Text),
        ("description", &[2], Kind::Text),
        ("name", &[3], Kind::Text),
        ("in", &[4], Kind::Text),
    ],
    extensions: 9,
};

static PATH: Message = Message {
    members: &[
        ("get", &[4], Kind::One(&OPERATION)),
        ("put", &[5], Kind::One(&OPERATION)),
        ("post", &[6], Kind::One(&OPERATION)),
        ("delete", &[7], Kind::One(&OPERATION)),
        ("options", &[8], Kind::One(&OPERATION)),
        ("head", &[9], Kind::One(&OPERATION)),
        ("patch", &[10], Kind::One(&OPERATION)),
        ("parameters", &[13], Kind::List(&PARAMETER_OR_REFERENCE)),
    ],
    extensions: 14,
};

static OPERATION: Message = Message {
    members: &[
        ("tags", &[1], Kind::Texts),
        ("description", &[3], Kind::Text),
        ("operationId", &[5], Kind::Text),
        ("parameters", &[6], Kind::List(&PARAMETER_OR_REFERENCE)),
        ("requestBody", &[7], Kind::ReferenceOr(&REQUEST_BODY)),
        ("responses", &[8], Kind::Responses(&RESPONSE_OR_REFERENCE)),
    ],
    extensions: 13,
};

static PARAMETER: Message = Message {
    members: &[
        ("name", &[1], Kind::Text),
        ("in", &[2], Kind::Text),
        ("description", &[3], Kind::Text),
        ("required", &[4], Kind::Flag),
        ("schema", &[10], Kind::ReferenceOr(&SCHEMA)),
    ],
    extensions: 14,
};

static REQUEST_BODY: Message = Message {
    members: &[
        ("description", &[1], Kind::Text),
        ("content", &[2, 1], Kind::Map(&[], &MEDIA_TYPE)),
        ("required", &[3], Kind::Flag),
    ],
    extensions: 4,
};

static RESPONSE: Message = Message {
    members: &[
        ("description", &[1], Kind::Text),
        ("content", &[3, 1], Kind::Map(&[], &MEDIA_TYPE)),
    ],
    extensions: 5,
};

static MEDIA_TYPE: Message =
    Message { members: &[("schema", &[1], Kind::ReferenceOr(&SCHEMA))], extensions: 5 };

static SCHEMA: Message = Message {
    members: &[
        ("nullable", &[1], Kind::Flag),
        ("title", &[9], Kind::Text),
        ("multipleOf", &[10], Kind::Double),
        ("maximum", &[11], Kind::Double),
        ("exclusiveMaximum", &[12], Kind::Flag),
        ("minimum", &[13], Kind::Double),
        ("exclusiveMinimum", &[14], Kind::Flag),
        ("maxLength", &[15], Kind::Integer),
        ("minLength", &[16], Kind::Integer),
        ("pattern", &[17], Kind::Text),
        ("maxItems", &[18], Kind::Integer),
        ("minItems", &[19], Kind::Integer),
        ("uniqueItems", &[20], Kind::Flag),
        ("maxProperties", &[21], Kind::Integer),
        ("minProperties", &[22], Kind::Integer),
        ("required", &[23], Kind::Texts),
        ("enum", &[24], Kind::Anys),
        ("type", &[25], Kind::Text),
        ("allOf", &[26], Kind::List(&SCHEMA_OR_REFERENCE)),
        ("oneOf", &[27], Kind::List(&SCHEMA_OR_REFERENCE)),
        ("anyOf", &[28], Kind::List(&SCHEMA_OR_REFERENCE)),
        ("not", &[29], Kind::One(&SCHEMA)),
        ("items", &[30, 1], Kind::ReferenceOr(&SCHEMA)),
        ("properties", &[31, 1], Kind::Entries(&SCHEMA_OR_REFERENCE)),
        ("additionalProperties", &[32], Kind::FlagOr(&SCHEMA_OR_REFERENCE)),
        ("default", &[33], Kind::Scalar),
        ("description", &[34], Kind::Text),
        ("format", &[35], Kind::Text),
    ],
    extensions: 36,
};

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn references_defaults_and_responses() {
        for (message, value, expected) in [
            // items (30) holds alternatives (1), here a reference (2) with its target (1)
            (
                &SCHEMA,
                json!({"items": {"$ref": "#/x"}}),
                &b"\xf2\x01\x09\x0a\x07\x12\x05\x0a\x03#/x"[..],
            ),
            (&SCHEMA, json!({"default": "a"}), b"\x8a\x02\x03\x1a\x01a"),
            (&SCHEMA, json!({"default": {}}), b"\x8a\x02\x00"),
            (&SCHEMA, json!({"additionalProperties": true}), b"\x82\x02\x02\x10\x01"),
            (&OPERATION, json!({"responses": {"default": {}}}), b"\x42\x04\x0a\x02\x0a\x00"),
            (
                &OPERATION,
                json!({"responses": {"200": {}}}),
                b"\x42\x0b\x12\x09\x0a\x03200\x12\x02\x0a\x00",
            ),
        ] {
            let mut out = Vec::new();
            put_message(message, &value, &mut out);
            assert_eq!(out, expected, "{value}");
        }
    }
}
