//! Reads a kubeconfig: the server's address, its CA, and the user's credentials.

use super::client::{IMPERSONATE_GROUP, IMPERSONATE_USER};
use super::exec_plugin::ExecPlugin;
use crate::limits;
use crate::load::credential::Credential;
use crate::load::grpc::Endpoint;
use crate::load::link::Tls;
use crate::load::tls::TlsSettings;
use http::header::AUTHORIZATION;
use http::{HeaderMap, HeaderValue, Uri};
use mainstay_credentials::kubeconfig::{Kubeconfig, User, read_file};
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
    /// The quota of its etcd, if the user has named it.
    pub store_quota_bytes: Option<u64>,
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

/// Reads a context, the current one by default. `paths` may list several files.
pub fn read(paths: &Path, context: Option<&str>) -> Result<Target, String> {
    let config = Kubeconfig::read_list(paths)?;
    select(&config, context).map_err(|error| format!("{}: {error}", paths.display()))
}

/// `proxy-url` is refused, since a proxy would be measured too.
fn select(config: &Kubeconfig, name: Option<&str>) -> Result<Target, String> {
    let mut context = config.context(name)?;
    let impersonation = take_impersonation(&mut context.user)?;
    let plugin = context.user.exec.take();
    let server = context.endpoint(&read_file)?;
    let endpoint = endpoint(&server.url)?;
    let mut settings = TlsSettings {
        authorities: server.authorities,
        identity: (!server.key.is_empty()).then_some((server.certificate, server.key)),
        skip_verification: server.unverified,
        server_name: server.server_name,
    };
    let user = context.user;
    let credential = if user.token_file.is_some() {
        let issue = move || {
            Ok::<_, String>((user.authorization(&read_file)?, Some(limits::TOKEN_LIFETIME)))
        };
        Some(Credential::refreshed(AUTHORIZATION, issue()?, issue)?)
    } else if !server.authorization.is_empty() {
        Some(Credential::fixed(AUTHORIZATION, &server.authorization)?)
    } else if let Some(plugin) = plugin.filter(|_| settings.identity.is_none()) {
        let plugin: ExecPlugin =
            serde_json::from_value(plugin).map_err(|error| format!("exec: {error}"))?;
        plugin.credential(&user.directory, &server.url, &mut settings)?
    } else {
        None
    };
    let tls = settings.build(&endpoint)?;
    let endpoint = endpoint.with_headers(impersonation, credential);
    Ok(Target {
        endpoint,
        tls,
        certificates: context.cluster.directory.join("pki"),
        store_quota_bytes: None,
    })
}

fn endpoint(server: &str) -> Result<Endpoint, String> {
    let uri = server.parse::<Uri>().ok().filter(|uri| uri.scheme_str() == Some("https"));
    let uri = uri.ok_or_else(|| format!("server {server:?} is not an https:// URL"))?;
    let authority = format!("{}:{}", uri.host().unwrap_or_default(), uri.port_u16().unwrap_or(443));
    Ok(Endpoint::parse(&authority)?.with_base_path(uri.path().trim_end_matches('/')))
}

fn take_impersonation(user: &mut User) -> Result<HeaderMap, String> {
    let name = user.as_user.take().map(|name| (IMPERSONATE_USER, name));
    let groups = user.as_groups.drain(..).map(|group| (IMPERSONATE_GROUP, group));
    let header = |(name, text): (_, String)| match HeaderValue::from_bytes(text.as_bytes()) {
        Ok(value) => Ok((name, value)),
        Err(_) => Err(format!("cannot impersonate {text:?}: not a valid header value")),
    };
    name.into_iter().chain(groups).map(header).collect()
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
        let mut config = Kubeconfig::default();
        texts.iter().for_each(|text| config.append(Kubeconfig::parse(text, ".".as_ref()).unwrap()));
        select(&config, None)
    }

    fn headers(texts: &[&str]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        target(texts).unwrap().endpoint.add_headers(&mut headers);
        headers
    }

    #[test]
    fn what_is_missing_or_unsupported_is_named() {
        for (from, to, expected) in [
            ("{name: a,", "{name: b,", "context \"a\" does not exist"),
            ("{name: c,", "{name: d,", "cluster \"c\" does not exist"),
            ("{name: u,", "{name: v,", "user \"u\" does not exist"),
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
