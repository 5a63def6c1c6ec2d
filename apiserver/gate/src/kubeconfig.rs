//! Reads a webhook's connection settings from a kubeconfig file.

use mainstay_json::Value;

/// A server and the credentials for it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Endpoint {
    pub url: String,
    /// PEM CA bundle; `None` for the system's roots.
    pub authorities: Option<Vec<u8>>,
    pub server_name: Option<String>,
    /// Skip verification of the server's certificate.
    pub unverified: bool,
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
    /// The `Authorization` header; empty for none.
    pub authorization: String,
}

/// Reads the files that a kubeconfig names.
pub type ReadFile<'a> = &'a dyn Fn(&str) -> Result<Vec<u8>, String>;

/// The server of the current context.
pub fn read(document: &Value, read_file: ReadFile<'_>) -> Result<Endpoint, String> {
    let context = document["current-context"].as_str().unwrap_or("");
    let context = match context.is_empty() {
        true => Value::Null,
        false => named(document, "contexts", "context", context)?,
    };
    let text = |value: &Value, name: &str| value[name].as_str().unwrap_or("").to_owned();
    let cluster = match text(&context, "cluster").as_str() {
        // Without a context, use the first cluster.
        "" => document["clusters"][0]["cluster"].clone(),
        name => named(document, "clusters", "cluster", name)?,
    };
    let user = match text(&context, "user").as_str() {
        "" => document["users"][0]["user"].clone(),
        name => named(document, "users", "user", name)?,
    };
    let url = text(&cluster, "server");
    if url.is_empty() {
        return Err("no server is named in it".to_owned());
    }
    let content = |value: &Value, name: &str| content(value, name, read_file);
    let Credentials { certificate, key, authorization } = credentials(&user, read_file)?;
    Ok(Endpoint {
        url,
        authorities: Some(content(&cluster, "certificate-authority")?)
            .filter(|pem| !pem.is_empty()),
        server_name: Some(text(&cluster, "tls-server-name")).filter(|name| !name.is_empty()),
        unverified: cluster["insecure-skip-tls-verify"] == true,
        certificate,
        key,
        authorization,
    })
}

/// What a kubeconfig's user presents to a server.
#[derive(Clone, Default)]
pub struct Credentials {
    /// The client certificate and its key in PEM; empty for none.
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
    /// The `Authorization` header; empty for none.
    pub authorization: String,
}

impl std::fmt::Debug for Credentials {
    /// Omits the secrets.
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Credentials").finish_non_exhaustive()
    }
}

/// Reads the `user` field of an entry in `users`.
pub fn credentials(user: &Value, read_file: ReadFile<'_>) -> Result<Credentials, String> {
    let text = |value: &Value, name: &str| value[name].as_str().unwrap_or("").to_owned();
    let (inline, path) = (text(user, "token"), text(user, "tokenFile"));
    // As in client-go, the file counts if it has a token.
    let token = match (!path.is_empty()).then(|| read_file(&path)) {
        Some(Ok(bytes)) if !bytes.trim_ascii().is_empty() => {
            String::from_utf8_lossy(&bytes).trim().to_owned()
        }
        Some(Err(reason)) if inline.is_empty() => return Err(reason),
        _ => inline,
    };
    let password = format!("{}:{}", text(user, "username"), text(user, "password"));
    let authorization = if !token.is_empty() {
        format!("Bearer {token}")
    } else if password.starts_with(':') {
        String::new()
    } else {
        format!(
            "Basic {}",
            base64::Engine::encode(&base64::engine::general_purpose::STANDARD, password)
        )
    };
    Ok(Credentials {
        certificate: content(user, "client-certificate", read_file)?,
        key: content(user, "client-key", read_file)?,
        authorization,
    })
}

fn named(document: &Value, list: &str, field: &str, name: &str) -> Result<Value, String> {
    let mut entries = document[list].as_array().into_iter().flatten();
    let entry = entries.find(|entry| entry["name"] == name);
    entry
        .map(|entry| entry[field].clone())
        .ok_or_else(|| format!("{field} {name:?} does not exist"))
}

/// The decoded `NAME-data` field, or the content of the file named by `NAME`.
fn content(value: &Value, name: &str, read_file: ReadFile<'_>) -> Result<Vec<u8>, String> {
    use base64::Engine as _;
    let inline = value[&format!("{name}-data")].as_str().unwrap_or("");
    if !inline.is_empty() {
        let bytes = base64::engine::general_purpose::STANDARD.decode(inline);
        return bytes.map_err(|error| format!("{name}-data: {error}"));
    }
    match value[name].as_str().unwrap_or("") {
        "" => Ok(Vec::new()),
        path => read_file(path),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn the_context_decides() {
        let document = json!({
            "clusters": [
                {"name": "a", "cluster": {"server": "https://a"}},
                {"name": "b", "cluster": {"server": "https://b", "certificate-authority": "ca"}},
            ],
            "users": [{"name": "u", "user": {"client-certificate-data": "eA==", "token": "t"}}],
            "contexts": [{"name": "c", "context": {"cluster": "b", "user": "u"}}],
            "current-context": "c",
        });
        let files = |path: &str| Ok(format!("content of {path}").into_bytes());
        let endpoint = read(&document, &files).expect("good");
        assert_eq!(endpoint.url, "https://b");
        assert_eq!(endpoint.authorities, Some(b"content of ca".to_vec()));
        assert_eq!(endpoint.certificate, b"x");
        assert_eq!(endpoint.authorization, "Bearer t");
        let mut other = document.clone();
        other["current-context"] = json!("d");
        assert!(read(&other, &files).expect_err("no such context").contains("\"d\""));
        assert!(read(&json!({}), &files).is_err());
        let basic = json!({
            "clusters": [{"cluster": {"server": "https://a"}}],
            "users": [{"user": {"username": "u", "password": "p"}}],
        });
        assert_eq!(read(&basic, &files).expect("good").authorization, "Basic dTpw");
    }
}
