//! Runs the scripts in `tests/deployment`. They need root, containerd and Kubernetes' programs, and
//! take minutes, so they run only if `MAINSTAY_TEST_PACKAGES` is set.

use std::path::Path;
use std::process::Command;
use std::sync::Mutex;

use mainstay_tests::process::{mainstay_bench, mainstayctl};

fn script(name: &str) {
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    if std::env::var_os("MAINSTAY_TEST_PACKAGES").is_none() {
        return mainstay_tests::skip(
            &format!("deployment/{name}"),
            "MAINSTAY_TEST_PACKAGES is not set",
        );
    }
    let _turn = ONE_AT_A_TIME.lock();
    let (_server, _bench) = (mainstay_tests::process::binary(), mainstay_bench());
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("deployment").join(name);
    let kubernetes = std::env::var_os("MAINSTAY_TEST_KUBE_BIN").map(Into::into);
    let path = std::env::var_os("PATH").unwrap();
    let path = std::env::join_paths(kubernetes.into_iter().chain(std::env::split_paths(&path)));
    let mut command = Command::new(script);
    command.arg(mainstayctl().parent().unwrap()).env("PATH", path.unwrap());
    assert!(command.status().unwrap().success());
}

#[test]
fn the_debian_package_installs_and_serves() {
    // `cargo test --workspace` has built the example `manuals`, which the package needs.
    script("deb.sh");
}

#[test]
fn the_image_serves_without_io_uring() {
    script("image.sh");
}

#[test]
fn the_guide_leads_to_a_running_pod() {
    script("guide.sh");
}

#[test]
fn the_guide_builds_three_members() {
    script("members.sh");
}

#[test]
fn the_guide_moves_a_cluster_in_and_out() {
    script("moving.sh");
}

#[test]
fn kubeadm_builds_a_control_plane_from_the_image() {
    script("kubeadm.sh");
}
