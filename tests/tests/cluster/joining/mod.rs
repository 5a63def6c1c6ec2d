//! Members that join with a token.

mod recovery;

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::time::{Duration, SystemTime};

use mainstay_pki::members::MemberAuthority;
use mainstay_tests::cluster::free_port;
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::process::{Directory, Mainstay, binary, mainstayctl};

use crate::support::{has_programs, shifted_clock, wait_for};

const PROGRAMS: &[&str] = &["etcdctl", "curl", "openssl"];

/// The flags and the data of one member.
struct Machine {
    role: &'static str,
    name: &'static str,
    directory: Directory,
    client: u16,
    peer: u16,
    join: u16,
}

fn text(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).trim().to_owned()
}

impl Machine {
    fn all<const N: usize>(role: &'static str, names: [&'static str; N]) -> [Machine; N] {
        names.map(|name| Machine {
            role,
            name,
            directory: Directory::new(),
            client: free_port(),
            peer: free_port(),
            join: free_port(),
        })
    }

    fn data(&self) -> PathBuf {
        self.directory.path().join("mainstay-data")
    }

    fn command(&self, program: impl AsRef<std::ffi::OsStr>, line: &str) -> Command {
        let mut command = Command::new(program);
        command.current_dir(self.directory.path()).args(line.split_whitespace());
        command
    }

    fn server(&self, flags: &str) -> Command {
        let Machine { role, name, client, peer, join, .. } = self;
        let kubernetes = if *role == "serve" { "--secure-port=0" } else { "" };
        self.command(
            binary(),
            &format!(
                "{role} {kubernetes} --name={name} --listen-client-urls=https://127.0.0.1:{client} \
             --listen-peer-urls=https://127.0.0.1:{peer} --join-port={join} {flags}"
            ),
        )
    }

    fn start(&self, flags: &str) -> Mainstay {
        Mainstay::spawn(self.server(flags))
    }

    #[track_caller]
    fn is_refused(&self, flags: &str, expected: &str) {
        let output = self
            .command("timeout", "90")
            .arg(binary())
            .args(self.server(flags).get_args())
            .output()
            .unwrap();
        assert!(!output.status.success() && text(&output).contains(expected), "{}", text(&output));
        assert!(!text(&output).contains("mainstay1."), "a token is shown: {}", text(&output));
    }

    #[track_caller]
    fn ctl(&self, line: &str) -> String {
        let output = self.command(mainstayctl(), line).output().unwrap();
        assert!(output.status.success(), "{line}: {}", text(&output));
        text(&output)
    }

    /// The flags with which another machine joins through this one.
    fn invitation(&self) -> String {
        format!("--join=127.0.0.1:{} --join-token={}", self.join, self.ctl("member-token"))
    }

    fn etcdctl(&self) -> Etcdctl {
        let files = [("cacert", "ca.crt"), ("cert", "client.crt"), ("key", "client.key")];
        let flags =
            files.map(|(flag, file)| format!("--{flag}={}/etcd-pki/{file}", self.data().display()));
        Etcdctl::new(&format!("https://127.0.0.1:{}", self.client)).with(flags.into())
    }

    /// Waits until a write succeeds and this many voters and learners are listed.
    fn sees(&self, voters: usize, learners: usize) {
        wait_for(&format!("{voters} voters and {learners} learners at {}", self.name), || {
            let written = self.etcdctl().run_with(&["put", "written", "x"], "").success;
            let list = self.etcdctl().run_with(&["member", "list"], "").stdout;
            written
                && (list.matches(", false").count(), list.matches(", true").count())
                    == (voters, learners)
        });
    }

    /// A request with the certificate `identity`, if that is not empty.
    fn curl(&self, port: u16, path: &str, identity: &str) -> String {
        let mut curl = self.command(
            "curl",
            &format!(
                "-sS -m 30 --noproxy * --cacert etcd-pki/ca.crt https://127.0.0.1:{port}{path}"
            ),
        );
        if !identity.is_empty() {
            curl.args(["--cert", &format!("{identity}.crt"), "--key", &format!("{identity}.key")]);
        }
        text(&curl.current_dir(self.data()).output().unwrap())
    }
}

