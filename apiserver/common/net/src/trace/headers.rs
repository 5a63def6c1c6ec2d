//! The headers of exports, in the format of OpenTelemetry's variables: `name=value,name=value`.

use http::{HeaderMap, HeaderName, HeaderValue};
use percent_encoding::percent_decode_str;

/// The first that is set applies.
const VARIABLES: [&str; 2] = ["OTEL_EXPORTER_OTLP_TRACES_HEADERS", "OTEL_EXPORTER_OTLP_HEADERS"];

/// The headers that the environment names. An error does not repeat them, since they are credentials.
pub fn headers_of_environment() -> Result<HeaderMap, String> {
    let read = |name| Some((name, std::env::var(name).ok().filter(|text| !text.is_empty())?));
    let Some((name, text)) = VARIABLES.into_iter().find_map(read) else {
        return Ok(HeaderMap::new());
    };
    parse(&text).ok_or_else(|| format!("{name} must be NAME=VALUE pairs, separated by commas"))
}

fn parse(text: &str) -> Option<HeaderMap> {
    let header = |pair: &str| {
        let (name, value) = pair.split_once('=')?;
        let mut value =
            HeaderValue::from_bytes(Vec::from_iter(percent_decode_str(value)).trim_ascii()).ok()?;
        value.set_sensitive(true);
        Some((HeaderName::try_from(name.trim()).ok()?, value))
    };
    text.split(',').filter(|pair| !pair.trim().is_empty()).map(header).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_percent_decoded_and_cannot_add_headers() {
        let headers = parse("Authorization=Basic%20YQ==, x-scope = a%2Cb ,").unwrap();
        assert_eq!([&headers["authorization"], &headers["x-scope"]], ["Basic YQ==", "a,b"]);
        for text in ["token", "a b=c", "=c", "a=b%0D%0Ac: d"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
