//! Distributed claims, which a token references by URL instead of containing (OpenID Connect Core
//! 1.0, section 5.6.2).

use mainstay_json::Value;

/// An endpoint that serves a claim in a separate token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClaimSource {
    pub url: String,
    /// The bearer token for the endpoint; empty for none.
    pub access_token: String,
}

/// The source of claim `name`, if it is distributed.
///
/// # Errors
/// The token names a source that it does not contain.
pub fn claim_source(claims: &Value, name: &str) -> Result<Option<ClaimSource>, String> {
    let Some(names) = claims.get("_claim_names") else { return Ok(None) };
    if claims.get(name).is_some() {
        return Ok(None);
    }
    let sources = claims.get("_claim_sources").ok_or("oidc: no claim sources")?;
    let Some(source) = names[name].as_str() else { return Ok(None) };
    let source = sources.get(source).ok_or_else(|| {
        format!(
            "oidc: id token _claim_names contained a source {source} missing in _claims_sources"
        )
    })?;
    let text = |field: &str| source[field].as_str().unwrap_or("").to_owned();
    // A source without a URL is an aggregated claim, which is not supported.
    let claim_source = ClaimSource { url: text("endpoint"), access_token: text("access_token") };
    Ok(Some(claim_source).filter(|claim_source| !claim_source.url.is_empty()))
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn claims_may_be_elsewhere() {
        let names = json!({"groups": "src1", "roles": "src2", "teams": "src3"});
        let sources = json!({
            "src1": {"endpoint": "https://a/groups", "access_token": "t"}, "src2": {"JWT": "x"},
        });
        let claims = json!({"_claim_names": names, "_claim_sources": sources, "sub": "alice"});
        let found = claim_source(&claims, "groups").expect("it is clear").expect("it is elsewhere");
        assert_eq!((found.url.as_str(), found.access_token.as_str()), ("https://a/groups", "t"));
        assert_eq!(claim_source(&claims, "roles"), Ok(None));
        assert_eq!(claim_source(&claims, "sub"), Ok(None));
        assert_eq!(claim_source(&claims, "other"), Ok(None));
        assert!(
            claim_source(&claims, "teams").expect_err("no source").contains("source src3 missing")
        );
        let own = json!({"groups": ["a"], "_claim_names": names, "_claim_sources": sources});
        assert_eq!(claim_source(&own, "groups"), Ok(None));
        assert!(claim_source(&json!({"_claim_names": names}), "groups").is_err());
    }
}
