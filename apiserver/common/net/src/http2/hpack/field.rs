//! Header fields, validated once when decoded and cheap to clone from the table.

use bytes::Bytes;
use http::header::{HeaderName, HeaderValue};
use http::method::Method;
use http::uri::PathAndQuery;

use crate::request_line::encode_raw;

/// Names and values that most gRPC or Kubernetes requests have. Each request clones them from the
/// table, which needs no reference count if they are static.
const COMMON_NAMES: [&str; 4] =
    ["grpc-timeout", "grpc-encoding", "grpc-accept-encoding", "client-api-version"];
const COMMON_VALUES: [&str; 9] = [
    "trailers",
    "gzip",
    "application/grpc",
    "application/grpc+proto",
    "application/json",
    "application/json, */*",
    "application/vnd.kubernetes.protobuf",
    "application/vnd.kubernetes.protobuf, */*",
    "application/vnd.kubernetes.protobuf,application/json",
];

/// The name of a field.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Name {
    Method,
    Scheme,
    Authority,
    Path,
    Protocol,
    Header(HeaderName),
    /// Invalid in a request, such as an unknown pseudo-header or an uppercase name.
    Unknown,
}

/// A field of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Field {
    Method(Method),
    Scheme,
    /// Any visible ASCII: gRPC clients send their dial target verbatim.
    Authority(HeaderValue),
    Path(PathAndQuery),
    Protocol,
    Header(HeaderName, HeaderValue),
    /// Makes the request malformed, which is reported after the whole block is decoded.
    Malformed(Name),
}

impl Name {
    pub(super) fn parse(bytes: &[u8]) -> Name {
        match bytes {
            b":method" => Name::Method,
            b":scheme" => Name::Scheme,
            b":authority" => Name::Authority,
            b":path" => Name::Path,
            b":protocol" => Name::Protocol,
            _ => common(&COMMON_NAMES, bytes)
                .map(HeaderName::from_static)
                .or_else(|| HeaderName::from_lowercase(bytes).ok())
                .map_or(Name::Unknown, Name::Header),
        }
    }

    pub(super) fn with_value(self, value: &[u8]) -> Field {
        let field = match &self {
            Name::Method => Method::from_bytes(value).ok().map(Field::Method),
            Name::Scheme => is_visible(value).then_some(Field::Scheme),
            Name::Authority => HeaderValue::from_bytes(value)
                .ok()
                .filter(|_| value.is_empty() || is_visible(value))
                .map(Field::Authority),
            Name::Path => path(value).map(Field::Path),
            Name::Protocol => is_visible(value).then_some(Field::Protocol),
            Name::Header(name) => common(&COMMON_VALUES, value)
                .map(HeaderValue::from_static)
                .or_else(|| HeaderValue::from_bytes(value).ok())
                .map(|value| Field::Header(name.clone(), value)),
            Name::Unknown => None,
        };
        field.unwrap_or(Field::Malformed(self))
    }
}

impl Field {
    pub(super) fn name(&self) -> Name {
        match self {
            Field::Method(_) => Name::Method,
            Field::Scheme => Name::Scheme,
            Field::Authority(_) => Name::Authority,
            Field::Path(_) => Name::Path,
            Field::Protocol => Name::Protocol,
            Field::Header(name, _) => Name::Header(name.clone()),
            Field::Malformed(name) => name.clone(),
        }
    }
}

fn common(texts: &[&'static str], bytes: &[u8]) -> Option<&'static str> {
    texts.iter().copied().find(|text| text.as_bytes() == bytes)
}

fn is_visible(value: &[u8]) -> bool {
    !value.is_empty() && value.iter().all(u8::is_ascii_graphic)
}

/// A path starts with a slash, or is `*`.
fn path(value: &[u8]) -> Option<PathAndQuery> {
    if value.first() != Some(&b'/') && value != b"*" {
        return None;
    }
    let value = encode_raw(value).map_or_else(|| Bytes::copy_from_slice(value), Bytes::from);
    PathAndQuery::from_maybe_shared(value).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_fields_equal_parsed_ones() {
        for (name, value) in COMMON_NAMES.iter().cycle().zip(COMMON_VALUES) {
            let parsed = Field::Header(name.parse().unwrap(), value.parse().unwrap());
            assert_eq!(Name::parse(name.as_bytes()).with_value(value.as_bytes()), parsed);
        }
    }
}
