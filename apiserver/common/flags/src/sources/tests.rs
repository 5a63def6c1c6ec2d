use super::*;
use crate::authorization::Mode;

fn read(line: &str, environment: &[(&str, &str)]) -> Result<Invocation, String> {
    let arguments: Vec<OsString> = line.split_whitespace().map(OsString::from).collect();
    let environment: Vec<_> =
        environment.iter().map(|(name, value)| (name.into(), value.into())).collect();
    parse(&arguments, &environment).map_err(|error| error.to_string())
}

fn store(line: &str, environment: &[(&str, &str)]) -> StoreFlags {
    match read(line, environment) {
        Ok(Invocation::Store(flags)) => *flags,
        other => panic!("{line}: {other:?}"),
    }
}

fn kubernetes(line: &str) -> ServeFlags {
    match read(line, &[]) {
        Ok(Invocation::Serve(flags)) => *flags,
        Ok(Invocation::Apiserver(flags)) => flags.serve,
        other => panic!("{line}: {other:?}"),
    }
}

/// Parses `line` with `--config-file` naming a file that holds `yaml`.
fn with_file(yaml: &str, line: &str) -> Result<Invocation, String> {
    let file = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
    std::fs::write(&file, yaml).unwrap();
    read(&format!("{line} --config-file {}", file.path().display()), &[])
}

