//! Encryption at rest, with static keys and with a KMS v2 plugin.

use std::path::{Path, PathBuf};

use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::http;
use mainstay_tests::kms::Vault;
use mainstay_tests::process::{Directory, Mainstay, binary, refusal};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

const SECRETS: &str = "/api/v1/namespaces/default/secrets";

const ONE: (&str, &str) = ("one", "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=");
const TWO: (&str, &str) = ("two", "ICECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=");

fn configuration(providers: &Value) -> String {
    json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": providers}],
    })
    .to_string()
}

/// A configuration with static keys. The first one is used for writing.
fn with_keys(keys: &[(&str, &str)]) -> String {
    let keys: Vec<Value> =
        keys.iter().map(|(name, secret)| json!({"name": name, "secret": secret})).collect();
    configuration(&json!([{"secretbox": {"keys": keys}}, {"identity": {}}]))
}

fn with_service(socket: &Path) -> String {
    let endpoint = format!("unix://{}", socket.display());
    let service = json!({"apiVersion": "v2", "name": "vault", "endpoint": endpoint});
    configuration(&json!([{"kms": service}]))
}

/// A server and its files.
struct Fixture {
    server: Option<Mainstay>,
    directory: Directory,
    config: PathBuf,
    flags: Vec<String>,
}

impl Fixture {
    fn new(config: &str, flags: &[&str]) -> Fixture {
        let directory = Directory::new();
        let path = directory.path().join("encryption.json");
        std::fs::write(&path, config).expect("a file");
        let mut all = vec!["--cores=2".to_owned()];
        all.push(format!("--encryption-provider-config={}", path.display()));
        all.extend(flags.iter().map(|flag| (*flag).to_owned()));
        Fixture { server: None, directory, config: path, flags: all }
    }

    fn start(&mut self) -> Connection {
        let flags: Vec<&str> = self.flags.iter().map(String::as_str).collect();
        self.server = Some(Mainstay::serve(&self.directory.path().join("data"), &flags));
        self.connect()
    }

    fn server(&self) -> &Mainstay {
        self.server.as_ref().expect("it was started")
    }

    fn connect(&self) -> Connection {
        ApiServer::of(self.server(), &self.directory.path().join("data")).connect()
    }

    fn stop(&mut self) {
        assert!(self.server.take().expect("it was started").stop().success());
    }

    /// The raw stored value of a Secret.
    fn stored(&self, name: &str) -> Vec<u8> {
        use ::base64::Engine as _;
        let key = base64(&format!("/registry/secrets/default/{name}"));
        let request = json!({"key": key}).to_string();
        let response = http::post(&self.server().etcd, "/v3/kv/range", &request).body;
        let response: Value = serde_json::from_str(&response).expect("JSON");
        let value = response["kvs"][0]["value"].as_str().expect("it is there");
        ::base64::engine::general_purpose::STANDARD.decode(value).expect("base64")
    }

    #[track_caller]
    fn is_stored_by(&self, name: &str, prefix: &str) {
        let stored = self.stored(name);
        let actual = String::from_utf8_lossy(&stored[..prefix.len().min(stored.len())]);
        assert_eq!(actual, prefix, "secret {name}");
    }
}

fn create(administrator: &mut Connection, name: &str) {
    let secret = json!({"metadata": {"name": name}, "data": {"password": "aHVudGVyMg=="}});
    administrator.create(SECRETS, &secret);
}

#[track_caller]
fn is_readable(administrator: &mut Connection, name: &str) -> Value {
    let response = administrator.get(&format!("{SECRETS}/{name}"));
    assert_eq!(response.status, 200, "{}", response.text());
    let secret = response.json();
    assert_eq!(secret["data"]["password"], "aHVudGVyMg==");
    secret
}

/// Writes a Secret back unchanged, which re-encrypts it.
#[track_caller]
fn rewrite(administrator: &mut Connection, name: &str) {
    let secret = is_readable(administrator, name);
    let response = administrator.put(&format!("{SECRETS}/{name}"), &secret);
    assert_eq!(response.status, 200, "{}", response.text());
}

