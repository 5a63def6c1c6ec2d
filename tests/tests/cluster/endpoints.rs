//! mainstayctl takes etcdctl's lists of endpoints and its variables, which `admin.env` sets.

use std::path::Path;
use std::process::Command;

use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::http;
use mainstay_tests::migration::text;
use mainstay_tests::process::{Directory, Mainstay, mainstay_bench, mainstayctl};

use crate::runbook;
use crate::support::wait_for;

/// Runs a command in `directory`, and returns its standard error.
fn run(directory: &Path, variables: &[(&str, &str)], command: &str) -> Result<String, String> {
    let output = Command::new(mainstayctl())
        .current_dir(directory)
        .envs(variables.iter().map(|(name, value)| (format!("ETCDCTL_{name}"), value)))
        .args(command.split(' '))
        .output()
        .unwrap();
    let text = String::from_utf8(output.stderr).unwrap();
    if output.status.success() { Ok(text) } else { Err(text) }
}

#[test]
fn a_backup_skips_members_that_hang_or_are_down_and_needs_no_quorum() {
    let _turn = one_at_a_time();
    let mut cluster = Cluster::start(Options::three(Kind::Mainstay));
    let work = Directory::new();
    let (leader, followers) = cluster.roles();
    let urls =
        [followers[0], followers[1], leader].map(|one| format!("http://{}", cluster.client(one)));
    let backup =
        |name| run(work.path(), &[], &format!("backup --endpoints={} {name}", urls.join(",")));

    cluster.pause(followers[0]);
    let said = backup("a").unwrap();
    assert!(said.contains(&format!("{}: no response", urls[0])), "{said}");
    followers.iter().for_each(|one| cluster.kill(*one));
    assert!(backup("b").unwrap_err().contains("--accept-loss"));
    let said = backup("b --accept-loss").unwrap();
    assert!(said.contains("no quorum") && said.contains(&format!("using {}", urls[2])), "{said}");
    cluster.kill(leader);
    let said = backup("c").unwrap_err();
    assert!(urls.iter().all(|url| said.contains(&format!("{url}: cannot connect"))), "{said}");
}

