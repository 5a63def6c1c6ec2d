//! A release: how a build names itself, its files, and envtest on its asset folder.

#[path = "../../../tools/packaging/commit.rs"]
mod commit;

use std::path::{Path, PathBuf};
use std::process::Command;

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::free_port;
use mainstay_tests::http;
use mainstay_tests::process::{Directory, Mainstay, binary, mainstayctl};
use mainstay_tests::wait::wait_for;

use super::{ctl, drop_in, has_kubectl, run, start, text};

fn project() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

#[track_caller]
fn shell(directory: &Path, script: &str) -> String {
    let output = Command::new("sh").current_dir(directory).args(["-ec", script]).output().unwrap();
    assert!(output.status.success(), "{script}: {}{}", text(&output.stdout), text(&output.stderr));
    text(&output.stdout)
}

#[test]
fn the_version_and_the_metric_name_the_same_build() {
    let directory = Directory::new();
    let path = directory.path();
    let printed = text(&run(binary(), path, "--version").stdout);
    let commit = printed.lines().find_map(|line| line.strip_prefix("Git SHA: ")).unwrap();
    assert!(ctl(path, "--version").ends_with(&format!("\nGit SHA: {commit}\n")));
    let version = env!("CARGO_PKG_VERSION");
    let sample = format!("mainstay_build_info{{version=\"{version}\",commit=\"{commit}\"}} 1\n");
    let store = Mainstay::store(&path.join("store"), &["--cores=1"]);
    assert_eq!(http::get(&store.etcd, "/metrics").body.matches(&sample).count(), 1);
    let page = http::get(&store.etcd, "/metrics?view=status").body;
    assert!(page.contains("mainstay_build_info") && page.contains("\"commit\""));
    let _server = Mainstay::apiserver(&path.join("api"), &format!("http://{}", store.etcd), &[]);
    assert!(ApiServer::new(&path.join("api")).text("/metrics").contains(&sample));
}

#[test]
fn the_chart_and_the_changelog_name_this_version() {
    for (path, prefix) in [
        ("../tools/packaging/helm/mainstay/Chart.yaml", "version: "),
        ("../tools/packaging/helm/mainstay/Chart.yaml", "appVersion: "),
        ("../CHANGELOG.md", "## "),
    ] {
        let text = std::fs::read_to_string(path).expect(path);
        let mut versions = text.lines().filter_map(|line| line.strip_prefix(prefix));
        let released = versions.find(|one| *one != "Unreleased");
        assert_eq!(released, Some(env!("CARGO_PKG_VERSION")), "{path}");
    }
}

#[test]
fn the_commit_is_found_in_a_checkout_an_archive_and_a_crate() {
    if Command::new("git").arg("--version").output().is_err() {
        return mainstay_tests::skip("the commit of a build", "git is not on PATH");
    }
    let directory = Directory::new();
    let path = directory.path();
    shell(path, "mkdir -p tools/packaging raft archive copy; touch raft/lib.rs");
    std::fs::copy(project().join(".gitattributes"), path.join(".gitattributes")).unwrap();
    std::fs::write(path.join("tools/packaging/commit.txt"), "$Format:%H$\n").unwrap();
    let full = shell(
        path,
        "git init -q; git add .
         git -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false commit -qm test
         git archive HEAD | tar -xC archive; cp -r tools copy; git rev-parse HEAD",
    );
    let hash = Some(full[..12].to_owned());
    let full = full.trim();
    assert_eq!(commit::find(path).commit, hash);
    assert!(commit::find(path).depends_on.contains(&path.join(".git/HEAD")));
    assert_eq!(commit::find(&path.join("archive")).commit, hash);
    assert_eq!(
        commit::find(&path.join("copy")).commit,
        None,
        "the checkout around it is another's"
    );
    let info = format!("{{\"git\": {{\"sha1\": \"{full}\"}}}}");
    std::fs::write(path.join("copy/.cargo_vcs_info.json"), info).unwrap();
    assert_eq!(commit::find(&path.join("copy")).commit, hash);
    std::fs::write(path.join("raft/lib.rs"), "//").unwrap();
    assert_eq!(commit::find(path).commit, hash.map(|hash| hash + "-modified"));
}

#[test]
fn one_command_makes_a_release_with_checksums() {
    let programs = mainstayctl().parent().unwrap();
    // `cargo test --workspace` builds it.
    if !programs.join("examples/manuals").exists() {
        return mainstay_tests::skip("a release", "the example `manuals` is not built");
    }
    for program in ["dpkg-deb", "python3"] {
        if Command::new(program).arg("--version").output().is_err() {
            return mainstay_tests::skip("a release", format!("{program} is not on PATH"));
        }
    }
    let directory = Directory::new();
    let path = directory.path();
    let line = format!("--programs {} --output .", programs.display());
    let built = run(&project().join("tools/packaging/build.py"), path, &line);
    assert!(built.status.success(), "{}", text(&built.stderr));
    let checked = shell(path, "LC_ALL=C sha256sum --check SHA256SUMS");
    for name in [
        ".tar.gz",
        ".deb",
        ".oci.tar",
        ".kubeadm.tar",
        ".tgz",
        ".envtest/etcd",
        ".envtest/kube-apiserver",
    ] {
        assert!(checked.contains(&format!("{name}: OK\n")), "{name}: {checked}");
    }
    let unpacked = shell(path, "mkdir a; tar -xzf *.tar.gz -C a; a/*/mainstay --version");
    assert_eq!(unpacked, text(&run(binary(), path, "--version").stdout));
    let assets = shell(path, "mv *.envtest b; b/etcd --version; b/kube-apiserver --version");
    assert!(
        assets.starts_with("etcd Version: 3.") && assets.contains("Kubernetes v1."),
        "{assets}"
    );
}

/// With the controllers that the tutorial names.
#[test]
fn envtest_can_have_namespace_deletion_and_garbage_collection() {
    if !has_kubectl("envtest with controllers") {
        return;
    }
    let page = std::fs::read_to_string(project().join("docs/tutorials/envtest.md")).unwrap();
    let (_, rest) = page.split_once("Set(\"controllers\", \"").unwrap();
    let controllers = rest.split('"').next().unwrap();
    let directory = Directory::new();
    let path = directory.path();
    let port = free_port();
    drop_in::prepare(path);
    let store = Mainstay::store(&path.join("etcd"), &["--cores=1"]);
    let flags = format!(
        "--authorization-mode=RBAC --bind-address=127.0.0.1 --cert-dir=certs --client-ca-file=ca.crt \
         --disable-admission-plugins=ServiceAccount --secure-port={port} --etcd-servers=http://{} \
         --controllers={controllers} {}",
        store.etcd,
        drop_in::ACCOUNTS
    );
    let _server = start(&path.join("bin/kube-apiserver"), path, &flags);
    let kubectl = drop_in::admin(path, port, "certs/apiserver.crt");
    kubectl.ok(&["create", "namespace", "n"]);
    kubectl.ok(&["-n", "n", "create", "configmap", "content"]);
    let uid = &kubectl.json(&["create", "configmap", "owner"])["metadata"]["uid"];
    let owned = serde_json::json!({"apiVersion": "v1", "kind": "Secret", "metadata": {
        "name": "owned",
        "ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid}],
    }});
    kubectl.ok_with(&["create", "-f", "-"], &owned.to_string());
    kubectl.ok(&["delete", "--wait=false", "namespace/n", "configmap/owner"]);
    wait_for("both deletions", || {
        kubectl.ok(&["get", "--ignore-not-found", "namespace/n", "secret/owned"]).is_empty()
    });
}
