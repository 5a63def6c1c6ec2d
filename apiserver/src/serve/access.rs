//! Builds the authentication and authorization settings from flags and the files they name.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use mainstay_gate::abac::Policies;
use mainstay_gate::discovery::KEYS_PATH;
use mainstay_gate::front_proxy::Headers;
use mainstay_gate::issuer::Issuer;
use mainstay_gate::oidc::{Authenticator, Claim, Source};
use mainstay_gate::token_file::TokenFile;
use mainstay_kube::authn::Authorities;
use mainstay_kube::authn::settings::{Anonymous, FrontProxy, Settings};
use mainstay_kube::authn::webhook::TokenWebhook;
use mainstay_kube::authz::authorizers::{Authorizer, Verdict};
use mainstay_kube::authz::configuration;
use mainstay_kube::authz::webhook::Webhook;
use mainstay_kube::egress::{Egress, IssuerSelections};
use mainstay_kube::webhook::Reviewer;
use mainstay_kube::{authn, authz};
use mainstay_net::pki::{PROXY_CLIENT, Pki, bundle};
use mainstay_net::tls::{Reloading, Rules};

use super::{ServeError, ports};
use crate::cli::{AuthenticationFlags, AuthorizationFlags, Mode, ProviderFlags, ServeConfig};

/// Timeout of webhooks configured by flags, as in kube-apiserver.
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(30);

/// Reads and parses the file named by a flag. Errors name both the flag and the file.
fn read<T>(
    flag: &str,
    path: &Path,
    parse: impl FnOnce(&[u8]) -> Result<T, String>,
) -> Result<T, ServeError> {
    let content = std::fs::read(path).map_err(|error| error.to_string());
    content.and_then(|content| parse(&content)).map_err(|reason| {
        ServeError::Access(format!("--{flag}: {path}: {reason}", path = path.display()))
    })
}

fn text(bytes: &[u8]) -> Result<&str, String> {
    std::str::from_utf8(bytes).map_err(|error| error.to_string())
}

/// The authentication settings. `address` is this server's external address.
pub(super) fn authentication(
    flags: &ServeConfig,
    pki: Option<&Pki>,
    address: &str,
    egress: &Egress,
    authorization: &authz::Settings,
) -> Result<(Settings, IssuerSelections), ServeError> {
    let own = &flags.authentication;
    let token_file = own
        .token_auth_file
        .as_ref()
        .map(|path| read("token-auth-file", path, |content| TokenFile::read(text(content)?)));
    let (providers, anonymous, selections) = providers(own, egress, authorization)?;
    let keys_url = format!("https://{address}{KEYS_PATH}");
    let longest = own.service_account_max_token_expiration.as_secs();
    let settings = Settings {
        issuer: issuer(
            flags,
            pki.map(|it| (&*it.service_account_key, &*it.service_account_public_key)),
        )?,
        token_seconds_max: i64::try_from(longest).unwrap_or(i64::MAX),
        extends_tokens: own.service_account_extend_token_expiration,
        keys_url: own.service_account_jwks_uri.clone().unwrap_or(keys_url),
        token_file: token_file.transpose()?.unwrap_or_default(),
        bootstrap_tokens: own.enable_bootstrap_token_auth,
        front_proxy: front_proxy(flags, pki)?,
        providers,
        configuration: own.providers.authentication_config.clone(),
        webhook: webhook(&own.providers)?,
        anonymous,
    };
    Ok((settings, selections))
}

/// The JWT authenticators and anonymous access settings, from a file or from flags.
fn providers(
    flags: &AuthenticationFlags,
    egress: &Egress,
    authorization: &authz::Settings,
) -> Result<(Vec<Arc<Authenticator>>, Anonymous, IssuerSelections), ServeError> {
    let own = &flags.providers;
    let mut given =
        flags.anonymous_auth.map(|enabled| Anonymous { enabled, paths: Default::default() });
    let Some(path) = &own.authentication_config else {
        let provider = provider(own)?.map(Arc::new);
        let anonymous = anonymous(given, authorization)?;
        return Ok((provider.into_iter().collect(), anonymous, IssuerSelections::new()));
    };
    let issuers = &flags.service_account_issuer;
    let (configuration, selections) = read("authentication-config", path, |content| {
        authn::configuration::read(content, issuers, egress)
    })?;
    if let Some((enabled, paths)) = configuration.anonymous {
        if flags.anonymous_auth.is_some() {
            let reason = "anonymous: Forbidden: --anonymous-auth flag cannot be set when anonymous field is configured in authentication configuration file";
            return Err(ServeError::Access(reason.to_owned()));
        }
        given = Some(Anonymous { enabled, paths: paths.into_iter().collect() });
    }
    let anonymous = anonymous(given, authorization)?;
    Ok((configuration.authenticators.into_iter().map(Arc::new).collect(), anonymous, selections))
}