#[test]
fn encrypted_secrets_are_not_served_without_their_configuration() {
    let mut fixture = Fixture::new(&with_keys(&[ONE]), &[]);
    create(&mut fixture.start(), "first");
    let assert_refused = |flags: &[&str], data_dir: &str, directory: &Directory| {
        let mut server = std::process::Command::new(binary());
        server.args(flags).args(["--secure-port=0", "--cores=2", "--data-dir", data_dir]);
        server.current_dir(directory.path());
        let error = refusal(server);
        assert!(
            error.contains("stored secrets are encrypted by the provider secretbox"),
            "{error}"
        );
    };
    let etcd = format!("--etcd-servers=http://{}", fixture.server().etcd);
    assert_refused(&["apiserver", &etcd], "keys", &fixture.directory);
    fixture.stop();
    assert_refused(
        &["serve", "--listen-client-urls=http://127.0.0.1:0"],
        "data",
        &fixture.directory,
    );
    is_readable(&mut fixture.start(), "first");
}

#[test]
fn secrets_are_encrypted_and_keys_rotate() {
    let mut fixture = Fixture::new(&with_keys(&[ONE]), &[]);
    let mut administrator = fixture.start();
    create(&mut administrator, "s");
    fixture.is_stored_by("s", "k8s:enc:secretbox:v1:one:");
    fixture.stop();

    std::fs::write(&fixture.config, with_keys(&[TWO, ONE])).expect("a file");
    let mut administrator = fixture.start();
    fixture.is_stored_by("s", "k8s:enc:secretbox:v1:one:");
    rewrite(&mut administrator, "s");
    fixture.is_stored_by("s", "k8s:enc:secretbox:v1:two:");
}

