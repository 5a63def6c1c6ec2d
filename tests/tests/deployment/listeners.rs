//! Who gets in at each kind of listener, under each program name. The servers run on their default
//! ports, in a network namespace of their own, and not as root.

use std::os::unix::fs::{PermissionsExt as _, chown, symlink};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::wait::wait_for;

use super::drop_in::{ACCOUNTS, prepare};
use super::text;

const ROOT: u32 = 0;
const OWNER: u32 = 61_001;
const NAMED: u32 = 61_002;
const OTHER: u32 = 61_003;

/// The configuration file of a package that was installed when the certificate was optional.
const INSTALLED_PACKAGE: &str = "require-etcd-certificate: if-new\n";

struct Machine {
    /// It holds the namespace.
    init: Child,
    directory: Directory,
}

impl Machine {
    fn new(what: &str) -> Option<Machine> {
        let probe = "--net setpriv --reuid=1 true".split(' ');
        if !Command::new("unshare").args(probe).output().is_ok_and(|probe| probe.status.success()) {
            mainstay_tests::skip(what, "cannot create a network namespace");
            return None;
        }
        let mut init = Command::new("unshare");
        init.args(["--net", "sh", "-c", "ip link set lo up && echo && exec cat"]);
        let mut init = init.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        std::io::Read::read_exact(init.stdout.as_mut().unwrap(), &mut [0]).unwrap();
        let machine = Machine { init, directory: Directory::new() };
        let path = machine.directory.path();
        std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o755)).unwrap();
        // The build may lie where only root can look.
        assert!(
            Command::new("cp").arg(binary()).arg(path.join("mainstay")).status().unwrap().success()
        );
        for name in ["etcd", "kube-apiserver"] {
            symlink("mainstay", path.join(name)).unwrap();
        }
        Some(machine)
    }

    /// A new folder of `user`, with a name that a shell would misread.
    fn home(&self, user: u32, name: &str) -> PathBuf {
        let home = self.directory.path().join(format!("{name} (Ann's)"));
        std::fs::create_dir(&home).unwrap();
        chown(&home, Some(user), None).unwrap();
        home
    }

    /// Even root has no capabilities, like a pod on the host's network.
    fn as_user(&self, user: u32) -> Command {
        let mut command = Command::new("nsenter");
        command.args(["--net", "--target", &self.init.id().to_string(), "setpriv"]);
        command.args([format!("--reuid={user}"), format!("--regid={user}")]);
        command.args(["--clear-groups", "--bounding-set=-all", "--inh-caps=-all"]);
        command.current_dir("/").env("NO_PROXY", "*").env("no_proxy", "*");
        command
    }

    /// `line` begins with the program's name.
    fn start(&self, user: u32, home: &Path, line: &str) -> Mainstay {
        let (program, flags) = line.split_once(' ').unwrap_or((line, ""));
        let mut command = self.as_user(user);
        command.arg(self.directory.path().join(program)).args(flags.split_whitespace());
        command.current_dir(home);
        Mainstay::spawn(command)
    }

    /// The output of a script that succeeds.
    fn shell(&self, user: u32, script: &str, argument: &Path) -> Option<String> {
        let output = self.as_user(user).args(["sh", "-ec", script]).arg(argument).output().unwrap();
        output.status.success().then(|| text(&output.stdout))
    }

    /// Whether a client without a certificate can write a key.
    fn writes(&self, user: u32, url: &str) -> bool {
        let script = r#"curl -qksf -m20 -d '{"key":"YQ=="}' "$0/v3/kv/put""#;
        self.shell(user, script, url.as_ref()).is_some()
    }

    /// Whether the owner can, with nothing but the file that the server has written.
    fn owner_writes(&self, data_dir: &Path) -> bool {
        let script = r#". "$0/admin.env"; curl -qsf -m20 -d '{"key":"YQ=="}' "$ETCDCTL_ENDPOINTS/v3/kv/put" \
            ${ETCDCTL_CACERT:+--cacert "$ETCDCTL_CACERT"} ${ETCDCTL_CERT:+--cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY"}"#;
        self.shell(OWNER, script, data_dir).is_some()
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        let _gone = self.init.kill();
        let _reaped = self.init.wait();
    }
}

/// Those who get in without a certificate.
const NOBODY: &[u32] = &[];
const LOCAL: &[u32] = &[OWNER, ROOT];
const LOCAL_AND_NAMED: &[u32] = &[OWNER, ROOT, NAMED];
const EVERYONE: &[u32] = &[OWNER, ROOT, NAMED, OTHER];

