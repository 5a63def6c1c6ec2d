//! Container image references: `[host[:port]/]path[:tag][@digest]`.

/// The maximum length of an image's path.
const MAX_PATH_BYTES: usize = 255;
const DEFAULT_HOST: &str = "docker.io";
const MAX_TAG_BYTES: usize = 128;

/// The default pull policy: `Always` if the tag is `latest`, explicitly or by default. An invalid reference has no tag.
pub(crate) fn default_pull_policy(image: &str) -> &'static str {
    match tag_and_digest(image) {
        Some((Some("latest"), _) | (None, None)) => "Always",
        _ => "IfNotPresent",
    }
}

fn tag_and_digest(image: &str) -> Option<(Option<&str>, Option<&str>)> {
    let (named, digest) = image.split_once('@').map_or((image, None), |(a, b)| (a, Some(b)));
    let (name, tag) = match named.rsplit_once(':') {
        Some((name, tag)) if !tag.contains('/') => (name, Some(tag)),
        _ => (named, None),
    };
    let looks_like_host = |host: &str| {
        host == "localhost" || host.contains(|one: char| ".:".contains(one) || one.is_uppercase())
    };
    let (host, path) = match name.split_once('/') {
        Some((host, path)) if looks_like_host(host) && is_host(host) => (host, path),
        _ => (DEFAULT_HOST, name),
    };
    let implied = if host == DEFAULT_HOST && !path.contains('/') { "library/" } else { "" };
    // Sixty-four hexadecimal digits are an image ID, not a name.
    let is_valid = !is_hex(image, 64)
        && implied.len() + path.len() <= MAX_PATH_BYTES
        && path.split('/').all(is_path_component)
        && tag.is_none_or(is_tag)
        && digest.is_none_or(is_digest);
    is_valid.then_some((tag, digest))
}

fn is_bounded(text: &str) -> bool {
    let is_edge = |one: char| one.is_ascii_alphanumeric();
    text.starts_with(is_edge) && text.ends_with(is_edge)
}

fn is_host(text: &str) -> bool {
    let host = match text.rsplit_once(':') {
        Some((host, port)) if !port.is_empty() && port.bytes().all(|b| b.is_ascii_digit()) => host,
        _ => text,
    };
    if let Some(address) = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        return !address.is_empty() && address.bytes().all(|b| b.is_ascii_hexdigit() || b == b':');
    }
    host.split('.').all(|label| {
        is_bounded(label) && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    })
}

/// Lowercase words, separated by one dot, one or two underscores, or any number of dashes.
fn is_path_component(text: &str) -> bool {
    let mut separators = text.split(|one: char| one.is_ascii_lowercase() || one.is_ascii_digit());
    is_bounded(text)
        && separators.all(|one| matches!(one, "." | "_" | "__") || one.bytes().all(|b| b == b'-'))
}

fn is_tag(text: &str) -> bool {
    (1..=MAX_TAG_BYTES).contains(&text.len())
        && !text.starts_with(['.', '-'])
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte))
}

fn is_hex(text: &str, length: usize) -> bool {
    text.len() == length && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

fn is_digest(text: &str) -> bool {
    [("sha256:", 64), ("sha384:", 96), ("sha512:", 128)]
        .iter()
        .any(|(name, length)| text.strip_prefix(name).is_some_and(|hex| is_hex(hex, *length)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_valid_references_to_latest_are_pulled_always() {
        let digest = format!("sha256:{}", "0".repeat(64));
        for (image, expected) in [
            ("nginx", true),
            ("nginx:latest", true),
            ("nginx:1.25", false),
            ("registry.example:5000/app", true),
            ("registry.example:5000/app:1", false),
            ("[::1]:5000/a__b--c", true),
            (&format!("app@{digest}"), false),
            (&format!("app:latest@{digest}"), true),
            ("app:latest@sha256:0123", false),
            ("../app", false),
            ("a.example:port/app", false),
            ("No Image", false),
            ("", false),
        ] {
            assert_eq!(default_pull_policy(image) == "Always", expected, "{image}");
        }
    }

    #[test]
    fn the_implied_namespace_counts_towards_the_length() {
        assert_eq!(default_pull_policy(&"a".repeat(247)), "Always");
        assert_eq!(default_pull_policy(&"a".repeat(248)), "IfNotPresent");
    }
}