/// Rotates a key without a restart, following the steps in the Kubernetes documentation.
#[test]
fn keys_rotate_while_the_server_runs() {
    let mut fixture =
        Fixture::new(&with_keys(&[ONE]), &["--encryption-provider-config-automatic-reload=true"]);
    let mut administrator = fixture.start();
    assert_eq!(administrator.get("/healthz/kms-providers").text(), "ok");
    create(&mut administrator, "old");
    let steps = [vec![ONE, TWO], vec![TWO, ONE], vec![TWO]];
    let mut taken = 0;
    let mut change = |fixture: &Fixture, text: &str| {
        std::fs::write(&fixture.config, text).expect("a file");
        taken += 1;
        let is_taken = || {
            fixture.server().stderr().matches("encryption configuration reloaded").count() == taken
        };
        wait_for("the file is taken", is_taken);
    };
    change(&fixture, &with_keys(&steps[0]));
    create(&mut administrator, "between");
    fixture.is_stored_by("between", "k8s:enc:secretbox:v1:one:");
    change(&fixture, &with_keys(&steps[1]));
    create(&mut administrator, "new");
    fixture.is_stored_by("new", "k8s:enc:secretbox:v1:two:");
    fixture.is_stored_by("old", "k8s:enc:secretbox:v1:one:");
    for name in ["old", "between", "new"] {
        rewrite(&mut administrator, name);
        fixture.is_stored_by(name, "k8s:enc:secretbox:v1:two:");
    }
    change(&fixture, &with_keys(&steps[2]));
    for name in ["old", "between", "new"] {
        is_readable(&mut administrator, name);
    }

    // An invalid configuration is ignored.
    std::fs::write(&fixture.config, "{").expect("a file");
    wait_for("it is told", || {
        fixture.server().stderr().contains("keeping the previous configuration")
    });
    // So is one that would store new Secrets in the clear.
    let uncovering = with_keys(&steps[2]).replace(r#""secrets""#, r#""configmaps""#);
    std::fs::write(&fixture.config, uncovering).expect("a file");
    wait_for("it is told", || fixture.server().stderr().contains("stored secrets are encrypted"));
    create(&mut administrator, "last");
    fixture.is_stored_by("last", "k8s:enc:secretbox:v1:two:");
}

#[test]
fn kms_v2_plugin() {
    let directory = Directory::new();
    let socket = directory.path().join("kms.sock");
    let vault = Vault::new("key-1");
    let service = vault.serve(&socket);
    let mut fixture = Fixture::new(&with_service(&socket), &[]);
    let mut administrator = fixture.start();
    wait_for("the service is known", || administrator.get("/readyz/kms-provider-0").status == 200);
    for number in 0..5 {
        create(&mut administrator, &format!("s{number}"));
    }
    fixture.is_stored_by("s0", "k8s:enc:kms:v2:vault:");
    assert!(!String::from_utf8_lossy(&fixture.stored("s0")).contains("hunter2"));
    // One seed is used for all values.
    let requested = vault.state().clone();
    assert_eq!((requested.encrypted, requested.decrypted), (1, 0));

    // After a restart, the seed is decrypted once per core.
    fixture.stop();
    let mut administrator = fixture.start();
    for number in 0..5 {
        is_readable(&mut administrator, &format!("s{number}"));
    }
    let decrypted = vault.state().decrypted;
    assert!((1..=2).contains(&decrypted), "{decrypted} times, by two cores at most");

    // Reads do not wait for the first probe, which has another error if it is cut off halfway.
    wait_for("it is probed", || administrator.get("/readyz/kms-provider-0").status == 200);

    // With the plugin down, cached keys keep working and readiness fails.
    drop(service);
    wait_for("it is missed", || administrator.get("/readyz/kms-provider-0").status == 500);
    let reported = administrator.get("/readyz/kms-provider-0").text();
    let expected = "failed to perform status section of the healthz check for KMS Provider vault";
    assert!(reported.contains(expected) && reported.contains("kms.sock"), "{reported}");
    assert!(administrator.get("/readyz").text().contains("[-]kms-provider-0 failed"));
    let reported = administrator.get("/healthz/kms-providers").text();
    assert!(reported.starts_with("internal server error: kms-provider-0: "), "{reported}");
    for name in ["kms-providers", "kms-provider-0"] {
        assert_eq!(administrator.get(&format!("/healthz?exclude={name}")).text(), "ok");
    }
    assert_eq!(administrator.get("/livez").status, 200);
    is_readable(&mut administrator, "s0");

    // The plugin returns with a new key. New values use it immediately, and old ones when
    // rewritten.
    vault.state().key_id = "key-2".to_owned();
    let service = vault.serve(&socket);
    wait_for("it is back", || administrator.get("/healthz/kms-provider-0").status == 200);
    assert_eq!(administrator.get("/healthz/kms-providers").text(), "ok");
    let is_by = |fixture: &Fixture, name: &str, key: &str| {
        let stored = fixture.stored(name);
        assert!(String::from_utf8_lossy(&stored).contains(key), "{name} by {key}");
    };
    create(&mut administrator, "t");
    is_by(&fixture, "t", "key-2");
    is_by(&fixture, "s0", "key-1");
    rewrite(&mut administrator, "s0");
    is_by(&fixture, "s0", "key-2");

    // After a start without the plugin, Secrets fail with the cause and everything else is served.
    fixture.stop();
    drop(service);
    let mut administrator = fixture.start();
    assert_eq!(administrator.get("/api/v1/namespaces/default").status, 200);
    let response = administrator.get(&format!("{SECRETS}/s1"));
    assert_eq!(response.status, 500);
    let message = response.json()["message"].as_str().unwrap_or_default().to_owned();
    assert!(
        message.contains("Key: /registry/secrets/default/s1")
            && message.contains("KMS provider vault"),
        "{message}"
    );
    assert!(message.contains("KMS provider vault"), "{message}");
    let secret = json!({"metadata": {"name": "no"}, "data": {}});
    assert_eq!(administrator.post(SECRETS, &secret).status, 500);
    vault.state().healthz = "sealed".to_owned();
    let _service = vault.serve(&socket);
    wait_for("it tells how it is", || {
        let reported = administrator.get("/readyz/kms-provider-0").text();
        reported.contains("got unexpected healthz status: sealed")
    });
    is_readable(&mut administrator, "s1");
}

#[test]
fn a_value_that_cannot_be_decrypted_fails_readiness_until_it_is_gone() {
    let mut fixture = Fixture::new(&with_keys(&[ONE]), &[]);
    create(&mut fixture.start(), "missed");
    fixture.stop();
    std::fs::write(&fixture.config, with_keys(&[TWO])).expect("a file");
    let mut administrator = fixture.start();
    assert_eq!(administrator.get(&format!("{SECRETS}/missed")).status, 500);
    assert!(administrator.get("/readyz").text().contains("[-]decryption failed"));
    assert!(administrator.get("/readyz/decryption").text().contains("secrets/default/missed"));
    administrator.create("/api/v1/namespaces", &json!({"metadata": {"name": "fresh"}}));
    wait_for("the controllers go on", || {
        administrator.get("/api/v1/namespaces/fresh/serviceaccounts/default").status == 200
    });
    let request = json!({"key": base64("/registry/secrets/default/missed")}).to_string();
    http::post(&fixture.server().etcd, "/v3/kv/deleterange", &request);
    wait_for("it is ready", || administrator.get("/readyz").status == 200);
}

#[test]
fn controllers_catch_up_with_an_object_whose_key_returns() {
    const MAPS: &str = "/api/v1/namespaces/default/configmaps";
    let mut fixture =
        Fixture::new(&with_keys(&[ONE]), &["--encryption-provider-config-automatic-reload=true"]);
    let mut administrator = fixture.start();
    let owner = administrator.create(MAPS, &json!({"metadata": {"name": "owner"}}));
    let owners = json!([{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner["metadata"]["uid"]}]);
    for path in [SECRETS, MAPS] {
        administrator
            .create(path, &json!({"metadata": {"name": "owned", "ownerReferences": owners}}));
    }
    fixture.stop();
    std::fs::write(&fixture.config, with_keys(&[TWO])).expect("a file");
    let mut administrator = fixture.start();
    assert_eq!(administrator.ask("DELETE", &format!("{MAPS}/owner"), "", None).status, 200);
    wait_for("the readable dependent is collected", || {
        administrator.get(&format!("{MAPS}/owned")).status == 404
    });
    std::fs::write(&fixture.config, with_keys(&[TWO, ONE])).expect("a file");
    wait_for("it is ready", || administrator.get("/readyz").status == 200);
    // The controllers list again after their next event.
    administrator.create(MAPS, &json!({"metadata": {"name": "next"}}));
    wait_for("the Secret is collected", || {
        administrator.get(&format!("{SECRETS}/owned")).status == 404
    });
}

#[test]
fn a_kms_plugin_may_listen_on_an_abstract_socket() {
    let directory = Directory::new();
    // The directory's path makes the name unique.
    let name = directory.path().display();
    let _service = Vault::new("key-1").serve(Path::new(&format!("\0{name}")));
    let mut fixture = Fixture::new(&with_service(Path::new(&format!("/@{name}"))), &[]);
    let mut administrator = fixture.start();
    wait_for("the service is known", || administrator.get("/readyz/kms-provider-0").status == 200);
    create(&mut administrator, "s");
    fixture.is_stored_by("s", "k8s:enc:kms:v2:vault:");
}

#[test]
fn a_hung_plugin_holds_up_only_the_requests_that_need_it() {
    let vault = Vault::new("a");
    let sockets = Directory::new();
    let socket = sockets.path().join("kms");
    let _service = vault.serve(&socket);
    let config = with_service(&socket).replace(r#""name""#, r#""timeout":"300s","name""#);
    let mut fixture = Fixture::new(&config, &["--controllers=-*"]);
    create(&mut fixture.start(), "a");
    let value = ::base64::Engine::encode(&::base64::prelude::BASE64_STANDARD, fixture.stored("a"));
    // Another server does not know the key of that value.
    fixture = Fixture::new(&config, &["--controllers=-*"]);
    let mut administrator = fixture.start();
    create(&mut administrator, "b");
    let hung = vault.state();
    let put = json!({"key": base64("/registry/secrets/default/a"), "value": value});
    assert_eq!(http::post(&fixture.server().etcd, "/v3/kv/put", &put.to_string()).status, 200);
    let readers = [(); 40].map(|()| {
        let mut reader = fixture.connect();
        reader.begin("GET", &format!("{SECRETS}/a"), "", 0).unwrap();
        reader
    });
    let large = json!({"metadata": {"name": "a"}, "data": {"a": "x".repeat(300_000)}});
    administrator.create("/api/v1/namespaces/default/configmaps", &large);
    assert_eq!(administrator.get("/openapi/v3/apis/batch/v1").status, 200);
    drop(hung);
    assert!(readers.into_iter().all(|mut reader| reader.answer().unwrap().status == 200));
}
