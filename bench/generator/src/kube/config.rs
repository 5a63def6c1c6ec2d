//! Reads a kubeconfig: the server's address, its CA, and the user's credentials.

use super::client::{IMPERSONATE_GROUP, IMPERSONATE_USER};
use super::exec_plugin::ExecPlugin;
use crate::limits;
use crate::load::credential::Credential;
use crate::load::grpc::Endpoint;
use crate::load::link::Tls;
use crate::load::tls::TlsSettings;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use http::header::AUTHORIZATION;
use http::{HeaderMap, HeaderValue, Uri};
use serde::Deserialize;
use serde_json::json;
use std::path::{Path, PathBuf};

/// An API server and our identity there.
#[derive(Clone, Debug)]
pub struct Target {
    /// Its address.
    pub endpoint: Endpoint,
    /// How to connect.
    pub tls: Tls,
    /// The directory of the client CA, for loads that sign node certificates.
    pub certificates: PathBuf,
}

impl Target {
    /// This target at the `number`-th of `members`, counted round-robin.
    pub(crate) fn member(&self, members: &[Endpoint], number: usize) -> Self {
        let member = members.get(number % members.len().max(1)).unwrap_or(&self.endpoint);
        Self { endpoint: self.at(member), ..self.clone() }
    }

    /// A member of the same cluster, with this target's TLS settings and credentials.
    pub fn at(&self, member: &Endpoint) -> Endpoint {
        self.endpoint.with_authority(member.authority()).with_tls(self.tls.clone())
    }
}

/// The text of a kubeconfig whose user has the files `identity`.crt and `identity`.key.
pub(crate) fn kubeconfig(address: &str, ca: &str, identity: &str) -> String {
    let cluster = json!({"server": format!("https://{address}"), "certificate-authority": ca});
    let [certificate, key] = ["crt", "key"].map(|extension| format!("{identity}.{extension}"));
    let config = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}],
        "clusters": [{"name": "c", "cluster": cluster}],
        "users": [{"name": "c", "user": {"client-certificate": certificate, "client-key": key}}],
    });
    config.to_string()
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct Kubeconfig {
    current_context: Option<String>,
    contexts: Option<Vec<NamedContext>>,
    clusters: Option<Vec<NamedCluster>>,
    users: Option<Vec<NamedUser>>,
}

#[derive(Deserialize)]
struct NamedContext {
    name: String,
    context: Context,
}

#[derive(Deserialize)]
struct Context {
    cluster: String,
    #[serde(default)]
    user: String,
}

