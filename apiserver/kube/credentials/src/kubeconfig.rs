//! The reader of kubeconfigs, for webhooks, `mainstayctl` and the benchmark.
//!
//! No setting is dropped. A program takes those out of a [`Context`] that it honors itself, and
//! [`Context::endpoint`] refuses the others that an [`Endpoint`] cannot hold. As in client-go, unknown fields are
//! ignored.

use std::collections::HashSet;
use std::fmt;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_machinery::codec::yaml;
use serde::Deserialize;
use serde_json::Value;

/// A server and the credentials for it.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Endpoint {
    pub url: String,
    /// PEM CA bundle; `None` for the system's roots.
    pub authorities: Option<Vec<u8>>,
    pub server_name: Option<String>,
    /// Skip verification of the server's certificate.
    pub unverified: bool,
    /// The client certificate and its key in PEM; empty for none.
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
    /// The `Authorization` header; empty for none.
    pub authorization: String,
}

impl fmt::Debug for Endpoint {
    /// Omits the secrets.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Endpoint").field("url", &self.url).finish_non_exhaustive()
    }
}

/// Reads the files that a kubeconfig names.
pub type ReadFile<'a> = &'a dyn Fn(&Path) -> Result<String, String>;

/// The usual [`ReadFile`].
pub fn read_file(path: &Path) -> Result<String, String> {
    mainstay_text::read_ascii(path).map_err(|error| format!("{}: {error}", path.display()))
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct Kubeconfig {
    current_context: String,
    contexts: Vec<Entry>,
    clusters: Vec<Entry>,
    users: Vec<Entry>,
}

/// An element of one of the three lists, which has the field of its list.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Entry {
    name: String,
    context: Names,
    cluster: Cluster,
    user: User,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Names {
    cluster: String,
    user: String,
}

/// A cluster, and the user for it.
#[derive(Clone)]
pub struct Context {
    pub cluster: Cluster,
    pub user: User,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct Cluster {
    /// The kubeconfig's, from which relative paths start.
    #[serde(skip)]
    pub directory: PathBuf,
    pub proxy_url: Option<String>,
    pub server: String,
    certificate_authority: String,
    certificate_authority_data: String,
    insecure_skip_tls_verify: bool,
    pub tls_server_name: Option<String>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct User {
    /// The kubeconfig's, from which relative paths start.
    #[serde(skip)]
    pub directory: PathBuf,
    pub exec: Option<Value>,
    #[serde(rename = "as")]
    pub as_user: Option<String>,
    pub as_groups: Vec<String>,
    #[serde(rename = "tokenFile")]
    pub token_file: Option<String>,
    token: String,
    username: String,
    password: String,
    client_certificate: String,
    client_certificate_data: String,
    client_key: String,
    client_key_data: String,
    auth_provider: Option<Value>,
    as_uid: Option<String>,
    as_user_extra: serde_json::Map<String, Value>,
}

impl Kubeconfig {
    pub fn read(path: &Path) -> Result<Kubeconfig, String> {
        let text = mainstay_text::read(path).map_err(|error| error.to_string())?;
        Kubeconfig::parse(&text, &path.with_file_name(""))
    }

    /// As for kubectl, `paths` may list several files, separated by colons. Errors name the file.
    pub fn read_list(paths: &Path) -> Result<Kubeconfig, String> {
        let listed = Vec::from_iter(std::env::split_paths(paths).filter(|path| path.exists()));
        let listed =
            if paths.exists() || listed.is_empty() { vec![paths.to_owned()] } else { listed };
        let mut config = Kubeconfig::default();
        for path in &listed {
            let file = Kubeconfig::read(path);
            config
                .append(file.map_err(|error| format!("cannot read {}: {error}", path.display()))?);
        }
        Ok(config)
    }

    /// Relative paths start from `directory`.
    pub fn parse(text: &str, directory: &Path) -> Result<Kubeconfig, String> {
        let document = yaml::parse_untyped(text.as_bytes()).map_err(|error| error.to_string())?;
        let mut document = serde_json::to_value(document).map_err(|error| error.to_string())?;
        drop_unset(&mut document);
        let mut config = serde_path_to_error::deserialize::<_, Option<Kubeconfig>>(document)
            .map_err(|error| error.to_string())?
            .unwrap_or_default();
        for (kind, entries) in
            [("context", &config.contexts), ("cluster", &config.clusters), ("user", &config.users)]
        {
            let mut names = HashSet::new();
            if let Some(entry) = entries.iter().find(|entry| !names.insert(&entry.name)) {
                return Err(format!("{kind} {:?} is defined twice", entry.name));
            }
        }
        config.clusters.iter_mut().for_each(|entry| entry.cluster.directory = directory.into());
        config.users.iter_mut().for_each(|entry| entry.user.directory = directory.into());
        Ok(config)
    }

    /// Adds a later file. As in kubectl, the first definition of a name counts.
    pub fn append(&mut self, later: Kubeconfig) {
        if self.current_context.is_empty() {
            self.current_context = later.current_context;
        }
        self.contexts.extend(later.contexts);
        self.clusters.extend(later.clusters);
        self.users.extend(later.users);
    }

    /// The context of this name, or else the current one.
    pub fn context(&self, name: Option<&str>) -> Result<Context, String> {
        let names = self.names(name)?;
        let cluster = named(&self.clusters, "cluster", &names.cluster)?;
        let user = Some(&names.user).filter(|name| !name.is_empty());
        Context::of(cluster, user.map(|name| named(&self.users, "user", name)).transpose()?)
    }

    /// The current context of a webhook's file. One cluster and at most one user need none.
    pub fn webhook_context(&self) -> Result<Context, String> {
        if let ("", [cluster], [] | [_]) = (&*self.current_context, &*self.clusters, &*self.users) {
            return Context::of(cluster, self.users.first());
        }
        if self.names(None)?.user.is_empty() && !self.users.is_empty() {
            return Err("its context names no user; name one, or delete `users`".to_owned());
        }
        self.context(None)
    }

    fn names(&self, context: Option<&str>) -> Result<&Names, String> {
        match context.unwrap_or(&self.current_context) {
            "" => Err("it has no current-context".to_owned()),
            name => Ok(&named(&self.contexts, "context", name)?.context),
        }
    }

    pub fn context_names(&self) -> impl Iterator<Item = &str> {
        self.contexts.iter().map(|entry| entry.name.as_str())
    }

    /// All users, with their names.
    pub fn users(&self) -> impl Iterator<Item = (&str, &User)> {
        self.users.iter().map(|entry| (entry.name.as_str(), &entry.user))
    }

    /// The name of the current context's user.
    pub fn current_user(&self) -> Option<&str> {
        Some(&named(&self.contexts, "context", &self.current_context).ok()?.context.user)
    }
}

/// A field that is null or empty is unset. The arguments of a plugin may be empty.
fn drop_unset(value: &mut Value) {
    match value {
        Value::Object(members) => members.retain(|name, member| {
            if name != "exec" {
                drop_unset(member);
            }
            !member.is_null() && *member != ""
        }),
        Value::Array(items) => items.iter_mut().for_each(drop_unset),
        _ => {}
    }
}

fn named<'a>(entries: &'a [Entry], kind: &str, name: &str) -> Result<&'a Entry, String> {
    let entry = entries.iter().find(|entry| entry.name == name);
    entry.ok_or_else(|| format!("{kind} {name:?} does not exist"))
}

impl Context {
    fn of(cluster: &Entry, user: Option<&Entry>) -> Result<Context, String> {
        if cluster.cluster.server.is_empty() {
            return Err("no server is named in it".to_owned());
        }
        let user = user.map(|entry| entry.user.clone()).unwrap_or_default();
        Ok(Context { cluster: cluster.cluster.clone(), user })
    }

    /// Reads the files, and refuses the settings that nobody has taken.
    pub fn endpoint(&self, read_file: ReadFile<'_>) -> Result<Endpoint, String> {
        let cluster = &self.cluster;
        if cluster.proxy_url.is_some() {
            return Err("its cluster's `proxy-url` is not supported".to_owned());
        }
        let file = || read_beside(&cluster.directory, &cluster.certificate_authority, read_file);
        let authorities = pem("certificate-authority", &cluster.certificate_authority_data, file)?;
        Ok(Endpoint {
            url: cluster.server.clone(),
            authorities: Some(authorities).filter(|pem| !pem.is_empty()),
            server_name: cluster.tls_server_name.clone(),
            unverified: cluster.insecure_skip_tls_verify,
            ..self.user.credentials(read_file)?
        })
    }
}

impl User {
    /// Like [`Context::endpoint`], without a server.
    pub fn credentials(&self, read_file: ReadFile<'_>) -> Result<Endpoint, String> {
        let file = |name| move || read_beside(&self.directory, name, read_file);
        let certificate = file(&self.client_certificate);
        let certificate = pem("client-certificate", &self.client_certificate_data, certificate)?;
        let key = pem("client-key", &self.client_key_data, file(&self.client_key))?;
        if certificate.is_empty() != key.is_empty() {
            let name = if key.is_empty() { "client-key" } else { "client-certificate" };
            return Err(format!("{name}: missing"));
        }
        let authorization = self.authorization(read_file)?;
        let others = [
            // As in client-go, other credentials take the place of a plugin.
            ("exec", self.exec.is_some() && key.is_empty() && authorization.is_empty()),
            ("auth-provider", self.auth_provider.is_some()),
            ("as", self.as_user.is_some()),
            ("as-uid", self.as_uid.is_some()),
            ("as-groups", !self.as_groups.is_empty()),
            ("as-user-extra", !self.as_user_extra.is_empty()),
        ];
        if let Some((field, _)) = others.iter().find(|(_, is_set)| *is_set) {
            return Err(format!(
                "its user's `{field}` is not supported. Give a user with only a certificate or a token"
            ));
        }
        Ok(Endpoint { certificate, key, authorization, ..Endpoint::default() })
    }

    /// The `Authorization` header; empty for none.
    pub fn authorization(&self, read_file: ReadFile<'_>) -> Result<String, String> {
        // As in client-go, the file counts if it has a token.
        let token = match self.token_file.as_ref().map(|name| read_file(&self.directory.join(name)))
        {
            Some(Ok(text)) if !text.trim().is_empty() => text.trim().to_owned(),
            Some(Err(reason)) if self.token.is_empty() => {
                return Err(format!("tokenFile: {reason}"));
            }
            _ => self.token.clone(),
        };
        Ok(if !token.is_empty() {
            format!("Bearer {token}")
        } else if !self.username.is_empty() {
            format!("Basic {}", STANDARD.encode(format!("{}:{}", self.username, self.password)))
        } else {
            String::new()
        })
    }
}

fn read_beside(directory: &Path, name: &str, read_file: ReadFile<'_>) -> Result<String, String> {
    if name.is_empty() { Ok(String::new()) } else { read_file(&directory.join(name)) }
}

/// The decoded field `NAME-data`, or else the file that `NAME` names.
fn pem(
    name: &str,
    data: &str,
    file: impl FnOnce() -> Result<String, String>,
) -> Result<Vec<u8>, String> {
    if data.is_empty() {
        file().map(String::into_bytes)
    } else {
        STANDARD
            .decode(data.replace(['\r', '\n'], ""))
            .map_err(|error| format!("{name}-data: {error}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMPLETE: &str = "current-context: c
contexts: [{name: c, context: {cluster: b, user: u}}]
clusters:
- {name: a, cluster: {server: 'https://a'}}
- {name: b, cluster: {server: 'https://b', certificate-authority: ca, proxy-url: ''}}
users: [{name: u, user: {token: t, exec: null}}]
";

    fn endpoint(text: &str) -> Result<Endpoint, String> {
        let files = |path: &Path| Ok(format!("content of {}", path.display()));
        Kubeconfig::parse(text, Path::new("/folder"))?.context(None)?.endpoint(&files)
    }

    #[test]
    fn the_context_decides() {
        let current = endpoint(COMPLETE).unwrap();
        assert_eq!(current.url, "https://b");
        assert_eq!(current.authorities, Some(b"content of /folder/ca".to_vec()));
        assert_eq!(current.authorization, "Bearer t");
        assert_eq!(endpoint(&COMPLETE.replace(", user: u}", "}")).unwrap().authorization, "");
        let wrapped = COMPLETE.replace(": ca,", r#"-data: "YWJj\r\nZA==\n","#);
        assert_eq!(endpoint(&wrapped).unwrap().authorities, Some(b"abcd".to_vec()));
    }

    #[test]
    fn only_a_webhook_without_a_choice_needs_no_context() {
        let webhook = |text: &str| {
            Kubeconfig::parse(text, Path::new(""))?.webhook_context()?.endpoint(&read_file)
        };
        let single =
            "{clusters: [{cluster: {server: a}}], users: [{user: {username: u, password: p}}]}";
        assert_eq!(webhook(single).unwrap().authorization, "Basic dTpw");
        assert_eq!(endpoint(single).unwrap_err(), "it has no current-context");
        let several = COMPLETE.replace("current-context: c", "");
        assert_eq!(webhook(&several).unwrap_err(), "it has no current-context");
        let error = webhook(&COMPLETE.replace(", user: u}", "}")).unwrap_err();
        assert!(error.starts_with("its context names no user"), "{error}");
    }

    #[test]
    fn no_setting_is_dropped() {
        for (from, to, expected) in [
            ("current-context: c", "current-context: d", "context \"d\" does not exist"),
            ("{name: a,", "{name: b,", "cluster \"b\" is defined twice"),
            ("proxy-url: ''", "proxy-url: 'http://a'", "`proxy-url` is not supported"),
            ("token: t, exec: null", "exec: {command: a}", "`exec` is not supported"),
            ("exec: null", "auth-provider: {name: oidc}", "`auth-provider` is not supported"),
            ("exec: null", "as: a", "`as` is not supported"),
            ("exec: null", "as-uid: a", "`as-uid` is not supported"),
            ("exec: null", "as-groups: [a]", "`as-groups` is not supported"),
            ("exec: null", "as-user-extra: {a: [b]}", "`as-user-extra` is not supported"),
            ("exec: null", "client-certificate-data: eA==", "client-key: missing"),
            ("token: t", "token: [t]", "users[0].user.token: invalid type"),
        ] {
            let error = endpoint(&COMPLETE.replace(from, to)).expect_err(to);
            assert!(error.contains(expected), "{error}");
        }
    }
}
