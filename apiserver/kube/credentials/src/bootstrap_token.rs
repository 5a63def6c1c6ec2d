//! Bootstrap tokens for joining nodes. Each is a Secret in `kube-system`.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::User;

/// The type of the Secrets.
pub const SECRET_TYPE: &str = "bootstrap.kubernetes.io/token";
/// The prefix of a token Secret's name, followed by the token ID.
pub const SECRET_PREFIX: &str = "bootstrap-token-";
const GROUP: &str = "system:bootstrappers";

/// Splits a token into its ID and secret. Returns `None` if it is not a bootstrap token.
pub fn parse(token: &str) -> Option<(&str, &str)> {
    let (id, secret) = token.split_once('.')?;
    let good = |text: &str, length| {
        text.len() == length
            && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
    };
    (good(id, 6) && good(secret, 16)).then_some((id, secret))
}

/// The token's user, if the token matches its Secret. `data` returns the value of a Secret key, or
/// an empty string if it is missing.
pub fn user(
    (id, secret): (&str, &str),
    data: impl Fn(&str) -> String,
    now_unix_seconds: i64,
) -> Option<User> {
    verify_slices_are_equal(data("token-secret").as_bytes(), secret.as_bytes()).ok()?;
    let end = data("expiration");
    let is_expired = !end.is_empty()
        && OffsetDateTime::parse(&end, &Rfc3339)
            .map_or(true, |end| end.unix_timestamp() <= now_unix_seconds);
    if data("token-id") != id || is_expired || data("usage-bootstrap-authentication") != "true" {
        return None;
    }
    let more = data("auth-extra-groups");
    let mut groups = vec![GROUP.to_owned()];
    for group in more.split(',').filter(|_| !more.is_empty()) {
        if !is_group(group) {
            return None;
        }
        groups.push(group.to_owned());
    }
    groups.sort();
    groups.dedup();
    Some(User { name: format!("system:bootstrap:{id}"), groups, ..User::default() })
}

/// Extra groups must start with `system:bootstrappers:`.
fn is_group(name: &str) -> bool {
    let good = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    let rest = name.strip_prefix("system:bootstrappers:").unwrap_or("").as_bytes();
    (1..=256).contains(&rest.len())
        && rest.last().is_some_and(|&last| good(last))
        && rest.iter().all(|&byte| good(byte) || matches!(byte, b':' | b'-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_have_a_form() {
        assert_eq!(parse("abcdef.0123456789abcdef"), Some(("abcdef", "0123456789abcdef")));
        for token in
            ["abcdef.0123456789abcde", "Abcdef.0123456789abcdef", "abcdef0123456789abcdef", ""]
        {
            assert_eq!(parse(token), None, "{token}");
        }
    }

    #[test]
    fn the_secret_decides() {
        let good = [
            ("token-id", "abcdef"),
            ("token-secret", "0123456789abcdef"),
            ("usage-bootstrap-authentication", "true"),
            ("expiration", "1970-01-01T00:01:40Z"),
            ("auth-extra-groups", "system:bootstrappers:x"),
        ];
        let authenticate = |changed: (&str, &str), now| {
            let data = |key: &str| {
                let own = good.iter().find(|(own, _)| *own == key).map_or("", |(_, value)| value);
                if key == changed.0 { changed.1.to_owned() } else { own.to_owned() }
            };
            user(("abcdef", "0123456789abcdef"), data, now)
        };
        let known = authenticate(("", ""), 99).expect("is good");
        assert_eq!(known.name, "system:bootstrap:abcdef");
        assert_eq!(known.groups, ["system:bootstrappers", "system:bootstrappers:x"]);
        assert_eq!(authenticate(("", ""), 100), None, "it has ended");
        for changed in [
            ("token-secret", "0123456789abcdee"),
            ("token-secret", ""),
            ("token-id", "abcdee"),
            ("usage-bootstrap-authentication", ""),
            ("expiration", "soon"),
            ("auth-extra-groups", "system:masters"),
            ("auth-extra-groups", "system:bootstrappers:x,"),
        ] {
            assert_eq!(authenticate(changed, 0), None, "{changed:?}");
        }
        assert!(authenticate(("expiration", ""), i64::MAX).is_some());
    }
}