/// The lists hold the name and the Go type of each flag of etcd 3.6 and kube-apiserver. etcd 3.7
/// adds none.
#[test]
fn every_upstream_flag_is_known_with_its_arity() {
    let mut problems = Vec::new();
    for (list, roles) in [
        (include_str!("etcd-flags.txt"), [Role::Store, Role::Serve]),
        (include_str!("kube-flags.txt"), [Role::Apiserver, Role::Serve]),
    ] {
        for role in roles {
            let command = definitions(role);
            for (name, kind) in list.lines().filter_map(|line| line.split_once(' ')) {
                let flag = settings::find(&command, name);
                let is_builtin = ["help", "version"].contains(&name);
                if !is_builtin
                    && flag.is_none_or(|flag| settings::is_switch(flag) != (kind == "bool"))
                {
                    problems.push(format!("{role:?} --{name} {kind}"));
                }
                if role == Role::Apiserver
                    && flag.map(settings::canonical_name).is_some_and(is_store_only)
                {
                    problems.push(format!("--{name} is refused without a store"));
                }
            }
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

#[test]
fn go_syntax_is_accepted() {
    let flags = store(
        "mainstay store -name a -name=b --data_dir d -pre-vote=F --client-cert-auth=1 \
         --auto-tls=false --cert-file c --key-file k --trusted-ca-file= --max-txn-ops 32768",
        &[],
    );
    assert_eq!((&*flags.name, &*flags.data_dir), ("b", Path::new("d")));
    assert!(!flags.cluster.pre_vote && flags.tls.client_cert_auth);
    assert_eq!(flags.tls.trusted_ca_file, None);
    assert!(read("mainstay store --pre-vote=maybe", &[]).unwrap_err().contains("maybe"));
    assert!(read("mainstay store --name", &[]).unwrap_err().contains("needs an argument"));
}

#[test]
fn repeated_lists_follow_the_program() {
    let flags = "--listen-client-urls=http://127.0.0.1:1 --listen-client-urls=http://127.0.0.1:2";
    assert_eq!(store(&format!("etcd {flags}"), &[]).etcd.listen_client_urls.len(), 1);
    assert_eq!(store(&format!("mainstay store {flags}"), &[]).etcd.listen_client_urls.len(), 2);
}

#[test]
fn variables_set_flags_and_must_agree_with_them() {
    let environment = [
        ("ETCD_NAME", "same"),
        ("ETCD_DATA_DIR", "d"),
        ("ETCD_PRE_VOTE", "0"),
        ("ETCD_CERT_FILE", ""),
        ("ETCD_VERSION", "3"),
    ];
    let flags = store("mainstay store --name same --pre-vote=false", &environment);
    assert_eq!((&*flags.name, &*flags.data_dir), ("same", Path::new("d")));
    assert!(!flags.cluster.pre_vote);
    assert_eq!(flags.given.notices, ["unrecognized environment variable ETCD_VERSION"]);
    let error = read("mainstay store --name other", &environment).unwrap_err();
    assert!(error.contains("ETCD_NAME contradicts --name"), "{error}");
}

#[test]
fn a_misspelt_variable_is_refused() {
    for (variable, expected) in [
        ("ETCD_NAEM", "did you mean ETCD_NAME?"),
        ("ETCD_DATADIR", "did you mean ETCD_DATA_DIR?"),
        ("ETCD_CLIENT_CERTS_AUTH", "did you mean ETCD_CLIENT_CERT_AUTH?"),
        ("ETCD_CERT_CLIENT_AUTH", "did you mean ETCD_CLIENT_CERT_AUTH?"),
        ("ETCD_CERT_AUTH", "did you mean ETCD_CLIENT_CERT_AUTH?"),
        ("ETCD_CLIENT_CERT_AUTH_ENABLED", "did you mean ETCD_CLIENT_CERT_AUTH?"),
        ("ETCD_CLIENT_CERTIFICATE_AUTH", "did you mean ETCD_CLIENT_CERT_AUTH?"),
        ("ETCD_TRUSTED_CA", "did you mean ETCD_TRUSTED_CA_FILE?"),
        ("ETCD_DATA_DIRECTORY", "did you mean ETCD_DATA_DIR?"),
        ("MAINSTAY_CLIENT_CERT_AUTH", "did you mean ETCD_CLIENT_CERT_AUTH?"),
        ("MAINSTAY_EMULATED_VERSON", "did you mean MAINSTAY_EMULATED_VERSION?"),
        ("ETCD_ANONYMOUS_AUTH", "--anonymous-auth has none"),
    ] {
        let error = read("mainstay", &[(variable, "true")]).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn the_variables_of_images_and_scripts_are_no_misspellings() {
    for name in ["HOME", "DATA", "IMAGE", "HOST_NAME", "UNSUPPORTED_ARCH", "STATIC_POD_VERSION"] {
        read("mainstay", &[(&format!("ETCD_{name}"), "a")]).unwrap();
    }
}

#[test]
fn the_variables_of_a_service_are_no_settings() {
    for service in ["ETCD", "ETCD_CLIENT", "ETCD_JOIN", "MAINSTAY", "MAINSTAY_SECURE"] {
        let variables = [
            ("SERVICE_HOST", "10.0.0.7"),
            ("SERVICE_PORT", "2379"),
            ("SERVICE_PORT_PEER", "2380"),
            ("PORT", "tcp://10.0.0.7:2379"),
            ("PORT_2379_TCP", "tcp://10.0.0.7:2379"),
            ("PORT_2379_TCP_ADDR", "10.0.0.7"),
        ]
        .map(|(name, value)| (format!("{service}_{name}"), value));
        let environment = variables.each_ref().map(|(name, value)| (name.as_str(), *value));
        let Ok(Invocation::Serve(flags)) = read("mainstay", &environment) else {
            panic!("{service}")
        };
        assert_eq!(flags.store.given.notices, [""; 0]);
    }
}

#[test]
fn an_image_chooses_the_default_data_directory() {
    let environment = [("MAINSTAY_DATA_DIR", "/volume")];
    for (line, expected) in [
        ("mainstay store", "/volume"),
        ("mainstay store --data-dir=d", "d"),
        ("etcd", "default.etcd"),
    ] {
        assert_eq!(store(line, &environment).data_dir, Path::new(expected));
    }
}

#[test]
fn the_configuration_file_has_etcds_format() {
    let yaml = "name: file\nwal-dir:\nsnapshot-count: 10000\nproxy: 'off'\ndiscovery:\n\
                listen-client-urls: http://127.0.0.1:1, http://127.0.0.1:2\n\
                watch-progress-notify-interval: 5000000000\nlog-outputs: [stderr]\n\
                client-transport-security:\n  cert-file: c\n  key-file: k\n  auto-tls: false\n";
    let Ok(Invocation::Store(flags)) = with_file(yaml, "etcd") else {
        panic!("{:?}", with_file(yaml, "etcd"))
    };
    assert_eq!((&*flags.name, &*flags.data_dir), ("file", Path::new("file.etcd")));
    assert_eq!(flags.etcd.listen_client_urls.len(), 2);
    assert_eq!(flags.etcd.watch_progress_notify_interval.as_secs(), 5);
    assert_eq!(flags.tls.cert_file, Some("c".into()));
    for (yaml, line, expected) in [
        ("client-cert-auht: true", "etcd", "unknown setting"),
        ("data-dir: a", "etcd --data-dir b", "contradicts"),
        ("name: a", "etcd --name b", "contradicts"),
        ("name: a\nname: b", "etcd", "merge them"),
        (
            "peer-transport-security: {cert-file: a}\npeer-transport-security: {}",
            "etcd",
            "merge them",
        ),
        (
            "client-cert-auth: true\nclient-transport-security: {client-cert-auth: false}",
            "etcd",
            "another key",
        ),
        ("cores: 1\n---\nclient-cert-auth: true", "etcd", "after `---`"),
        ("name: [a, b]", "etcd", "single value"),
        ("- a", "etcd", "mapping"),
        ("unix-socket-mode: 0660", "etcd", "in quotes"),
    ] {
        let error = with_file(yaml, line).unwrap_err();
        assert!(error.contains(expected), "{yaml}: {error}");
    }
}

#[test]
fn an_unknown_key_is_refused() {
    for (yaml, meant) in [
        ("oidc-required-claims: a=b", "oidc-required-claim"),
        ("backup_encrypt_to: age1", "backup-encrypt-to"),
        ("backup: {encryptTo: age1}", "backup-encrypt-to"),
        ("enable-admission-plugin: AlwaysPullImages", "enable-admission-plugins"),
        ("allow-priviledged: false", "allow-privileged"),
        ("--anonymous-auth: false", "anonymous-auth"),
        ("audit-log-pth: log", "audit-log-path"),
        ("snapshot-cont: 5", "snapshot-count"),
    ] {
        let error = with_file(yaml, "mainstay serve").unwrap_err();
        assert!(error.contains(&format!("did you mean {meant:?}")), "{yaml}: {error}");
    }
    for yaml in ["service-account-max-token-expiry: 1h", "audit-policy: a", "admission-plugins: a"]
    {
        assert!(with_file(yaml, "mainstay serve").unwrap_err().contains("unknown setting"));
    }
    with_file("---\ncores: 1\n---\n", "mainstay store").unwrap();
}

#[test]
fn a_duration_without_its_unit_is_refused() {
    let command = definitions(Role::Serve);
    let durations = command
        .get_arguments()
        .filter(|flag| flag.get_value_names().is_some_and(|names| names == ["DURATION"]));
    for name in durations.map(settings::canonical_name) {
        let said = with_file(&format!("{name}: 86400"), "mainstay serve").unwrap_err();
        assert!(said.contains("Add a unit, as in 86400s"), "{name}: {said}");
    }
    assert!(with_file("event-ttl: 3600000000000", "mainstay serve").is_ok());
}

#[test]
fn the_name_kube_apiserver_brings_its_defaults() {
    let flags = kubernetes("/bin/kube-apiserver --etcd-servers=127.0.0.1:2379");
    assert!(flags.serving.bind_address.is_unspecified() && !flags.api.allow_privileged);
    assert!(!flags.certificates.generate_ca);
    assert_eq!(flags.controllers, ["-*"]);
    assert_eq!(flags.authorization.authorization_mode, [Mode::Node, Mode::Rbac]);
}

#[test]
fn serve_accepts_only_its_own_store_as_etcd_servers() {
    let own = "mainstay --listen-client-urls=https://0.0.0.0:2379 --etcd-cafile=c";
    kubernetes(&format!("{own} --etcd-servers=https://127.0.0.1:2379"));
    let error = read(&format!("{own} --etcd-servers=https://192.0.2.1:2379"), &[]).unwrap_err();
    assert!(error.contains("mainstay apiserver"), "{error}");
}

#[test]
fn short_help_fits_one_screen_and_long_help_has_topics() {
    for program in ["mainstay", "mainstay store", "mainstay apiserver", "etcd", "kube-apiserver"] {
        let short = read(&format!("{program} -h"), &[]).unwrap_err();
        assert!(
            short.lines().count() <= 24 && short.lines().all(|line| line.len() <= 80),
            "{short}"
        );
        let long = read(&format!("{program} --help"), &[]).unwrap_err();
        assert!(long.contains("\nCertificates and TLS:\n"), "{long}");
    }
    assert!(read("etcd --version", &[]).unwrap_err().starts_with("etcd Version: 3.7."));
    assert!(read("kube-apiserver --version", &[]).unwrap_err().starts_with("Kubernetes v1."));
}