#[derive(Deserialize)]
struct NamedCluster {
    name: String,
    cluster: Cluster,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct Cluster {
    server: String,
    certificate_authority: Option<String>,
    certificate_authority_data: Option<String>,
    insecure_skip_tls_verify: bool,
    tls_server_name: Option<String>,
    proxy_url: Option<String>,
}

#[derive(Deserialize)]
struct NamedUser {
    name: String,
    #[serde(default)]
    user: User,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct User {
    client_certificate: Option<String>,
    client_certificate_data: Option<String>,
    client_key: Option<String>,
    client_key_data: Option<String>,
    token: Option<String>,
    #[serde(rename = "tokenFile")]
    token_file: Option<String>,
    username: Option<String>,
    password: Option<String>,
    exec: Option<ExecPlugin>,
    auth_provider: Option<serde_json::Value>,
    #[serde(rename = "as")]
    impersonated: Option<String>,
    as_groups: Vec<String>,
}

/// Reads a context, the current one by default. As for kubectl, `paths` may list several files,
/// separated by colons, and the first definition of a name wins.
pub fn read(paths: &Path, context: Option<&str>) -> Result<Target, String> {
    let listed: Vec<PathBuf> = std::env::split_paths(paths).filter(|path| path.exists()).collect();
    let listed = if paths.exists() || listed.is_empty() { vec![paths.to_owned()] } else { listed };
    let mut files = Vec::new();
    for path in &listed {
        let text = std::fs::read_to_string(path)
            .map_err(|error| format!("cannot read {}: {error}", path.display()))?;
        let config = parse(&text).map_err(|error| format!("{}: {error}", path.display()))?;
        files.push((config, path.parent().unwrap_or(Path::new("."))));
    }
    select(&files, context).map_err(|error| format!("{}: {error}", paths.display()))
}

fn parse(text: &str) -> Result<Kubeconfig, String> {
    super::yaml::from_str(text)
}

/// Each file comes with the directory that its relative paths start from.
fn select(files: &[(Kubeconfig, &Path)], context: Option<&str>) -> Result<Target, String> {
    let mut current = files.iter().filter_map(|(file, _)| file.current_context.as_deref());
    let name = context.or_else(|| current.find(|name| !name.is_empty())).unwrap_or_default();
    let mut contexts = files.iter().flat_map(|(file, _)| file.contexts.iter().flatten());
    let context = contexts.find(|context| context.name == name);
    let context = &context.ok_or_else(|| format!("no context {name:?}"))?.context;
    let cluster = files.iter().find_map(|(file, base)| {
        let named = file.clusters.iter().flatten().find(|named| named.name == context.cluster)?;
        Some((&named.cluster, *base))
    });
    let (cluster, base) = cluster.ok_or_else(|| format!("no cluster {:?}", context.cluster))?;
    let user = files.iter().find_map(|(file, base)| {
        let named = file.users.iter().flatten().find(|named| named.name == context.user)?;
        Some((&named.user, *base))
    });
    let (user, user_base) = user.ok_or_else(|| format!("no user {:?}", context.user))?;
    if cluster.proxy_url.as_ref().is_some_and(|url| !url.is_empty()) {
        return Err("proxy-url is not supported: a proxy would be measured too".to_owned());
    }
    let endpoint = endpoint(&cluster.server)?;
    let authorities = (&cluster.certificate_authority_data, &cluster.certificate_authority);
    let mut settings = TlsSettings {
        authorities: pem("certificate-authority", authorities, base)?,
        identity: user.identity(user_base)?,
        skip_verification: cluster.insecure_skip_tls_verify,
        server_name: cluster.tls_server_name.clone(),
    };
    let credential = user.credential(user_base, &cluster.server, &mut settings)?;
    let tls = settings.build(&endpoint)?;
    let endpoint = endpoint.with_headers(user.impersonation()?, credential);
    Ok(Target { endpoint, tls, certificates: base.join("pki") })
}

fn endpoint(server: &str) -> Result<Endpoint, String> {
    let uri = server.parse::<Uri>().ok().filter(|uri| uri.scheme_str() == Some("https"));
    let uri = uri.ok_or_else(|| format!("server {server:?} is not an https:// URL"))?;
    let authority = format!("{}:{}", uri.host().unwrap_or_default(), uri.port_u16().unwrap_or(443));
    Ok(Endpoint::parse(&authority)?.with_base_path(uri.path().trim_end_matches('/')))
}

/// Both in PEM.
type CertificateAndKey = (Vec<u8>, Vec<u8>);

impl User {
    fn identity(&self, base: &Path) -> Result<Option<CertificateAndKey>, String> {
        let certificate = (&self.client_certificate_data, &self.client_certificate);
        let certificate = pem("client-certificate", certificate, base)?;
        match (certificate, pem("client-key", (&self.client_key_data, &self.client_key), base)?) {
            (Some(_), None) => Err("client-key: missing".to_owned()),
            (None, Some(_)) => Err("client-certificate: missing".to_owned()),
            (certificate, key) => Ok(certificate.zip(key)),
        }
    }

    /// The `Authorization` header. An exec plugin may supply a client certificate instead.
    fn credential(
        &self,
        base: &Path,
        server: &str,
        settings: &mut TlsSettings,
    ) -> Result<Option<Credential>, String> {
        if let Some(path) = &self.token_file {
            let path = base.join(path);
            let issue = move || match std::fs::read_to_string(&path) {
                Ok(token) => Ok((format!("Bearer {}", token.trim()), Some(limits::TOKEN_LIFETIME))),
                Err(error) => Err(format!("tokenFile: {}: {error}", path.display())),
            };
            return Credential::refreshed(AUTHORIZATION, issue()?, issue).map(Some);
        }
        if let Some(token) = &self.token {
            return Credential::fixed(AUTHORIZATION, &format!("Bearer {token}")).map(Some);
        }
        if let Some((name, password)) = self.username.as_ref().zip(self.password.as_ref()) {
            let basic = BASE64_STANDARD.encode(format!("{name}:{password}"));
            return Credential::fixed(AUTHORIZATION, &format!("Basic {basic}")).map(Some);
        }
        if self.auth_provider.is_some() {
            return Err("auth-provider is not supported; use an exec plugin or a token".to_owned());
        }
        let Some(plugin) = &self.exec else { return Ok(None) };
        plugin.credential(base, server, settings)
    }