/// With `AlwaysAllow`, anonymous clients could do anything, so they get at most the paths that were `given`.
fn anonymous(
    given: Option<Anonymous>,
    authorization: &authz::Settings,
) -> Result<Anonymous, ServeError> {
    let allows_all = authz::allows_all(&authorization.authorizers);
    match given {
        None => Ok(Anonymous { enabled: !allows_all, paths: Default::default() }),
        Some(given) if allows_all && given.enabled && given.paths.is_empty() => {
            Err(ServeError::Access(
                "anonymous requests cannot be enabled with the authorizer AlwaysAllow, which would \
                 let anyone do anything. Remove one of the two, or list the anonymous paths in \
                 --authentication-config"
                    .to_owned(),
            ))
        }
        Some(given) => Ok(given),
    }
}

/// The OIDC authenticator described by the `--oidc-*` flags.
fn provider(flags: &ProviderFlags) -> Result<Option<Authenticator>, ServeError> {
    let (Some(issuer), Some(client)) = (&flags.oidc_issuer_url, &flags.oidc_client_id) else {
        return Ok(None);
    };
    if !issuer.starts_with("https://") {
        let reason = format!("--oidc-issuer-url: {issuer}: URL scheme must be https");
        return Err(ServeError::Access(reason));
    }
    let authorities = flags
        .oidc_ca_file
        .as_ref()
        .map(|path| read("oidc-ca-file", path, |content| text(content).map(str::to_owned)));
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

fn webhook(flags: &ProviderFlags) -> Result<Option<TokenWebhook>, ServeError> {
    let Some(path) = &flags.authentication_token_webhook_config_file else { return Ok(None) };
    let reviewer = reviewer("authentication-token-webhook-config-file", path)?;
    Ok(Some(TokenWebhook {
        reviewer,
        version: flags.authentication_token_webhook_version.clone(),
        kept_for: flags.authentication_token_webhook_cache_ttl,
    }))
}

fn reviewer(flag: &str, path: &Path) -> Result<Reviewer, ServeError> {
    configuration::reviewer(path, WEBHOOK_TIMEOUT)
        .map_err(|reason| ServeError::Access(format!("--{flag}: {reason}")))
}

/// Connects to the signer of `--service-account-signing-endpoint`, which limits the tokens' lifetime.
pub(super) fn external_signer(
    flags: &ServeConfig,
    settings: &mut Settings,
) -> Result<Option<Arc<authn::ExternalSigner>>, ServeError> {
    let Some(socket) = &flags.api.service_account_signing_endpoint else { return Ok(None) };
    let signer = authn::ExternalSigner::connect(socket, &settings.issuer).map_err(|reason| {
        ServeError::Access(format!("--service-account-signing-endpoint: {reason}"))
    })?;
    let longest = signer.token_seconds_max;
    if settings.token_seconds_max > longest {
        return Err(ServeError::Access(format!(
            "--service-account-max-token-expiration: the external signer allows at most {longest}s"
        )));
    }
    if settings.token_seconds_max == 0 {
        settings.token_seconds_max = longest;
    }
    Ok(Some(Arc::new(signer)))
}

/// `generated` has the data directory's signing key and its trusted public keys.
pub(super) fn issuer(
    flags: &ServeConfig,
    generated: Option<(&[u8], &[u8])>,
) -> Result<Issuer, ServeError> {
    let is_external = flags.api.service_account_signing_endpoint.is_some();
    let flags = &flags.authentication;
    let names = &flags.service_account_issuer;
    for (at, name) in names.iter().enumerate() {
        let reason = if name.is_empty() {
            "service-account-issuer should not be an empty string".to_owned()
        } else if names[..at].contains(name) {
            format!("service-account-issuer {name:?} is already specified")
        } else {
            continue;
        };
        return Err(ServeError::Access(reason));
    }
    if is_external {
        return Issuer::verifying(names, &flags.api_audiences, Vec::new())
            .map_err(ServeError::Access);
    }
    let mut verification_keys = Vec::new();
    let signing_key = match (&flags.service_account_signing_key_file, generated) {
        (Some(path), _) => {
            read("service-account-signing-key-file", path, |content| Ok(content.to_vec()))?
        }
        (None, Some((key, public_keys))) => {
            verification_keys.push(public_keys.to_vec());
            key.to_vec()
        }
        (None, None) => Vec::new(),
    };
    for path in &flags.service_account_key_file {
        verification_keys.push(read("service-account-key-file", path, |content| {
            mainstay_gate::key::from_pem(content).map(|_| content.to_vec())
        })?);
    }
    Issuer::new(names, &flags.api_audiences, &signing_key, &verification_keys).map_err(|reason| {
        ServeError::Access(format!("the key for the tokens of service accounts: {reason}"))
    })
}

fn front_proxy(flags: &ServeConfig, pki: Option<&Pki>) -> Result<Option<FrontProxy>, ServeError> {
    let own = &flags.authentication.front_proxy;
    let Some(authority) = &own.requestheader_client_ca_file else { return Ok(None) };
    // The verifiers below report a file that they cannot read.
    let read = |path: &PathBuf| std::fs::read(path).unwrap_or_default();
    let of_proxy = read(authority);
    let is_shared = |path: &PathBuf| bundle::are_related(&of_proxy, &read(path));
    if own.requestheader_allowed_names.is_empty()
        && ports::client_authorities(flags, pki).iter().any(is_shared)
    {
        return Err(ServeError::Access(
            "--requestheader-client-ca-file shares a CA with the clients, so every user could act \
             as any other. Name the proxy in --requestheader-allowed-names, or give it a CA of its own"
                .to_owned(),
        ));
    }
    let verifier = |whose, client_authorities: Vec<PathBuf>| {
        let files = ports::kubernetes_files(flags, pki, client_authorities);
        let rules = Rules { policy: flags.store.tls.policy(), ..Rules::default() };
        Reloading::made_by(Authorities::make, whose, files, rules)
    };
    Ok(Some(FrontProxy {
        headers: Headers {
            user: own.requestheader_username_headers.clone(),
            uid: own.requestheader_uid_headers.clone(),
            group: own.requestheader_group_headers.clone(),
            extra_prefix: own.requestheader_extra_headers_prefix.clone(),
        },
        allowed_names: own.requestheader_allowed_names.clone(),
        authorities: verifier("the front proxy's authorities", vec![authority.clone()])?,
        client_authorities: verifier(
            "the clients' authorities",
            ports::client_authorities(flags, pki),
        )?,
    }))
}

/// The data of `kube-system/extension-apiserver-authentication`, which extension servers use to
/// verify clients and this server's proxied requests.
pub(super) fn authentication_config_map(
    flags: &ServeConfig,
    pki: Option<&Pki>,
) -> Vec<(&'static str, String)> {
    let own = &flags.authentication.front_proxy;
    let files = ports::client_authorities(flags, pki).into_iter();
    // Unreadable files are reported when the listener loads them.
    let clients: String = files.filter_map(|file| std::fs::read_to_string(file).ok()).collect();
    let mut extension_config = vec![("client-ca-file", clients)];
    extension_config.retain(|(_, clients)| !clients.is_empty());
    if let Some(path) = &own.requestheader_client_ca_file {
        let list = |texts: &[String]| mainstay_json::json!(texts).to_string();
        extension_config.extend([
            ("requestheader-allowed-names", list(&own.requestheader_allowed_names)),
            ("requestheader-client-ca-file", std::fs::read_to_string(path).unwrap_or_default()),
            ("requestheader-extra-headers-prefix", list(&own.requestheader_extra_headers_prefix)),
            ("requestheader-group-headers", list(&own.requestheader_group_headers)),
            ("requestheader-uid-headers", list(&own.requestheader_uid_headers)),
            ("requestheader-username-headers", list(&own.requestheader_username_headers)),
        ]);
    } else if let (None, Some(pki)) = (&flags.aggregation.proxy_client_cert_file, pki) {
        // Trust the generated proxy client certificate. The cluster CA issues that name to nobody
        // else.
        let list = |text: &str| mainstay_json::json!([text]).to_string();
        let authority = String::from_utf8_lossy(&pki.authority).into_owned();
        extension_config.extend([
            ("requestheader-allowed-names", list(PROXY_CLIENT)),
            ("requestheader-client-ca-file", authority),
            ("requestheader-extra-headers-prefix", list("X-Remote-Extra-")),
            ("requestheader-group-headers", list("X-Remote-Group")),
            ("requestheader-uid-headers", list("X-Remote-Uid")),
            ("requestheader-username-headers", list("X-Remote-User")),
        ]);
    }
    extension_config
}

/// The authorizer chain.
pub(super) fn authorization(flags: &AuthorizationFlags) -> Result<authz::Settings, ServeError> {
    flags.check().map_err(ServeError::Access)?;
    let policies = flags.authorization_policy_file.as_ref().map(|path| {
        read("authorization-policy-file", path, |content| Policies::read(text(content)?))
    });
    let policies = policies.transpose()?.map(Arc::new);
    let file = flags.authorization_config.clone();
    let authorizers = match &file {
        Some(path) => read("authorization-config", path, |content| {
            configuration::read(content, policies.as_ref())
        })?,
        None => authorizers(flags, policies.as_ref())?,
    };
    Ok(authz::Settings { authorizers, file, policies })
}

fn authorizers(
    flags: &AuthorizationFlags,
    policies: Option<&Arc<Policies>>,
) -> Result<Vec<Authorizer>, ServeError> {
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