#[test]
fn variables_fill_in_what_the_flags_leave_open() {
    let work = Directory::new();
    let server = Mainstay::store(&work.path().join("data"), &["--bcrypt-cost=4"]);
    let list = format!("{0}, http://{0},", server.etcd);
    let variables = [("ENDPOINTS", &*list), ("USER", "root"), ("PASSWORD", "a:b"), ("CERT", "")];
    let run = |command| run(work.path(), &variables, command);
    run("backup without-authentication").unwrap();
    for (path, body) in [
        ("kv/put", r#"{"key": "YQ=="}"#),
        ("auth/user/add", r#"{"name": "root", "password": "a:b"}"#),
        ("auth/user/grant", r#"{"user": "root", "role": "root"}"#),
        ("auth/enable", "{}"),
    ] {
        assert_eq!(http::post(&server.etcd, &format!("/v3/{path}"), body).status, 200, "{path}");
    }
    for command in
        ["backup a", "export --to b", "import --data-dir c", "history -- a", "top --total"]
    {
        run(command).expect(command);
    }
    for (command, error) in [
        ("backup d --user root:wrong", "authentication failed"),
        ("backup d --password wrong", "authentication failed"),
        ("backup d --endpoints ,", "has no URL"),
        ("backup d --key file", "both --cert and --key"),
        ("top --data-dir absent", "absent/admin.kubeconfig"),
    ] {
        let said = run(command).expect_err(command);
        assert!(said.contains(error), "{command}: {said}");
    }
    server.stop();
    for command in [
        "backup --data-dir data e",
        "export --data-dir data --to f",
        "import --from a --data-dir g",
    ] {
        run(command).expect(command);
    }
}

#[test]
fn certificates_in_variables_select_tls() {
    let work = Directory::new();
    let server = Mainstay::serve(work.path(), &[]);
    server.stop();
    let pki = work.path().join("pki");
    let files = [
        ("cert-file", "apiserver.crt"),
        ("key-file", "apiserver.key"),
        ("trusted-ca-file", "ca.crt"),
    ]
    .map(|(flag, name)| format!("--{flag}={}", pki.join(name).display()));
    let flags = [
        "--listen-client-urls=https://127.0.0.1:0",
        "--client-cert-auth",
        &files[0],
        &files[1],
        &files[2],
    ];
    let server = Mainstay::store(&work.path().join("store"), &flags);
    let variables = [
        ("ENDPOINTS", &*server.etcd),
        ("CACERT", "ca.crt"),
        ("CERT", "admin.crt"),
        ("KEY", "admin.key"),
    ];
    run(&pki, &variables, "backup a").unwrap();
    run(&pki, &variables[..2], "backup b").expect_err("no client certificate");
}

#[test]
fn the_applications_certificate_leaves_the_user_to_the_password_and_outlasts_a_restore() {
    if !crate::support::has_etcdctl("the certificate of applications") {
        return;
    }
    let work = Directory::new();
    let variables = [("WORK", text(work.path()))];
    let serve = |data: &str| {
        let script = format!(
            r#"exec mainstay serve --data-dir "$WORK/{data}" --secure-port=0 --listen-client-urls=https://127.0.0.1:0"#
        );
        Mainstay::spawn(runbook::shell(&script, &variables))
    };
    let run = |script: &str| runbook::run(&format!(r#"cd "$WORK"; {script}"#), &variables);
    let old = serve("old");
    run(". old/admin.env; etcdctl user add root:a; etcdctl user grant-role root root; etcdctl role add app
         etcdctl role grant-permission app readwrite /app; etcdctl user add app:b
         etcdctl user grant-role app app; etcdctl auth enable; mainstayctl backup backup")
    .unwrap();
    assert!(old.stop().success());
    run("mainstayctl restore backup --data-dir new --keys old").unwrap();
    let _new = serve("new");

    let as_application = |command: &str| {
        run(&format!(
            ". new/admin.env; ETCDCTL_CACERT=old/etcd-pki/ca.crt
             ETCDCTL_CERT=old/etcd-pki/application.crt ETCDCTL_KEY=old/etcd-pki/application.key; {command}"
        ))
    };
    as_application("etcdctl --user app:b put /app value").unwrap();
    for (flags, expected) in [("--user app:b", "permission denied"), ("", "user name is empty")] {
        let said = as_application(&format!("etcdctl {flags} get /registry/namespaces/default"));
        assert!(said.as_ref().is_err_and(|said| said.contains(expected)), "{said:?}");
    }
    as_application(
        r#"curl -qsSf --noproxy '*' --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY \
            $ETCDCTL_ENDPOINTS/v3/auth/authenticate -d '{"name":"app","password":"b"}'"#,
    )
    .unwrap();
}

#[test]
fn admin_env_and_printed_commands_work_in_a_folder_with_a_space_and_a_quote() {
    let work = Directory::new();
    let data = work.path().join("it's my data");
    let variables =
        [("WORK", text(work.path())), ("DATA", text(&data)), ("BENCH", text(mainstay_bench()))];
    let serve = r#"exec mainstay serve --data-dir "$DATA" --secure-port=0 --listen-client-urls=https://127.0.0.1:0"#;
    let server = Mainstay::spawn(runbook::shell(serve, &variables));
    let run = |script: &str| runbook::run(&format!(r#"cd "$WORK"; {script}"#), &variables);
    let sourced = |command: &str| run(&format!(r#". "$DATA/admin.env"; {command}"#));

    wait_for("KUBECONFIG alone is enough", || {
        sourced("unset ETCDCTL_ENDPOINTS; mainstayctl top --total").is_ok()
    });
    wait_for("it has a history", || {
        sourced("mainstayctl history /registry/namespaces/default").is_ok()
    });
    for command in [
        "mainstayctl backup a",
        "mainstayctl export --to b",
        "mainstayctl top --total",
        r#""$BENCH" etcd --clients 1 --total 5"#,
        r#""$BENCH" kube --clients 1 --objects 2 --rate 20 --duration 1s --warmup 0s"#,
    ] {
        sourced(command).expect(command);
    }
    for flags in [
        format!("--endpoints {}", server.etcd),
        format!("--endpoints https://{}", server.etcd),
        format!(r#"--endpoints https://{} --cacert "$DATA/etcd-pki/ca.crt""#, server.etcd),
    ] {
        let said = run(&format!("mainstayctl backup c {flags}")).expect_err(&flags);
        assert!(said.contains("`. DATA_DIR/admin.env`"), "{flags}: {said}");
    }
    let said = run(r#"mainstayctl backup c --data-dir "$DATA""#).unwrap_err();
    let advice = said.split('`').nth(1).expect(&said);
    run(&format!("{advice}; mainstayctl backup c")).unwrap();

    assert!(server.stop().success());
    let said = run(r#"mainstayctl ca rotate start --data-dir "$DATA""#).unwrap();
    let next = said.lines().find_map(|line| line.strip_prefix("Next step: ")).expect(&said);
    assert!(run(next).unwrap().contains("rotate finish"));
    run(r#"eval "$(mainstayctl link "$DATA links")"; test -x "$KUBEBUILDER_ASSETS/etcd""#).unwrap();
}

#[test]
fn a_password_leaves_the_process_list() {
    // It never responds, so the command keeps running.
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    for flags in ["--user=root:s3cret", "--user root --password s3cret"] {
        let mut command = Command::new(mainstayctl());
        command.env("ETCDCTL_ENDPOINTS", listener.local_addr().unwrap().to_string());
        let mut child = command.arg("top").args(flags.split(' ')).spawn().unwrap();
        let _connection = listener.accept().unwrap();
        let listed = std::fs::read_to_string(format!("/proc/{}/cmdline", child.id())).unwrap();
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(listed.contains("--user") && !listed.contains("s3cret"), "{listed:?}");
    }
}

#[test]
fn join_takes_its_token_from_a_flag_or_else_the_variable() {
    let join = |script: &str| runbook::run(script, &[]).expect_err(script);
    assert!(join("mainstayctl join 127.0.0.1").contains("set ETCD_JOIN_TOKEN"));
    let said = join("ETCD_JOIN_TOKEN=mainstay1.cut mainstayctl join 127.0.0.1");
    assert!(said.contains("the token is incomplete"), "{said}");
    let said = join("ETCD_JOIN_TOKEN=mainstay1.cut mainstayctl join 127.0.0.1 --token-file absent");
    assert!(said.contains("absent: cannot read a token"), "{said}");
}
