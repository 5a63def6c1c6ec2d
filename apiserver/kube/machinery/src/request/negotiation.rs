//! Content negotiation: the `Accept` header, with kube-apiserver's parameters.

use crate::feature;
use crate::gates::Gates;
use crate::status::ApiError;

/// What an object is converted to before it is encoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Shape {
    #[default]
    Object,
    Table(MetaVersion),
    PartialMetadata(MetaVersion),
}

/// The version of `meta.k8s.io`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MetaVersion {
    V1,
    V1Beta1,
}

impl MetaVersion {
    pub fn group_version(self) -> &'static str {
        match self {
            MetaVersion::V1 => "meta.k8s.io/v1",
            MetaVersion::V1Beta1 => "meta.k8s.io/v1beta1",
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Encoding {
    #[default]
    Json,
    Yaml,
    Protobuf,
    Cbor,
}

impl Encoding {
    pub fn content_type(self) -> &'static str {
        match self {
            Encoding::Json => "application/json",
            Encoding::Yaml => "application/yaml",
            Encoding::Protobuf => "application/vnd.kubernetes.protobuf",
            Encoding::Cbor => CBOR,
        }
    }

    /// The type of a stream of watch events.
    pub fn stream_content_type(self) -> &'static str {
        match self {
            Encoding::Protobuf => "application/vnd.kubernetes.protobuf;stream=watch",
            Encoding::Cbor => CBOR_SEQUENCE,
            other => other.content_type(),
        }
    }
}

/// The representation of a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Representation {
    pub encoding: Encoding,
    pub shape: Shape,
    /// Indented JSON.
    pub pretty: bool,
}

/// The kind of endpoint, which determines the available representations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Offer {
    /// Objects and lists.
    Resource,
    /// Custom objects and lists, which have no protobuf form.
    Custom,
    /// A stream of watch events.
    Watch,
    /// Discovery and similar documents, which cannot be converted.
    Document,
}

const RESOURCE: [&str; 3] =
    ["application/json", "application/yaml", "application/vnd.kubernetes.protobuf"];
const WATCH: [&str; 5] = [
    "application/json",
    "application/yaml",
    "application/vnd.kubernetes.protobuf",
    "application/json;stream=watch",
    "application/vnd.kubernetes.protobuf;stream=watch",
];

/// CBOR, and a CBOR sequence (RFC 8742).
pub const CBOR: &str = "application/cbor";
const CBOR_SEQUENCE: &str = "application/cbor-seq";

/// The media types accepted in request bodies.
pub fn body_types(gates: Gates) -> Vec<&'static str> {
    offered(Offer::Resource, gates)
}

/// The available media types, in the order in which errors list them.
fn offered(offer: Offer, gates: Gates) -> Vec<&'static str> {
    let mut types = match offer {
        Offer::Watch => WATCH.to_vec(),
        Offer::Resource | Offer::Custom | Offer::Document => RESOURCE.to_vec(),
    };
    if has_cbor(offer, gates) {
        types.insert(RESOURCE.len(), CBOR);
        if offer == Offer::Watch {
            types.push(CBOR_SEQUENCE);
        }
    }
    types
}

fn has_cbor(offer: Offer, gates: Gates) -> bool {
    offer != Offer::Document && gates.has(feature!(CBORServingAndStorage))
}

/// One `type/subtype;name=value` of an Accept header.
struct MediaRange<'a> {
    kind: &'a str,
    parameters: Vec<(&'a str, &'a str)>,
    quality: f32,
}

impl MediaRange<'_> {
    fn parse(one: &str) -> Option<MediaRange<'_>> {
        let mut parts = one.split(';').map(str::trim);
        let kind = parts.next().filter(|kind| !kind.is_empty())?;
        let parameters: Vec<(&str, &str)> = parts.filter_map(|p| p.split_once('=')).collect();
        let quality = parameters.iter().find(|(name, _)| *name == "q");
        let quality = quality.and_then(|(_, q)| q.parse().ok()).unwrap_or(1.0);
        Some(MediaRange { kind, parameters, quality })
    }
}

/// Picks the first available representation in `accept`.
pub fn representation(
    accept: &str,
    offer: Offer,
    gates: Gates,
) -> Result<Representation, ApiError> {
    // Fast path for the headers that client-go sends.
    match accept {
        "application/json" | "application/json, */*" => Ok(Representation::default()),
        "application/vnd.kubernetes.protobuf"
        | "application/vnd.kubernetes.protobuf, */*"
        | "application/vnd.kubernetes.protobuf,application/json"
            if offer != Offer::Custom =>
        {
            Ok(Representation { encoding: Encoding::Protobuf, ..Representation::default() })
        }
        _ => negotiate_any(accept, offer, gates),
    }
}

fn negotiate_any(accept: &str, offer: Offer, gates: Gates) -> Result<Representation, ApiError> {
    if accept.trim().is_empty() {
        return Ok(Representation::default());
    }
    let ranges = accept.split(',').filter_map(MediaRange::parse);
    if !accept.contains("q=") {
        return choose(ranges, offer, gates);
    }
    let mut ranges: Vec<MediaRange<'_>> = ranges.collect();
    ranges.sort_by(|left, right| right.quality.total_cmp(&left.quality));
    choose(ranges, offer, gates)
}

