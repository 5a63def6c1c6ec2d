//! `mainstayctl components --run`, with scripts in place of Kubernetes' programs.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Child, Command};

use mainstay_credentials::kubeconfig::{Kubeconfig, read_file};
use mainstay_pki::bundle::Expiry;
use mainstay_tests::process::{Directory, Mainstay, mainstayctl};
use mainstay_tests::wait::wait_for;

use super::{command, ctl};

const PROGRAMS: [&str; 4] = ["kubelet", "kube-proxy", "kube-scheduler", "kube-controller-manager"];

struct Supervisor(Child);

impl Supervisor {
    /// Each program notes its process id, and ends at once while `NAME.fails` exists.
    fn start(path: &Path) -> (Mainstay, Supervisor) {
        Supervisor::start_renewing(path, "1")
    }

    fn start_renewing(path: &Path, seconds: &str) -> (Mainstay, Supervisor) {
        let server = Mainstay::serve(&path.join("mainstay-data"), &[]);
        for name in PROGRAMS {
            let script =
                "#!/bin/sh\necho $$ >>\"$0.pids\"\n[ -e \"$0.fails\" ] || exec sleep 300\n";
            fs::write(path.join(name), script).unwrap();
            fs::set_permissions(path.join(name), fs::Permissions::from_mode(0o755)).unwrap();
        }
        let mut run = command(mainstayctl(), path, "components node --node-name one --run");
        run.env("PATH", format!("{}:{}", path.display(), std::env::var("PATH").unwrap()));
        run.env("MAINSTAY_RENEW_SECONDS", seconds)
            .stderr(fs::File::create(path.join("log")).unwrap());
        let supervisor = Supervisor(run.stdout(std::process::Stdio::null()).spawn().unwrap());
        wait_for("the first starts", || starts(path) == [1; 4]);
        (server, supervisor)
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        terminate(&self.0.id().to_string());
        self.0.wait().unwrap();
    }
}

fn terminate(pid: &str) {
    Command::new("kill").arg(pid).status().unwrap();
}

fn pids(path: &Path, name: &str) -> Vec<String> {
    let text = fs::read_to_string(path.join(format!("{name}.pids"))).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

fn starts(path: &Path) -> [usize; 4] {
    PROGRAMS.map(|name| pids(path, name).len())
}

#[test]
fn a_program_that_ends_is_restarted_alone_after_growing_pauses() {
    let directory = Directory::new();
    let path = directory.path();
    let (_server, supervisor) = Supervisor::start(path);
    let running =
        || PROGRAMS.map(|name| Path::new("/proc").join(pids(path, name).pop().unwrap()).exists());
    fs::write(path.join("kube-controller-manager.fails"), "").unwrap();
    terminate(&pids(path, "kube-controller-manager")[0]);
    for pause in [1, 2] {
        let line = format!("kube-controller-manager ended, and starts again in {pause} s");
        wait_for(&line, || fs::read_to_string(path.join("log")).unwrap().contains(&line));
    }
    fs::remove_file(path.join("kube-controller-manager.fails")).unwrap();
    wait_for("all programs", || running() == [true; 4]);
    assert_eq!(starts(path)[..3], [1; 3]);
    drop(supervisor);
    assert_eq!(running(), [false; 4]);
}

#[test]
fn a_credential_near_its_end_is_renewed_and_its_program_restarted() {
    let directory = Directory::new();
    let path = directory.path();
    let (server, _supervisor) = Supervisor::start(path);
    server.stop();
    let file = path.join("node/kube-scheduler.kubeconfig");
    let certificate = || {
        let context = Kubeconfig::read(&file).unwrap().context(None).unwrap();
        let endpoint = context.endpoint(&read_file).unwrap();
        Expiry::of(&endpoint.certificate).remove(0)
    };
    let first = certificate();
    fs::write(path.join("old"), ctl(path, "kubeconfig --user system:kube-scheduler --days 100"))
        .unwrap();
    fs::rename(path.join("old"), &file).unwrap();
    wait_for("the renewal", || certificate().not_after >= first.not_after && starts(path)[2] > 1);
    assert_eq!(certificate().subject, first.subject);
    assert!(matches!(starts(path), [1, 1, _, 1]), "{:?}", starts(path));
}

#[test]
fn a_renewal_keeps_how_a_program_reaches_its_server() {
    let directory = Directory::new();
    let path = directory.path();
    let _server = Mainstay::serve(&path.join("mainstay-data"), &[]);
    ctl(path, "components node --node-name one");
    let file = path.join("node/kube-scheduler.kubeconfig");
    let route =
        "  cluster:\n    proxy-url: \"http://127.0.0.1:1\"\n    tls-server-name: \"localhost\"\n";
    for (days, is_due) in [(300, false), (100, true)] {
        let issued = ctl(path, &format!("kubeconfig --user system:kube-scheduler --days {days}"));
        let edited = issued.replace("  cluster:\n", route);
        fs::write(&file, &edited).unwrap();
        ctl(path, "components --renew node --node-name one");
        let renewed = fs::read_to_string(&file).unwrap();
        assert_eq!(renewed != edited, is_due);
        assert!(renewed.contains(route), "{renewed}");
    }
}

#[test]
fn the_controller_manager_follows_the_key_that_the_server_signs_with() {
    let directory = Directory::new();
    let path = directory.path();
    let (server, supervisor) = Supervisor::start_renewing(path, "3600");
    let read = |name: &str| fs::read(path.join(name)).unwrap();
    let old = read("node/sa.key");
    ctl(path, "service-account-key rotate start");
    ctl(path, "service-account-key rotate switch");
    wait_for("its restart", || starts(path) == [1, 1, 1, 2]);
    assert!(read("node/sa.key") == read("mainstay-data/pki/sa.key") && read("node/sa.key") != old);
    drop((supervisor, server));

    fs::write(path.join("own.key"), &old).unwrap();
    let flag = format!("--service-account-signing-key-file={}/own.key", path.display());
    let _server = Mainstay::serve(&path.join("mainstay-data"), &[&flag]);
    ctl(path, "components node --node-name one");
    assert!(read("node/sa.key") == old);
    let refusal =
        command(mainstayctl(), path, "service-account-key rotate finish").output().unwrap();
    assert!(super::text(&refusal.stderr).contains("signs with the key of a flag"), "{refusal:?}");
}