#[test]
fn each_listener_admits_only_those_whom_somebody_has_named() {
    let Some(machine) = Machine::new("the listeners of each program") else { return };
    let plain = "http://127.0.0.1:2379";
    let tls = "https://127.0.0.1:2379";
    let other_plain = "http://127.0.0.1:2479";
    let other_tls = "https://127.0.0.1:2479";
    let named = format!("--allow-local-users={NAMED}");
    let rows = [
        ("mainstay", "", tls, NOBODY),
        ("mainstay serve", "--config-file=package.yaml", tls, NOBODY),
        ("mainstay serve", "--listen-client-urls=URL", other_tls, NOBODY),
        ("mainstay serve", "--listen-client-urls=URL --client-cert-auth", other_tls, NOBODY),
        ("mainstay serve", "--listen-client-urls=URL --auto-tls", other_tls, LOCAL),
        ("mainstay serve", "--listen-client-urls=URL", other_plain, LOCAL),
        (
            "mainstay serve",
            &format!("--listen-client-urls=URL {named}"),
            other_plain,
            LOCAL_AND_NAMED,
        ),
        ("mainstay serve", "--require-etcd-certificate=never", plain, LOCAL),
        ("mainstay serve", "--cluster-init --advertise-address=127.0.0.1", tls, NOBODY),
        ("mainstay store", "", plain, LOCAL),
        ("mainstay store", &named, plain, LOCAL_AND_NAMED),
        ("mainstay store", "--require-etcd-certificate=always", tls, NOBODY),
        ("mainstay store", "--listen-client-urls=URL", plain, EVERYONE),
        ("mainstay store", "--listen-client-urls=URL", other_tls, EVERYONE),
        ("etcd", "", plain, LOCAL),
        (
            "etcd",
            "--listen-client-urls=URL,https://127.0.0.1:2479 --client-cert-auth",
            plain,
            LOCAL,
        ),
        ("etcd", "--listen-client-urls=URL", other_plain, EVERYONE),
    ];
    for (row, (program, flags, url, expected)) in rows.into_iter().enumerate() {
        let home = machine.home(OWNER, &row.to_string());
        std::fs::write(home.join("package.yaml"), INSTALLED_PACKAGE).unwrap();
        let line = format!("{program} --data-dir=data {}", flags.replace("URL", url));
        let _server = machine.start(OWNER, &home, &line);
        let admitted =
            Vec::from_iter(EVERYONE.iter().copied().filter(|user| machine.writes(*user, url)));
        assert_eq!(admitted, expected, "{line}");
        assert!(machine.owner_writes(&home.join("data")), "{line}");
    }
}

#[test]
fn the_default_listener_closes_at_an_upgrade_and_refuses_the_clusters_ca() {
    let Some(machine) = Machine::new("the upgraded listener") else { return };
    let home = machine.home(OWNER, "home");
    std::fs::write(home.join("package.yaml"), INSTALLED_PACKAGE).unwrap();
    drop(machine.start(OWNER, &home, "mainstay --require-etcd-certificate=never"));
    let server = machine.start(OWNER, &home, "mainstay --config-file=package.yaml");
    assert!(!machine.writes(ROOT, "http://127.0.0.1:2379"));
    let with = |name: &str| {
        let script =
            r#"curl -qksf -m20 --cert "$0.crt" --key "$0.key" https://127.0.0.1:2379/version"#;
        machine.shell(OWNER, script, &home.join("mainstay-data").join(name)).is_some()
    };
    assert_eq!(["etcd-pki/client", "pki/admin"].map(with), [true, false]);
    assert!(!server.stderr().contains("warning: --"), "{}", server.stderr());
}