#[test]
fn three_commands_make_a_cluster_that_admits_only_its_own_certificates() {
    if !has_programs("joining with a token", PROGRAMS) {
        return;
    }
    let [one, two, three] = Machine::all("serve", ["one", "two", "three"]);
    let first = one.start("--cluster-init");
    let invitation = one.invitation();
    let (second, _third) = std::thread::scope(|scope| {
        let third = scope.spawn(|| three.start(&invitation));
        (two.start(&invitation), third.join().unwrap())
    });
    one.sees(3, 0);
    let arguments = fs::read_to_string(format!("/proc/{}/cmdline", second.pid())).unwrap();
    assert!(
        arguments.contains("--join-token=x") && !arguments.contains("mainstay1."),
        "{arguments}"
    );
    let authorities = |machine: &Machine| {
        ["pki", "etcd-pki"].map(|name| fs::read(machine.data().join(name).join("ca.key")).unwrap())
    };
    assert_eq!(authorities(&one), authorities(&three));
    assert_ne!(authorities(&one)[0], authorities(&one)[1]);

    assert!(one.curl(two.client, "/version", "etcd-pki/client").contains("etcdserver"));
    for identity in ["", "pki/admin"] {
        assert!(one.curl(two.client, "/version", identity).starts_with("curl: "), "{identity}");
    }
    // With TLS 1.2, the client learns during the handshake whether its certificate is accepted.
    let is_peer = |identity: &str| {
        let line = format!(
            "s_client -tls1_2 -connect 127.0.0.1:{} -cert {identity}.crt -key {identity}.key",
            two.peer
        );
        one.command("openssl", &line).current_dir(one.data()).output().unwrap().status.success()
    };
    assert_eq!(
        ["etcd-pki/peer", "etcd-pki/client", "pki/admin"].map(is_peer),
        [true, false, false]
    );
    for path in ["/v1/members", "/v1/defaults", "/v1/check"] {
        assert!(one.curl(two.join, path, "").starts_with("the token is incomplete"), "{path}");
    }

    // The same commands again, while the member that the second one names is down.
    first.kill();
    three.sees(3, 0);
    second.kill();
    let second = two.start(&invitation);
    second.wait_for_log("already a member");
    two.sees(3, 0);
    let _first = one.start("--cluster-init");
    one.sees(3, 0);
}

#[test]
fn a_refused_join_names_the_cause_and_adds_nobody() {
    if !has_programs("refused joins", PROGRAMS) {
        return;
    }
    let [one, two] = Machine::all("serve", ["one", "two"]);
    let [other, store] = Machine::all("store", ["other", "store"]);
    let _first = one.start("--cluster-init --emulated-version=1.35");
    let expiring = one.ctl("member-token --ttl=1s");
    let token = one.ctl("member-token");
    other.start("--cluster-init").stop();
    std::thread::sleep(Duration::from_secs(1));
    let mut extended: Vec<&str> = expiring.split('.').collect();
    extended[2] = "9999999999";
    fs::write(two.directory.path().join("users"), "secret,jane,1\n").unwrap();
    let invitation = one.invitation();
    for (flags, expected) in [
        (&*format!("--join-token={expiring}"), "the token expired on"),
        (&format!("--join-token={}", extended.join(".")), "the token is wrong"),
        (&format!("--join-token={}", &token[..80]), "the token is incomplete"),
        (
            &format!("--join-token={}", other.ctl("member-token")),
            "the token is for another cluster",
        ),
        (&format!("--join=127.0.0.1:{}", one.client), "Name a running member and its join port"),
        ("--join-token=", "--join needs --join-token"),
        ("--name=one", "Choose another --name"),
        (
            "--service-cluster-ip-range=10.9.0.0/16",
            "range is \"10.0.0.0/24\" in the cluster and \"10.9.0.0/16\" here",
        ),
        (
            "--emulated-version=1.34",
            "--emulated-version is \"1.35\" in the cluster and \"1.34\" here",
        ),
        ("--election-timeout=2000", "--election-timeout is \"1000\" in the cluster"),
        ("--token-auth-file=users", "--token-auth-file is not set in the cluster"),
        ("--initial-cluster-state=existing", "cannot be used with --cluster-init or --join"),
        ("--initial-advertise-peer-urls=http://127.0.0.1:1", "must be https://"),
        (
            &format!("--name=one --initial-advertise-peer-urls=https://127.0.0.1:{}", one.peer),
            "is already running",
        ),
    ] {
        two.is_refused(&format!("{invitation} {flags}"), expected);
        assert!(!two.data().join("etcd-pki").exists(), "{flags}");
    }
    other.is_refused(&invitation, "belongs to another cluster than the token");
    store.is_refused(&invitation, "the command is \"serve\" in the cluster and \"store\" here");
    Mainstay::store(&store.data(), &[]).stop();
    store.is_refused(&invitation, "has data, and not the etcd-pki");
    one.sees(1, 0);
    let second = two.start(&invitation);
    second.wait_for_log("stays at Kubernetes 1.35");
    one.sees(2, 0);

    // It is not enough that a server names the pinned CA.
    for file in ["etcd-pki/peer.key", "etcd-pki/peer.crt"] {
        fs::copy(other.data().join(file), one.data().join(file)).unwrap();
    }
    wait_for("the other certificate", || {
        other.curl(one.join, "/v1/ca", "").contains("BEGIN CERTIFICATE")
    });
    fs::remove_dir_all(store.data()).unwrap();
    store.is_refused(&invitation, "failed to verify certificate");
}

