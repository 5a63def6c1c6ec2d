//! Settings that would make an administrator of a client whom nobody has named.

use std::process::Command;

use mainstay_tests::kube::{Caller, TestServer};
use mainstay_tests::process::{Directory, binary, refusal};
use mainstay_tests::tls::Authority;
use mainstay_tests::wait::wait_for;

const SECRETS: &str = "/api/v1/secrets";

/// Writes a file, and returns the flag that names it.
fn file_flag(directory: &Directory, flag: &str, content: &str) -> String {
    let path = directory.path().join(flag);
    std::fs::write(&path, content).unwrap();
    format!("--{flag}={}", path.display())
}

fn authorizers(directory: &Directory, kind: &str) -> String {
    let content = format!(
        "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthorizationConfiguration\n\
         authorizers: [{{type: {kind}, name: {}}}]\n",
        kind.to_lowercase()
    );
    file_flag(directory, "authorization-config", &content)
}

fn refused(directory: &Directory, flags: &[&str]) -> String {
    let mut command = Command::new(binary());
    command.args(["serve", "--secure-port=0", "--listen-client-urls=http://127.0.0.1:0"]);
    command.arg("--data-dir").arg(directory.path().join("data")).args(flags);
    refusal(command)
}

#[test]
fn always_allow_admits_no_anonymous_client() {
    let directory = Directory::new();
    let in_file = authorizers(&directory, "AlwaysAllow");
    for flag in
        ["--authorization-mode=AlwaysAllow", "--authorization-mode=RBAC,AlwaysAllow", &in_file]
    {
        let api = TestServer::open(&[flag]);
        assert_eq!(api.get(&Caller::nobody(), SECRETS).code, 401, "{flag}");
        assert_eq!(api.get(&api.user("alice", &[]), SECRETS).code, 200, "{flag}");
        assert!(refused(&directory, &[flag, "--anonymous-auth"]).contains("AlwaysAllow"));
    }

    let anonymous = |rest: &str| {
        let content = format!(
            "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\n\
             anonymous: {{enabled: true{rest}}}\n"
        );
        file_flag(&directory, "authentication-config", &content)
    };
    assert!(refused(&directory, &[&in_file, &anonymous("")]).contains("AlwaysAllow"));
    let api = TestServer::open(&[&in_file, &anonymous(", conditions: [{path: /livez}]")]);
    let codes = ["/livez", SECRETS].map(|path| api.get(&Caller::nobody(), path).code);
    assert_eq!(codes, [200, 401]);
}

#[test]
fn an_abac_wildcard_admits_no_anonymous_client() {
    let directory = Directory::new();
    let versioned = |subject: &str| {
        format!(
            r#"{{"apiVersion":"abac.authorization.kubernetes.io/v1beta1","kind":"Policy","spec":{{{subject},"namespace":"*","resource":"*","apiGroup":"*"}}}}"#
        )
    };
    for (policy, expected) in [
        (versioned(r#""user":"*""#), [403, 200]),
        (versioned(r#""group":"*""#), [403, 200]),
        (versioned(r#""user":"*","group":"others""#), [403, 403]),
        (versioned(r#""group":"system:unauthenticated""#), [200, 403]),
        (r#"{"user":"*"}"#.to_owned(), [403, 200]),
        ("{}".to_owned(), [403, 200]),
    ] {
        let file = file_flag(&directory, "authorization-policy-file", &policy);
        let api = TestServer::open(&["--authorization-mode=ABAC", &file]);
        let callers = [Caller::nobody(), api.user("alice", &[])];
        assert_eq!(callers.map(|caller| api.get(&caller, SECRETS).code), expected, "{policy}");
    }
}

#[test]
fn a_reload_does_not_add_always_allow() {
    let directory = Directory::new();
    let api = TestServer::open(&[&authorizers(&directory, "RBAC")]);
    authorizers(&directory, "AlwaysAllow");
    wait_for("the reload is refused", || {
        assert_eq!(api.get(&Caller::nobody(), SECRETS).code, 403);
        api.server.stderr().contains("AlwaysAllow can be added only by a restart")
    });
}

#[test]
fn a_user_is_no_front_proxy() {
    const HEADERS: [&str; 2] = [
        "--requestheader-username-headers=X-Remote-User",
        "--requestheader-group-headers=X-Remote-Group",
    ];
    let directory = Directory::new();
    let users = Authority::new("users");
    let of_clients = file_flag(&directory, "client-ca-file", &users.pem);
    let of_proxy = |pem: &str| file_flag(&directory, "requestheader-client-ca-file", pem);
    let error = refused(&directory, &[&of_clients, &of_proxy(&users.pem), HEADERS[0]]);
    assert!(error.contains("--requestheader-allowed-names"), "{error}");

    // The file comes to share a CA while the server runs.
    let first = Authority::new("first");
    let second = Authority::new("second");
    let api = TestServer::open(&[&of_proxy(&first.pem), HEADERS[0], HEADERS[1]]);
    let as_master = |caller: Caller| {
        let caller =
            caller.saying("X-Remote-User", "boss").saying("X-Remote-Group", "system:masters");
        api.try_request(&caller, "GET", SECRETS, "").map(|response| response.code).ok()
    };
    of_proxy(&format!("{}{}", second.pem, api.authority.pem));
    let proxy = Caller::with(second.sign_user("proxy", &[], 2090));
    wait_for("the file is reloaded", || as_master(proxy.clone()) == Some(200));
    assert_eq!(as_master(api.user("alice", &[])), Some(403));
}
