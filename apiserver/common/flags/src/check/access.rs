//! Authentication and authorization.

use std::borrow::Cow;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use mainstay_access::authn;
use mainstay_access::authn::settings::Anonymous;
use mainstay_access::authn::webhook::TokenWebhook;
use mainstay_access::authz::authorizers::{Authorizer, Verdict};
use mainstay_access::authz::webhook::Webhook;
use mainstay_access::authz::{self, configuration};
use mainstay_credentials::abac::Policies;
use mainstay_credentials::front_proxy::Headers;
use mainstay_credentials::oidc::{Authenticator, Claim, Source};
use mainstay_credentials::token_file::TokenFile;
use mainstay_kube_base::egress::{Egress, IssuerSelections};
use mainstay_kube_base::webhook::Reviewer;

use super::{Checked, Findings, certificates};
use crate::ServeFlags;
use crate::authentication::AuthenticationFlags;
use crate::authorization::{AuthorizationFlags, Mode};
use crate::config::{Authentication, FrontProxy, TokenSigning, Tokens};
use crate::providers::ProviderFlags;

/// Timeout of webhooks configured by flags, as in kube-apiserver.
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(30);

/// Reads and parses the file named by a flag. Errors name both the flag and the file.
fn read<T>(
    flag: &str,
    path: &Path,
    parse: impl FnOnce(&[u8]) -> Result<T, String>,
) -> Result<T, String> {
    let content = std::fs::read(path).map_err(|error| error.to_string());
    content
        .and_then(|content| parse(&content))
        .map_err(|reason| format!("--{flag}: {path}: {reason}", path = path.display()))
}

fn text(bytes: &[u8]) -> Result<Cow<'_, str>, String> {
    mainstay_text::decode(bytes).map_err(|error| error.to_string())
}

/// `authorization` is `None` if it has been refused.
pub(super) fn authentication(
    flags: &ServeFlags,
    egress: &Egress,
    authorization: Option<&authz::Settings>,
    findings: &mut Findings,
) -> Checked<Authentication> {
    let own = &flags.authentication;
    let token_file = own.token_auth_file.as_ref();
    let token_file = token_file
        .map(|path| read("token-auth-file", path, |content| TokenFile::read(&text(content)?)));
    let token_file = findings.take(token_file.transpose());
    let allows_all = authorization.is_some_and(|it| authz::allows_all(&it.authorizers));
    let providers = findings.take(providers(own, egress, allows_all));
    let front_proxy = findings.take(front_proxy(flags));
    let webhook = findings.take(webhook(&own.providers));
    let tokens = findings.take(tokens(flags))?;
    match tokens.signing {
        TokenSigning::Generated => findings.rehearse(|| tokens.given_keys()),
        _ => findings.rehearse(|| tokens.issuer(None)),
    }
    let (providers, anonymous, issuer_selections) = providers?;
    Some(Authentication {
        tokens,
        token_file: token_file?.unwrap_or_default(),
        bootstrap_tokens: own.enable_bootstrap_token_auth,
        front_proxy: front_proxy?,
        providers,
        issuer_selections,
        configuration: own.providers.authentication_config.clone(),
        webhook: webhook?,
        anonymous,
    })
}

/// The JWT authenticators and anonymous access settings, from a file or from flags.
fn providers(
    flags: &AuthenticationFlags,
    egress: &Egress,
    allows_all: bool,
) -> Result<(Vec<Arc<Authenticator>>, Anonymous, IssuerSelections), String> {
    let own = &flags.providers;
    let mut given =
        flags.anonymous_auth.map(|enabled| Anonymous { enabled, paths: Default::default() });
    let Some(path) = &own.authentication_config else {
        let provider = provider(own, &flags.service_account_issuer)?.map(Arc::new);
        let anonymous = anonymous(given, allows_all)?;
        return Ok((provider.into_iter().collect(), anonymous, IssuerSelections::new()));
    };
    let issuers = &flags.service_account_issuer;
    let (configuration, selections) = read("authentication-config", path, |content| {
        authn::configuration::read(content, issuers, egress)
    })?;
    if let Some((enabled, paths)) = configuration.anonymous {
        if flags.anonymous_auth.is_some() {
            let reason = "anonymous: Forbidden: --anonymous-auth flag cannot be set when anonymous field is configured in authentication configuration file";
            return Err(reason.to_owned());
        }
        given = Some(Anonymous { enabled, paths: paths.into_iter().collect() });
    }
    let anonymous = anonymous(given, allows_all)?;
    Ok((configuration.authenticators.into_iter().map(Arc::new).collect(), anonymous, selections))
}