#[test]
fn an_interrupted_join_leaves_a_learner_and_can_be_repeated() {
    if !has_programs("interrupted joins", PROGRAMS) {
        return;
    }
    let [one, two, three] = Machine::all("store", ["one", "two", "three"]);
    let _first = one.start("--cluster-init");
    // This mistake shows only after the member has been added.
    let mistake = "--listen-metrics-urls=unix://missing/socket";
    two.is_refused(&format!("{} {mistake}", one.invitation()), "directory must exist");
    one.sees(1, 1);
    // This member ends with all data, and before its promotion.
    let replica = three.start(&format!("{} --join-as-replica", one.invitation()));
    one.sees(1, 2);
    replica.kill();
    one.sees(1, 2);
    let third = three.start(&format!("--join=127.0.0.1:{}", one.join));
    let _second = two.start(&three.invitation());
    two.sees(3, 0);

    third.kill();
    three.is_refused("", "needs --cluster-init or --join");
    fs::remove_dir_all(three.data().join("etcd-pki")).unwrap();
    three.is_refused("--cluster-init", "would not trust a new CA");
    // A member that has lost its disk takes its old place.
    fs::remove_dir_all(three.data()).unwrap();
    let _third = three.start(&two.invitation());
    three.sees(3, 0);
}

#[test]
fn a_running_member_renews_its_peer_certificate() {
    if !has_programs("the renewal of peer certificates", PROGRAMS) {
        return;
    }
    let [one, two] = Machine::all("store", ["one", "two"]);
    // A certificate lasts 365 days, and is due 30 days before its end.
    let issued = (SystemTime::now() - Duration::from_secs(335 * 86_400 - 6)).into();
    MemberAuthority::create(&one.data(), issued).unwrap().issue(&one.data(), &[], issued).unwrap();
    let certificate = || fs::read_to_string(one.data().join("etcd-pki/peer.crt")).unwrap();
    let old = certificate();
    let _first = one.start("--cluster-init");
    wait_for("the renewal", || certificate() != old);
    for port in [one.peer, one.client, one.join] {
        let mut connect = one.command("openssl", &format!("s_client -connect 127.0.0.1:{port}"));
        wait_for("the new certificate", || {
            text(&connect.output().unwrap()).contains(&certificate())
        });
    }
    let _second = two.start(&one.invitation());
    two.sees(2, 0);
}

#[test]
fn of_simultaneous_joins_with_one_name_one_is_admitted() {
    if !has_programs("joining with a token", PROGRAMS) {
        return;
    }
    let [one, twins @ ..] = Machine::all("store", ["one", "twin", "twin", "twin"]);
    let first = one.start("--cluster-init");
    let invitation = one.invitation();
    first.signal("STOP");
    let admitted: Vec<_> = std::thread::scope(|scope| {
        let starts = twins.each_ref().map(|twin| scope.spawn(|| twin.start(&invitation)));
        wait_for("all have started", || twins.iter().all(|twin| twin.data().exists()));
        first.signal("CONT");
        let results = starts.into_iter().map(|start| start.join());
        let check = |panic: Box<dyn std::any::Any + Send>| {
            assert!(panic.downcast_ref::<String>().unwrap().contains("Choose another --name"))
        };
        results.filter_map(|result| result.map_err(check).ok()).collect()
    });
    assert_eq!(admitted.len(), 1);
    one.sees(2, 0);
}

#[test]
fn a_peer_port_that_the_cluster_cannot_reach_is_named_before_the_member_is_added() {
    if !has_programs("joining with a token", PROGRAMS) {
        return;
    }
    let [one, two] = Machine::all("store", ["one", "two"]);
    let closed = free_port();
    let _first = one.start("--cluster-init");
    let flags =
        format!("{} --initial-advertise-peer-urls=https://127.0.0.1:{closed}", one.invitation());
    two.is_refused(&flags, &format!("open TCP port {closed}"));
    one.sees(1, 0);
}

