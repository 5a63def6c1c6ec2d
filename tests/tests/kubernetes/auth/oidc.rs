//! OpenID Connect issuers of an `AuthenticationConfiguration`: expiry, reloads and metrics.

use std::sync::{Arc, Mutex};
use std::time::{SystemTime, UNIX_EPOCH};

use mainstay_credentials::signer::Signer;
use mainstay_credentials::{discovery, jwt};
use mainstay_tests::kube::{Caller, TestServer};
use mainstay_tests::process::Directory;
use mainstay_tests::tls::Authority;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook};
use serde_json::{Value, json};

use crate::support::samples;

const RELOADS: &str = "apiserver_authentication_config_controller_automatic_reloads_total";
const KEY_SETS: &str = "apiserver_authentication_jwt_authenticator_jwks_fetch_last_key_set_info";

struct Issuer {
    url: String,
    signer: Signer,
    service: Webhook,
    /// The URL that its discovery document states; none while it is down.
    stated: Arc<Mutex<Option<String>>>,
}

impl Issuer {
    fn start() -> Issuer {
        let key = Authority::new("any").sign("any", &[], 1).key;
        let signer = Signer::from_pem(key.as_bytes()).unwrap();
        let keys = discovery::key_set(&[signer.public_key().clone()]).to_string();
        let stated = Arc::new(Mutex::new(None::<String>));
        let served = stated.clone();
        let service = Webhook::start(&["localhost"], move |path, _| {
            match (served.lock().unwrap().clone(), path) {
                (None, _) => Act::Say(503, String::new(), String::new()),
                (_, "/keys") => Act::Answer(keys.parse().unwrap()),
                (Some(url), _) => {
                    Act::Answer(json!({"issuer": url, "jwks_uri": format!("{url}/keys")}))
                }
            }
        });
        let url = format!("https://localhost:{}", service.port);
        let issuer = Issuer { url, signer, service, stated };
        issuer.set_up(true);
        issuer
    }

    fn set_up(&self, is_up: bool) {
        *self.stated.lock().unwrap() = is_up.then(|| self.url.clone());
    }

    fn configuration(&self) -> String {
        let issuer = json!({
            "url": self.url, "audiences": ["app"], "certificateAuthority": self.service.authority,
        });
        let mappings = json!({"username": {"claim": "sub", "prefix": ""}});
        let configuration: Value = json!({
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthenticationConfiguration",
            "jwt": [{"issuer": issuer, "claimMappings": mappings}],
        });
        configuration.to_string()
    }

    fn caller(&self, lifetime_seconds: u64) -> Caller {
        let end =
            SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() + lifetime_seconds;
        let claims = json!({"iss": self.url, "aud": "app", "exp": end, "sub": "alice"});
        Caller::bearer(&jwt::sign(&self.signer, &claims.into()).unwrap())
    }
}

fn serve(issuer: &Issuer, directory: &Directory) -> TestServer {
    let file = directory.path().join("authentication");
    std::fs::write(&file, issuer.configuration()).unwrap();
    TestServer::open(&[&format!("--authentication-config={}", file.display())])
}

#[test]
fn a_token_is_refused_in_the_second_of_its_expiry() {
    let issuer = Issuer::start();
    let directory = Directory::new();
    let server = serve(&issuer, &directory);
    assert_eq!(server.get(&issuer.caller(600), "/apis").code, 200);
    for _ in 0..3 {
        assert_eq!(server.get(&issuer.caller(0), "/apis").code, 401);
    }
    let latency = "apiserver_authentication_jwt_authenticator_latency_seconds_count";
    assert_eq!(samples(&server, latency, "result=\"success\""), [1.0]);
    assert_eq!(samples(&server, latency, "result=\"failure\""), [3.0]);
}

#[test]
fn a_new_issuer_replaces_the_old_one_only_once_it_responds() {
    let old = Issuer::start();
    let new = Issuer::start();
    let directory = Directory::new();
    let server = serve(&old, &directory);
    assert_eq!(server.get(&old.caller(600), "/apis").code, 200);
    assert_eq!(samples(&server, KEY_SETS, ""), [1.0]);

    new.set_up(false);
    let draft = directory.path().join("draft");
    std::fs::write(&draft, new.configuration()).unwrap();
    std::fs::rename(draft, directory.path().join("authentication")).unwrap();
    wait_for("the reload fails", || samples(&server, RELOADS, "failure") == [1.0]);
    assert_eq!(server.get(&old.caller(900), "/apis").code, 200);

    new.set_up(true);
    wait_for("the reload succeeds", || samples(&server, RELOADS, "success") == [1.0]);
    wait_for("the old issuer's series are gone", || samples(&server, KEY_SETS, "").is_empty());
    wait_for("the new issuer counts", || server.get(&new.caller(600), "/apis").code == 200);
    wait_for("the old issuer does not", || server.get(&old.caller(1200), "/apis").code == 401);
    assert_eq!(samples(&server, RELOADS, "failure"), [1.0]);
}