/// With `AlwaysAllow`, anonymous clients could do anything, so they get at most the paths that were `given`.
fn anonymous(given: Option<Anonymous>, allows_all: bool) -> Result<Anonymous, String> {
    match given {
        None => Ok(Anonymous { enabled: !allows_all, paths: Default::default() }),
        Some(given) if allows_all && given.enabled && given.paths.is_empty() => Err(
            "anonymous requests cannot be enabled with the authorizer AlwaysAllow, which would \
                 let anyone do anything. Remove one of the two, or list the anonymous paths in \
                 --authentication-config"
                .to_owned(),
        ),
        Some(given) => Ok(given),
    }
}

/// The OIDC authenticator described by the `--oidc-*` flags.
fn provider(
    flags: &ProviderFlags,
    own_issuers: &[String],
) -> Result<Option<Authenticator>, String> {
    let (Some(issuer), Some(client)) = (&flags.oidc_issuer_url, &flags.oidc_client_id) else {
        return Ok(None);
    };
    if !issuer.starts_with("https://") {
        let reason = format!("--oidc-issuer-url: {issuer}: URL scheme must be https");
        return Err(reason);
    }
    if issuer.contains(['?', '#']) {
        return Err(format!("--oidc-issuer-url: {issuer}: remove its query and fragment"));
    }
    if own_issuers.contains(issuer) {
        return Err(format!(
            "--oidc-issuer-url: {issuer} is also --service-account-issuer; change one"
        ));
    }
    let authorities = flags
        .oidc_ca_file
        .as_ref()
        .map(|path| read("oidc-ca-file", path, |content| text(content).map(Cow::into_owned)));
    let prefix = match flags.oidc_username_prefix.as_str() {
        "-" => String::new(),
        "" if flags.oidc_username_claim != "email" => format!("{issuer}#"),
        prefix => prefix.to_owned(),
    };
    let groups = Some(&flags.oidc_groups_claim).filter(|claim| !claim.is_empty());
    let required = flags.oidc_required_claim.iter();
    Ok(Some(Authenticator {
        issuer: issuer.clone(),
        discovery_url: None,
        authorities: authorities.transpose()?,
        audiences: vec![client.clone()],
        algorithms: flags.oidc_signing_algs.clone(),
        user_name: Source::claim(&flags.oidc_username_claim, &prefix),
        groups: groups.map(|claim| Source::claim(claim, &flags.oidc_groups_prefix)),
        uid: None,
        extra: Vec::new(),
        required: required
            .map(|(name, value)| Claim { name: name.clone(), value: value.clone() })
            .collect(),
        claim_rules: Vec::new(),
        user_rules: Vec::new(),
    }))
}

fn webhook(flags: &ProviderFlags) -> Result<Option<TokenWebhook>, String> {
    let Some(path) = &flags.authentication_token_webhook_config_file else { return Ok(None) };
    let reviewer = reviewer("authentication-token-webhook-config-file", path)?;
    Ok(Some(TokenWebhook {
        reviewer,
        version: flags.authentication_token_webhook_version.clone(),
        kept_for: flags.authentication_token_webhook_cache_ttl,
    }))
}

fn reviewer(flag: &str, path: &Path) -> Result<Reviewer, String> {
    configuration::reviewer(path, WEBHOOK_TIMEOUT).map_err(|reason| format!("--{flag}: {reason}"))
}