#[test]
fn a_blocked_peer_port_of_another_member_is_named_unless_that_member_is_down() {
    if !has_programs("joining with a token", &[PROGRAMS, &["cc"]].concat()) {
        return;
    }
    let [one, two, three, four] = Machine::all("store", ["one", "two", "three", "four"]);
    let _first = one.start("--cluster-init");
    let invitation = one.invitation();
    let _second = two.start(&invitation);
    let third = three.start(&invitation);
    one.sees(3, 0);
    let filter = format!(
        "#include <errno.h>\n#include <netinet/in.h>\n#include <sys/syscall.h>\n#include <unistd.h>
        int connect(int socket, const struct sockaddr *to, socklen_t length) {{
            if (((struct sockaddr_in *)to)->sin_port == htons({})) return errno = EPERM, -1;
            return syscall(SYS_connect, socket, to, length);
        }}",
        three.peer
    );
    fs::write(four.directory.path().join("filter.c"), filter).unwrap();
    assert!(four.command("cc", "-shared -fPIC -o filter.so filter.c").status().unwrap().success());
    let mut blocked = four.command("timeout", "90 env LD_PRELOAD=./filter.so");
    let error =
        text(&blocked.arg(binary()).args(four.server(&invitation).get_args()).output().unwrap());
    assert!(error.contains(&format!("open TCP port {}", three.peer)), "{error}");
    third.kill();
    four.is_refused(&invitation, "start the members that are down");
}

#[test]
fn a_certificate_that_is_not_yet_valid_is_replaced_unless_its_ca_is_not_either() {
    let directory = Directory::new();
    let now = SystemTime::now();
    let authority = MemberAuthority::create(directory.path(), now.into()).unwrap();
    let day = Duration::from_secs(86_400);
    let [future, present, behind, again] = [now + day, now, now - day, now].map(|time| {
        authority.issue(directory.path(), &[], time.into()).unwrap();
        fs::read(directory.path().join("etcd-pki/peer.crt")).unwrap()
    });
    assert!(future != present && present == behind && present == again);
}

#[test]
fn certificates_are_checked_when_the_clock_jumps() {
    if !has_programs("a wrong clock", &["cc"]) {
        return;
    }
    let [one] = Machine::all("serve", ["one"]);
    let mut command = one.server("--cluster-init");
    command.env(
        "LD_PRELOAD",
        shifted_clock(one.directory.path(), r#"access("ahead", F_OK) ? 0 : 400 * 86400"#),
    );
    let _server = Mainstay::spawn(command);
    let read = || {
        ["pki/apiserver.crt", "etcd-pki/peer.crt"]
            .map(|name| fs::read(one.data().join(name)).unwrap())
    };
    let before = read();
    fs::write(one.directory.path().join("ahead"), "").unwrap();
    wait_for("both are renewed", || read().iter().all(|it| !before.contains(it)));
}

#[test]
fn settings_of_access_are_compared_and_a_removed_members_are_forgotten() {
    if !has_programs("joining with a token", PROGRAMS) {
        return;
    }
    let [one, two] = Machine::all("serve", ["one", "two"]);
    let limit = "--service-account-max-token-expiration";
    let _first = one.start(&format!("--cluster-init {limit}=2h"));
    two.is_refused(&one.invitation(), limit);
    let _second = two.start(&format!("{} {limit}=120m", one.invitation()));
    one.sees(2, 0);
    let run = |line: &str| one.etcdctl().run_with(&Vec::from_iter(line.split(' ')), "");
    let records =
        || run("get --prefix --keys-only /mainstay/settings/").stdout.matches("settings").count();
    wait_for("both are recorded", || records() == 2);
    let listed = run("member list").stdout;
    let id = listed.lines().find_map(|line| line.split_once(", started, two")).unwrap().0;
    wait_for("it is removed", || run(&format!("member remove {id}")).success);
    wait_for("its record is deleted", || records() == 1);
}

#[test]
fn settings_that_must_agree_are_handed_to_a_new_member() {
    if !has_programs("joining with a token", PROGRAMS) {
        return;
    }
    let [one] = Machine::all("serve", ["one"]);
    let _first = one.start("--cluster-init --anonymous-auth=false --api-audiences=a");
    let mut curl = one.command("curl", &format!("-ksS https://127.0.0.1:{}/v1/access", one.join));
    let output = curl.args(["--oauth2-bearer", &one.ctl("member-token")]).output().unwrap();
    assert_eq!(text(&output), r#"{"anonymous-auth":["false"],"api-audiences":["a"]}"#);
}

#[test]
fn a_new_member_names_the_settings_that_it_lacks() {
    if !has_programs("joining with a token", PROGRAMS) {
        return;
    }
    for role in ["serve", "store"] {
        let [one, two] = Machine::all(role, ["one", "two"]);
        let _first =
            one.start("--cluster-init --backup-dir=backups --backup-compress --auth-token-ttl=60");
        let second = two.start(&format!("{} --auth-token-ttl=60", one.invitation()));
        second.wait_for_log("Set those that it needs too: backup-compress, backup-dir\n");
    }
}
