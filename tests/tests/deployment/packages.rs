//! Runs the scripts in `tests/deployment`. They need root, and work in namespaces of their own.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;

use mainstay_tests::process::{binary, mainstay_bench, mainstayctl};

const SYSTEMD: &str = "dpkg-deb kubectl setpriv strip systemd-analyze";
const NODE: &str =
    "busybox containerd etcd iptables kube-apiserver kube-proxy kubeadm kubectl kubelet strip";

/// The scripts mostly wait, so two run at a time: one that builds a package and one of the guide.
static PACKAGES: Mutex<()> = Mutex::new(());
static GUIDE: Mutex<()> = Mutex::new(());

fn script(name: &str, turn: &Mutex<()>, programs: &str) {
    script_with(name, &[], turn, programs);
}

fn script_with(name: &str, arguments: &[&str], turn: &Mutex<()>, programs: &str) {
    let what = format!("deployment/{name}");
    let kubernetes = std::env::var_os("MAINSTAY_TEST_KUBE_BIN").map(PathBuf::from);
    let own = std::env::var_os("PATH").unwrap();
    let path: Vec<PathBuf> = kubernetes.into_iter().chain(std::env::split_paths(&own)).collect();
    let is_missing = |program: &&str| !path.iter().any(|one| one.join(program).is_file());
    if let Some(program) = programs.split(' ').find(is_missing) {
        return mainstay_tests::skip(&what, format_args!("{program} is not on PATH"));
    }
    let probe = Command::new("unshare").args(["--mount", "--net", "true"]).output();
    if !probe.is_ok_and(|probe| probe.status.success()) {
        return mainstay_tests::skip(&what, "namespaces need root");
    }
    let _server = binary();
    let _bench = mainstay_bench();
    let _turn = turn.lock();
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join(&what);
    let mut command = Command::new(script);
    command.arg(mainstayctl().parent().unwrap()).env("PATH", std::env::join_paths(path).unwrap());
    let output = command.args(arguments).output().unwrap();
    println!("{}{}", super::text(&output.stdout), super::text(&output.stderr));
    assert!(output.status.success(), "{what}");
}

#[test]
fn the_debian_package_installs_and_serves_under_systemd() {
    // `cargo test --workspace` builds it.
    if !mainstayctl().with_file_name("examples").join("manuals").exists() {
        return mainstay_tests::skip("deployment/deb.sh", "the example `manuals` is not built");
    }
    script("deb.sh", &PACKAGES, SYSTEMD);
}

#[test]
fn init_checks_the_machine_and_takes_the_settings_of_a_backup() {
    script("init.sh", &PACKAGES, "ip kubectl");
}

/// One column of the table in docs/how-to/backup.md.
fn runbooks(column: &str, turn: &Mutex<()>) {
    script_with("runbooks.sh", &[column], turn, "age-keygen etcdctl ip kubectl minio nsenter");
}

#[test]
fn the_runbooks_work_for_a_standalone_server() {
    runbooks("Standalone", &PACKAGES);
}

#[test]
fn the_runbooks_work_with_etcds_flags() {
    runbooks("etcd's flags", &GUIDE);
}

#[test]
fn the_runbooks_work_with_tokens() {
    runbooks("Tokens", &GUIDE);
}

#[test]
fn the_runbooks_work_with_the_package() {
    runbooks("Package", &PACKAGES);
}

#[test]
fn the_runbooks_work_with_the_chart() {
    if std::env::var_os("MAINSTAY_TEST_CHART").is_none() {
        return mainstay_tests::skip(
            "the Helm chart in the long run",
            "MAINSTAY_TEST_CHART is not set",
        );
    }
    script(
        "runbooks-chart.sh",
        &PACKAGES,
        &format!("{NODE} age-keygen coredns etcdctl helm minio"),
    );
}

#[test]
fn the_image_serves_without_io_uring() {
    script("image.sh", &PACKAGES, NODE);
}

#[test]
fn the_guide_leads_to_a_running_pod() {
    script("guide.sh", &GUIDE, NODE);
}

#[test]
fn the_guide_builds_three_members() {
    script("members.sh", &GUIDE, NODE);
}

#[test]
fn the_production_guide_works_from_the_package() {
    if std::env::var_os("MAINSTAY_TEST_PRODUCTION").is_none() {
        return mainstay_tests::skip(
            "the production guide in the long run",
            "MAINSTAY_TEST_PRODUCTION is not set",
        );
    }
    script(
        "production.sh",
        &PACKAGES,
        &format!("{NODE} {SYSTEMD} age coredns etcdctl haproxy minio"),
    );
}

#[test]
fn the_guide_moves_a_cluster_in_and_out() {
    script("moving.sh", &GUIDE, NODE);
}

#[test]
fn a_cluster_under_load_moves_in_live_and_out_again() {
    if std::env::var_os("MAINSTAY_TEST_LIVE_MIGRATION").is_none() {
        return mainstay_tests::skip(
            "live migration of a real node",
            "MAINSTAY_TEST_LIVE_MIGRATION is not set",
        );
    }
    script("live.sh", &GUIDE, NODE);
}

#[test]
fn kubeadm_upgrades_a_migrated_cluster() {
    if std::env::var_os("MAINSTAY_TEST_LIVE_MIGRATION").is_none() {
        return mainstay_tests::skip(
            "kubeadm upgrade in the long run",
            "MAINSTAY_TEST_LIVE_MIGRATION is not set",
        );
    }
    script("kubeadm-upgrade.sh", &PACKAGES, NODE);
}

#[test]
fn the_chart_recovers_from_a_lost_pod_and_a_lost_volume() {
    if std::env::var_os("MAINSTAY_TEST_CHART").is_none() {
        return mainstay_tests::skip(
            "the Helm chart in the long run",
            "MAINSTAY_TEST_CHART is not set",
        );
    }
    script("helm.sh", &PACKAGES, &format!("{NODE} coredns etcdctl helm"));
}

#[test]
fn a_peer_certificate_may_cover_any_name_of_the_address() {
    script("peer-names.sh", &Mutex::new(()), "curl ip openssl python3");
}

#[test]
fn kubeadm_builds_a_control_plane_from_the_image() {
    script("kubeadm.sh", &PACKAGES, NODE);
}