fn tokens(flags: &ServeFlags) -> Result<Tokens, String> {
    let own = &flags.authentication;
    let names = &own.service_account_issuer;
    for (at, name) in names.iter().enumerate() {
        if name.is_empty() {
            return Err("service-account-issuer should not be an empty string".to_owned());
        }
        if names[..at].contains(name) {
            return Err(format!("service-account-issuer {name:?} is already specified"));
        }
        if name.contains("://") && name.parse::<http::Uri>().is_err() {
            return Err(format!("--service-account-issuer: {name:?} is not a valid URL"));
        }
    }
    let signing = match (
        &flags.api.service_account_signing_endpoint,
        &own.service_account_signing_key_file,
    ) {
        (Some(socket), _) => TokenSigning::External(socket.clone()),
        (None, Some(file)) => TokenSigning::File(file.clone()),
        (None, None) if flags.certificates.generate_ca => TokenSigning::Generated,
        (None, None) => {
            return Err("--service-account-signing-key-file and --service-account-issuer are required flags".to_owned());
        }
    };
    Ok(Tokens {
        issuers: names.clone(),
        audiences: own.api_audiences.clone(),
        signing,
        key_files: own.service_account_key_file.clone(),
        seconds_max: i64::try_from(own.service_account_max_token_expiration.as_secs())
            .unwrap_or(i64::MAX),
        extends: own.service_account_extend_token_expiration,
        keys_url: own.service_account_jwks_uri.clone(),
    })
}

fn front_proxy(flags: &ServeFlags) -> Result<Option<FrontProxy>, String> {
    let own = &flags.authentication.front_proxy;
    let Some(authority) = &own.requestheader_client_ca_file else { return Ok(None) };
    if own.requestheader_allowed_names.is_empty()
        && certificates::is_trusted_for_users(authority, flags)
    {
        return Err("--requestheader-client-ca-file shares a CA with the clients, so every user could act \
             as any other. Name the proxy in --requestheader-allowed-names, or give it a CA of its own"
            .to_owned());
    }
    let uid = own.requestheader_uid_headers.clone();
    if !uid.is_empty() && !uid.iter().any(|name| name.eq_ignore_ascii_case("X-Remote-Uid")) {
        return Err("--requestheader-uid-headers must include X-Remote-Uid, which aggregated API servers get".to_owned());
    }
    Ok(Some(FrontProxy {
        authority: authority.clone(),
        allowed_names: own.requestheader_allowed_names.clone(),
        headers: Headers {
            user: own.requestheader_username_headers.clone(),
            uid,
            group: own.requestheader_group_headers.clone(),
            extra_prefix: own.requestheader_extra_headers_prefix.clone(),
        },
    }))
}

/// The authorizer chain.
pub(super) fn authorization(flags: &AuthorizationFlags) -> Result<authz::Settings, String> {
    flags.check()?;
    let policies = flags.authorization_policy_file.as_ref().map(|path| {
        read("authorization-policy-file", path, |content| Policies::read(&text(content)?))
    });
    let policies = policies.transpose()?.map(Arc::new);
    let file = flags.authorization_config.clone();
    let authorizers = match &file {
        Some(path) => read("authorization-config", path, |content| {
            configuration::read(content, policies.as_ref())
        })?,
        None => authorizers(flags, policies.as_ref())?,
    };
    if policies.is_some() && !authorizers.iter().any(|it| matches!(it, Authorizer::Abac(_))) {
        return Err(
            "--authorization-policy-file needs the authorizer ABAC. Add that, or remove the flag"
                .to_owned(),
        );
    }
    Ok(authz::Settings { authorizers, file, policies })
}

fn authorizers(
    flags: &AuthorizationFlags,
    policies: Option<&Arc<Policies>>,
) -> Result<Vec<Authorizer>, String> {
    let mut authorizers = Vec::new();
    for mode in &flags.authorization_mode {
        authorizers.push(match mode {
            Mode::Node => Authorizer::Node,
            Mode::Rbac => Authorizer::Rbac,
            Mode::AlwaysAllow => Authorizer::AlwaysAllow,
            Mode::AlwaysDeny => Authorizer::AlwaysDeny,
            // `check` has verified that there is a policy file.
            Mode::Abac => Authorizer::Abac(policies.cloned().unwrap_or_default()),
            Mode::Webhook => {
                let path = flags.authorization_webhook_config_file.as_deref();
                let flag = "authorization-webhook-config-file";
                Authorizer::Webhook(Arc::new(Webhook {
                    name: "default".to_owned(),
                    reviewer: reviewer(flag, path.unwrap_or(Path::new("")))?,
                    version: flags.authorization_webhook_version.clone(),
                    allowed_for: flags.authorization_webhook_cache_authorized_ttl,
                    refused_for: flags.authorization_webhook_cache_unauthorized_ttl,
                    on_failure: Verdict::NoOpinion,
                    conditions: Vec::new(),
                }))
            }
        });
    }
    Ok(authorizers)
}
