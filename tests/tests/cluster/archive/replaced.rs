//! `history` and `undelete` for a Secret that a KMS plugin encrypts, and whose name another has taken.

use std::process::Command;

use mainstay_tests::kms::Vault;
use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::migration::{look_at, refused, text, tool};
use mainstay_tests::process::{Mainstay, mainstayctl};
use serde_json::json;

use super::{Site, wait_until_archived};

/// `original` in base64.
const ORIGINAL: &str = "b3JpZ2luYWw=";

#[test]
fn the_deleted_secret_comes_back_and_not_its_successor() {
    if !kubectl::is_present() {
        return kubectl::skipped("a replaced Secret");
    }
    let site = Site::new();
    let vault = Vault::new("one");
    let [socket, file] = ["kms.sock", "encryption"].map(|name| site.directory.path().join(name));
    let provider = json!({"kms": {"apiVersion": "v2", "name": "vault", "endpoint": format!("unix://{}", text(&socket))}});
    let configuration = json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": [provider]}],
    });
    std::fs::write(&file, configuration.to_string()).unwrap();
    let plugin = vault.serve(&socket);
    let key = format!("--encryption-provider-config={}", text(&file));
    let server = site.start_with(Mainstay::serve, &[&key]);
    let kubectl = Kubectl::new(&site.data);
    let run = |line: &str| kubectl.ok(&Vec::from_iter(line.split(' ')));
    for line in [
        "create namespace shop",
        "create -nshop secret generic database --from-literal=password=original",
        "create -nshop secret generic other --from-literal=password=other",
        "delete namespace shop",
        "create namespace shop",
        "create -nshop secret generic database --from-literal=password=generated",
    ] {
        run(line);
    }
    wait_until_archived(&server.etcd, look_at(&server.etcd).revision);

    let history = [
        "history",
        "--backup-dir",
        text(&site.backups),
        "--object=secret/database",
        "-nshop",
        "-oyaml",
        &key,
    ];
    let printed = tool(&history);
    assert!(printed.contains(ORIGINAL) && printed.contains("had or have this name"), "{printed}");

    let undelete = || {
        let mut command = Command::new(mainstayctl());
        command.args(["undelete", "shop", "--backup-dir", text(&site.backups), &key]);
        let output =
            command.env("KUBECONFIG", site.data.join("admin.kubeconfig")).output().unwrap();
        let warnings = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.success(), !warnings.contains("warning: "), "{warnings}");
        warnings
    };
    let calls = vault.state().decrypted;
    let warnings = undelete();
    assert_eq!(vault.state().decrypted, calls + 1, "both Secrets have one key");
    assert_eq!(warnings.matches("is another object").count(), 1, "{warnings}");
    assert!(warnings.contains("secret/database is another object"), "{warnings}");
    run("delete -nshop secret database");
    assert!(!undelete().contains("another object"));
    assert_eq!(run("get -nshop secret database -ojsonpath={.data.password}"), ORIGINAL);

    drop(plugin);
    assert!(refused(&history).contains("the KMS plugin \"vault\""));
}