#[test]
fn users_outside_a_user_namespace_do_not_pass_as_the_servers_user() {
    let Some(machine) = Machine::new("a server in a user namespace") else { return };
    for (id, expected) in [(1, &[OWNER][..]), (65534, NOBODY)] {
        let mut command = machine.as_user(OWNER);
        command.args(["unshare", "--user", &format!("--map-user={id}"), "--map-group=1"]);
        command.arg(machine.directory.path().join("etcd"));
        command.current_dir(machine.home(OWNER, &id.to_string()));
        let _server = Mainstay::spawn(command);
        let writes = |user: &u32| machine.writes(*user, "http://127.0.0.1:2379");
        assert_eq!(Vec::from_iter(EVERYONE.iter().copied().filter(writes)), expected, "as {id}");
    }
    // In a network of its own, nobody else has that ID.
    let script = r#"unshare --user --map-user=65534 --map-group=1 --keep-caps --net --pid --kill-child sh -ec '
        ip link set lo up; cd "$0"; ../etcd >log 2>&1 &
        curl -qsf --retry 20 --retry-delay 1 --retry-connrefused -d "{\"key\":\"YQ==\"}" 127.0.0.1:2379/v3/kv/put' "$0""#;
    assert!(machine.shell(OWNER, script, &machine.home(OWNER, "own")).is_some());
}

#[test]
fn members_on_loopback_talk_only_to_those_whom_somebody_has_named() {
    let Some(machine) = Machine::new("the peers of each program") else { return };
    for (round, (program, scheme, more)) in [
        ("etcd", "http", ""),
        ("mainstay store", "https", "--peer-auto-tls"),
        ("mainstay serve", "http", "--secure-port=0"),
    ]
    .into_iter()
    .enumerate()
    {
        let homes = [(OWNER, "a"), (NAMED, "b")]
            .map(|(user, name)| machine.home(user, &format!("{name}{round}")));
        let member = |index: usize, flags: &str| {
            let peer = |index: usize| format!("{scheme}://127.0.0.1:238{index}");
            let line = format!(
                "{program} --name={index} --listen-client-urls=http://127.0.0.1:247{index} --listen-peer-urls={0} \
                 --initial-advertise-peer-urls={0} --initial-cluster=0={1},1={2} --heartbeat-interval=50 \
                 --election-timeout=250 {more} {flags}",
                peer(index),
                peer(0),
                peer(1),
            );
            let (program, flags) = line.split_once(' ').unwrap();
            let mut command = machine.as_user([OWNER, NAMED][index]);
            command.arg(machine.directory.path().join(program)).args(flags.split_whitespace());
            let log = std::fs::File::create(homes[index].join("log")).unwrap();
            Member(
                command
                    .current_dir(&homes[index])
                    .stdout(Stdio::null())
                    .stderr(log)
                    .spawn()
                    .unwrap(),
            )
        };
        let first = member(0, "");
        let _second = member(1, &format!("--allow-local-users={OWNER}"));
        let refusal = format!("local user {NAMED} is not admitted");
        wait_for("refusals in both directions", || {
            let log = std::fs::read_to_string(homes[0].join("log")).unwrap();
            let refusals = Vec::from_iter(log.lines().filter(|line| line.contains(&refusal)));
            let incoming =
                refusals.iter().filter(|line| line.contains("peer connection from")).count();
            (0 < incoming && incoming < refusals.len()).then_some(()).ok_or(log)
        });
        drop(first);
        let _first = member(0, &format!("--allow-local-users={NAMED}"));
        wait_for("a quorum", || machine.writes(OWNER, "http://127.0.0.1:2470"));
    }
}

/// A server that may never become ready.
struct Member(Child);

impl Drop for Member {
    fn drop(&mut self) {
        let _gone = self.0.kill();
        let _reaped = self.0.wait();
    }
}

#[test]
fn the_kubernetes_api_has_roles_under_every_name() {
    let Some(machine) = Machine::new("authorization under each name") else { return };
    let home = machine.home(OWNER, "home");
    prepare(&home);
    std::fs::write(home.join("tokens.csv"), "secret,alice,1\n").unwrap();
    let _etcd = machine.start(OWNER, &home, "etcd --data-dir=etcd");
    let flags = format!("--token-auth-file=tokens.csv {ACCOUNTS}");
    for program in [
        "mainstay serve --listen-client-urls=https://127.0.0.1:2479",
        "mainstay apiserver --etcd-servers=http://127.0.0.1:2379",
        "kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=certs",
    ] {
        let _server = machine.start(OWNER, &home, &format!("{program} {flags}"));
        for header in ["Authorization: Bearer secret", "Accept: */*"] {
            let script = r#"curl -qks -m20 -H "$0" -o /dev/null -w '%{http_code}' https://127.0.0.1:6443/api/v1/secrets"#;
            let codes =
                EVERYONE.iter().map(|user| machine.shell(*user, script, header.as_ref()).unwrap());
            assert_eq!(Vec::from_iter(codes), ["403"; 4], "{program}");
        }
    }
}