fn choose<'a>(
    ranges: impl IntoIterator<Item = MediaRange<'a>>,
    offer: Offer,
    gates: Gates,
) -> Result<Representation, ApiError> {
    let mut refused_shape = false;
    for range in ranges {
        let encoding = match range.kind {
            "application/json" | "*/*" => Encoding::Json,
            "application/yaml" if offer != Offer::Watch => Encoding::Yaml,
            "application/vnd.kubernetes.protobuf" => Encoding::Protobuf,
            CBOR if has_cbor(offer, gates) => Encoding::Cbor,
            CBOR_SEQUENCE if has_cbor(offer, gates) && offer == Offer::Watch => Encoding::Cbor,
            _ => continue,
        };
        match shape(&range, offer) {
            // Tables have no binary form.
            Some(Shape::Table(_)) if matches!(encoding, Encoding::Protobuf | Encoding::Cbor) => {
                refused_shape = true;
            }
            // Custom objects have no protobuf form.
            Some(Shape::Object) if encoding == Encoding::Protobuf && offer == Offer::Custom => {
                refused_shape = true;
            }
            Some(shape) => return Ok(Representation { encoding, shape, pretty: false }),
            None => refused_shape = true,
        }
    }
    if refused_shape || offer == Offer::Custom {
        let message = format!(
            "only the following media types are accepted: {}",
            body_types(gates).join(", ")
        );
        return Err(ApiError::new(http::StatusCode::NOT_ACCEPTABLE, "NotAcceptable", message));
    }
    Err(ApiError::not_acceptable(&offered(offer, gates)))
}

/// The conversion that a media range requests; `None` if it is unknown.
fn shape(range: &MediaRange<'_>, offer: Offer) -> Option<Shape> {
    let parameter = |name| range.parameters.iter().find(|(n, _)| *n == name).map(|(_, v)| *v);
    let Some(name) = parameter("as") else {
        // A group without a kind names no conversion.
        return (offer == Offer::Document || parameter("g").is_none()).then_some(Shape::Object);
    };
    if offer == Offer::Document || parameter("g") != Some("meta.k8s.io") {
        return None;
    }
    let version = match parameter("v")? {
        "v1" => MetaVersion::V1,
        "v1beta1" => MetaVersion::V1Beta1,
        _ => return None,
    };
    match name {
        "Table" => Some(Shape::Table(version)),
        "PartialObjectMetadata" | "PartialObjectMetadataList" => {
            Some(Shape::PartialMetadata(version))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn negotiate(accept: &str, offer: Offer) -> Result<Representation, ApiError> {
        representation(accept, offer, Gates::default())
    }

    #[test]
    fn best_acceptable_type_is_chosen() {
        let table = Shape::Table(MetaVersion::V1);
        let partial = Shape::PartialMetadata(MetaVersion::V1);
        for (accept, encoding, shape) in [
            ("", Encoding::Json, Shape::Object),
            ("*/*", Encoding::Json, Shape::Object),
            ("application/yaml", Encoding::Yaml, Shape::Object),
            ("text/html, application/json;q=0.5", Encoding::Json, Shape::Object),
            (
                "application/vnd.kubernetes.protobuf,application/json",
                Encoding::Protobuf,
                Shape::Object,
            ),
            (
                "application/json;as=Table;v=v1;g=meta.k8s.io,application/json",
                Encoding::Json,
                table,
            ),
            (
                "application/json;as=Table;v=v7;g=meta.k8s.io, application/json",
                Encoding::Json,
                Shape::Object,
            ),
            (
                "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io",
                Encoding::Json,
                partial,
            ),
        ] {
            let expected = Representation { encoding, shape, pretty: false };
            assert_eq!(negotiate(accept, Offer::Resource), Ok(expected), "{accept}");
        }
    }

    #[test]
    fn unacceptable_types_are_refused() {
        for (accept, offer, expected) in [
            (
                "text/html",
                Offer::Resource,
                "406: Not Acceptable\n\nAvailable representations: application/json, application/yaml, application/vnd.kubernetes.protobuf",
            ),
            (
                "application/json;as=Nope;v=v1;g=meta.k8s.io",
                Offer::Resource,
                "only the following media types are accepted: application/json, application/yaml, application/vnd.kubernetes.protobuf",
            ),
            (
                "application/vnd.kubernetes.protobuf",
                Offer::Custom,
                "only the following media types are accepted: application/json, application/yaml, application/vnd.kubernetes.protobuf",
            ),
            (
                "text/html",
                Offer::Watch,
                "406: Not Acceptable\n\nAvailable representations: application/json, application/yaml, application/vnd.kubernetes.protobuf, application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch",
            ),
        ] {
            let error = negotiate(accept, offer).unwrap_err();
            assert_eq!(error.status().message, expected);
            assert_eq!(error.code().as_u16(), 406);
        }
    }
}