    fn impersonation(&self) -> Result<HeaderMap, String> {
        let users = self.impersonated.iter().map(|user| (IMPERSONATE_USER, user));
        let groups = self.as_groups.iter().map(|group| (IMPERSONATE_GROUP, group));
        let header = |(name, text): (_, &String)| match HeaderValue::from_bytes(text.as_bytes()) {
            Ok(value) => Ok((name, value)),
            Err(_) => Err(format!("cannot impersonate {text:?}: not a valid header value")),
        };
        users.chain(groups).map(header).collect()
    }
}

/// PEM data that is given inline as base64, or as a path.
fn pem(
    name: &str,
    source: (&Option<String>, &Option<String>),
    base: &Path,
) -> Result<Option<Vec<u8>>, String> {
    let result = match source {
        (Some(data), _) => BASE64_STANDARD.decode(data).map_err(|error| error.to_string()),
        (None, Some(path)) => {
            std::fs::read(base.join(path)).map_err(|error| format!("{path}: {error}"))
        }
        (None, None) => return Ok(None),
    };
    result.map(Some).map_err(|error| format!("{name}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMPLETE: &str = "current-context: a\n\
        contexts: [{name: a, context: {cluster: c, user: u}}]\n\
        clusters: [{name: c, cluster: {server: 'https://localhost/k8s/c-1/', \
        insecure-skip-tls-verify: true}}]\n\
        users: [{name: u, user: {token: x}}]\n";

    fn target(texts: &[&str]) -> Result<Target, String> {
        let files: Vec<_> =
            texts.iter().map(|text| (parse(text).unwrap(), Path::new("."))).collect();
        select(&files, None)
    }

    fn headers(texts: &[&str]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        target(texts).unwrap().endpoint.add_headers(&mut headers);
        headers
    }

    #[test]
    fn what_is_missing_or_unsupported_is_named() {
        for (from, to, expected) in [
            ("{name: a,", "{name: b,", "no context \"a\""),
            ("{name: c,", "{name: d,", "no cluster \"c\""),
            ("{name: u,", "{name: v,", "no user \"u\""),
            ("https:", "http:", "is not an https:// URL"),
            ("token: x", "client-key-data: eA==", "client-certificate: missing"),
            ("token: x", "tokenFile: absent", "tokenFile"),
            ("token: x", "auth-provider: {name: oidc}", "auth-provider"),
            ("token: x", "exec: {command: /bin/false, apiVersion: v}", "exec plugin"),
            ("insecure-skip-tls-verify: true", "proxy-url: 'http://localhost:1'", "proxy-url"),
            ("insecure-skip-tls-verify: true", "certificate-authority-data: eA==", "no PEM"),
        ] {
            let error = target(&[&COMPLETE.replace(from, to)]).map(drop).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn port_and_path_follow_the_url() {
        let endpoint = target(&[COMPLETE]).unwrap().endpoint;
        assert_eq!((endpoint.authority(), endpoint.base_path()), ("localhost:443", "/k8s/c-1"));
    }

    #[test]
    fn tokens_come_from_the_first_file_that_defines_the_user_or_from_a_plugin() {
        assert_eq!(headers(&[COMPLETE])[AUTHORIZATION], "Bearer x");
        let first = "users: [{name: u, user: {token: w, as: bob, as-groups: [g]}}]";
        let merged = headers(&[first, COMPLETE]);
        assert_eq!(merged[AUTHORIZATION], "Bearer w");
        assert!(merged[IMPERSONATE_USER] == "bob" && merged[IMPERSONATE_GROUP] == "g");
        let plugin = r#"users: [{name: u, user: {exec: {apiVersion: v, command: sh,
            env: [{name: T, value: z}], args: [-c, 'echo "{\"status\":{\"token\":\"$T\"}}"']}}}]"#;
        assert_eq!(headers(&[plugin, COMPLETE])[AUTHORIZATION], "Bearer z");
    }
}
