//! A Kubernetes API server with users of its own, for tests of authentication and authorization.

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::{Value, json};

use crate::api::ApiServer;
use crate::process::{Directory, Mainstay};
use crate::tls::{Authority, Identity};
use crate::wait::wait_for;

/// The expiry year of valid certificates.
pub const GOOD_YEAR: i32 = 2090;

/// A server with a certificate authority of the test's own.
pub struct TestServer {
    pub server: Mainstay,
    pub directory: Directory,
    /// The CA of the test's users.
    pub authority: Authority,
    api: ApiServer,
    admin: Caller,
}

/// A client identity with its extra headers.
#[derive(Debug, Clone, Default)]
pub struct Caller {
    identity: Option<Identity>,
    /// Header lines, each ending in CRLF.
    lines: String,
}

impl Caller {
    pub fn nobody() -> Caller {
        Caller::default()
    }

    pub fn with(identity: Identity) -> Caller {
        Caller { identity: Some(identity), lines: String::new() }
    }

    pub fn bearer(token: &str) -> Caller {
        Caller::nobody().saying("Authorization", &format!("Bearer {token}"))
    }

    /// The same caller with one more header.
    pub fn saying(mut self, name: &str, value: &str) -> Caller {
        self.lines += &format!("{name}: {value}\r\n");
        self
    }
}

/// A response.
#[derive(Debug, Clone)]
pub struct Response {
    pub code: u16,
    pub text: String,
}

impl Response {
    /// The body as JSON; null if it is none.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_default()
    }
}

impl TestServer {
    pub fn open(flags: &[&str]) -> TestServer {
        let directory = Directory::new();
        let authority = Authority::new("clients");
        let file = directory.path().join("clients.crt");
        std::fs::write(&file, &authority.pem).expect("a file");
        let clients = format!("--client-ca-file={}", file.display());
        let mut all = vec!["--cores=2", clients.as_str()];
        all.extend(flags);
        let data = directory.path().join("data");
        let server = Mainstay::serve(&data, &all);
        let api = ApiServer::of(&server, &data);
        let admin = Caller::with(api.administrator.clone());
        TestServer { server, directory, authority, api, admin }
    }

    /// A file of the server's data directory.
    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.directory.path().join("data").join(name)).expect(name)
    }

    pub fn user(&self, name: &str, groups: &[&str]) -> Caller {
        Caller::with(self.authority.sign_user(name, groups, GOOD_YEAR))
    }

    /// Sends a request whose body is JSON unless the caller sets a content type. An error means
    /// that the connection was refused or cut.
    pub fn try_request(
        &self,
        who: &Caller,
        method: &str,
        path: &str,
        body: &str,
    ) -> io::Result<Response> {
        let kind = if who.lines.to_lowercase().contains("content-type:") {
            ""
        } else {
            "content-type: application/json\r\n"
        };
        let lines = format!("{kind}{}", who.lines);
        let response = self.api.exchange(who.identity.as_ref(), method, path, &lines, body)?;
        Ok(Response { code: response.status, text: response.text() })
    }

    #[track_caller]
    pub fn ask(&self, who: &Caller, method: &str, path: &str, body: &str) -> Response {
        self.try_request(who, method, path, body).expect("a response")
    }

    #[track_caller]
    pub fn get(&self, who: &Caller, path: &str) -> Response {
        self.ask(who, "GET", path, "")
    }

    /// Creates an object as the administrator and returns it.
    #[track_caller]
    pub fn create(&self, path: &str, object: Value) -> Value {
        let response = self.ask(&self.admin, "POST", path, &object.to_string());
        assert_eq!(response.code, 201, "{}", response.text);
        response.json()
    }

    /// Deletes something as the administrator.
    #[track_caller]
    pub fn delete(&self, path: &str) {
        let response = self.ask(&self.admin, "DELETE", path, "");
        assert_eq!(response.code, 200, "{}", response.text);
    }

    pub fn address(&self) -> &str {
        &self.api.address
    }

    pub fn admin(&self) -> &Caller {
        &self.admin
    }

    /// Grants `rules` to a user in a namespace, or cluster-wide if that is empty. Returns when the
    /// authorizer has seen the grant.
    #[track_caller]
    pub fn allow(&self, user: &str, namespace: &str, mut rules: Value) {
        // A right that only this role has, to a resource that does not exist.
        static GRANTS: AtomicUsize = AtomicUsize::new(0);
        let marker = format!("grant{}", GRANTS.fetch_add(1, Ordering::Relaxed));
        let rule = json!({"verbs": ["get"], "apiGroups": ["test"], "resources": [marker]});
        rules.as_array_mut().expect("a list of rules").push(rule);
        let group = "/apis/rbac.authorization.k8s.io/v1";
        let (base, prefix) = match namespace {
            "" => (group.to_owned(), "Cluster"),
            namespace => (format!("{group}/namespaces/{namespace}"), ""),
        };
        let (roles, bindings) = match namespace {
            "" => ("clusterroles", "clusterrolebindings"),
            _ => ("roles", "rolebindings"),
        };
        let metadata = json!({"generateName": "test-"});
        let role =
            self.create(&format!("{base}/{roles}"), json!({"metadata": metadata, "rules": rules}));
        let reference = json!({
            "apiGroup": "rbac.authorization.k8s.io", "kind": format!("{prefix}Role"),
            "name": role["metadata"]["name"],
        });
        let subject = json!({
            "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user,
        });
        self.create(
            &format!("{base}/{bindings}"),
            json!({"metadata": metadata, "roleRef": reference, "subjects": [subject]}),
        );
        let attributes =
            json!({"namespace": namespace, "verb": "get", "group": "test", "resource": marker});
        let review = json!({"spec": {"user": user, "resourceAttributes": attributes}});
        let reviews = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
        wait_for(&format!("the role of {user} has effect"), || {
            self.create(reviews, review.clone())["status"]["allowed"] == true
        });
    }
}
