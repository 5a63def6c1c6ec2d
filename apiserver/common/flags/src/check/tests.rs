use std::ffi::OsString;

use mainstay_pki as pki;
use tempfile::TempDir;

use crate::Config;

/// A folder with the files that command lines name as `@NAME`.
struct Files(TempDir);

impl Files {
    fn new() -> Files {
        let directory = tempfile::tempdir().unwrap();
        let now = time::OffsetDateTime::now_utc();
        pki::prepare_for_etcd(directory.path(), &[], now).unwrap();
        let policy = "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata}]\n";
        std::fs::write(directory.path().join("policy"), policy).unwrap();
        let authorizers = "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthorizationConfiguration\n\
                           authorizers: [{type: RBAC, name: rbac}]\n";
        std::fs::write(directory.path().join("authorizers"), authorizers).unwrap();
        std::fs::write(directory.path().join("abac"), "{}").unwrap();
        Files(directory)
    }

    fn check(&self, line: &str) -> Result<Config, String> {
        let line = line
            .replace("PEER_PAIR", "--peer-cert-file=@server.crt --peer-key-file=@server.key")
            .replace("PAIR", "--cert-file=@server.crt --key-file=@server.key")
            + " --data-dir=@data";
        let folder = format!("{}/", self.0.path().display());
        let arguments =
            line.split_whitespace().map(|word| OsString::from(word.replace('@', &folder)));
        let checked = crate::read(&Vec::from_iter(arguments), &[]);
        assert!(!self.0.path().join("data").exists(), "{line}: the check has written");
        checked.map_err(|error| error.to_string())
    }

    /// `table` has a command line and a part of its error on each line.
    #[track_caller]
    fn assert_refused(&self, programs: &[&str], table: &str) {
        for (flags, expected) in table.trim().lines().map(|row| row.split_once(" => ").unwrap()) {
            for program in programs {
                let error = self.check(&format!("{program} {flags}")).err();
                let error = error.unwrap_or_else(|| panic!("{program} {flags} was accepted"));
                assert!(error.contains(expected), "{program} {flags}: {error}");
            }
        }
    }
}

const WITH_STORE: [&str; 3] = ["mainstay serve", "mainstay store", "etcd"];
const WITH_KUBERNETES: [&str; 3] = [
    "mainstay serve",
    "mainstay apiserver --etcd-servers=http://127.0.0.1:1",
    "kube-apiserver --etcd-servers=http://127.0.0.1:1 --service-account-signing-key-file=@ca.key",
];

#[test]
fn a_protection_that_cannot_apply_is_refused() {
    Files::new().assert_refused(
        &WITH_STORE,
        "
        --listen-client-urls=http://127.0.0.1:1 --client-cert-auth => needs an https://
        --listen-client-urls=unix://a --trusted-ca-file=@ca.crt => needs an https://
        --listen-client-urls=http://127.0.0.1:1 PAIR => --cert-file needs an https://
        --listen-client-urls=https://0.0.0.0:1,http://0.0.0.0:2 --client-cert-auth => does not protect http://0.0.0.0:2
        --listen-client-urls=https://0.0.0.0:1 --listen-client-http-urls=http://0.0.0.0:2 --client-cert-auth => does not protect
        --listen-client-urls=http://127.0.0.1:1 --require-etcd-certificate=always => cannot apply
        --listen-client-urls=https://127.0.0.1:1 --require-etcd-certificate=never --client-cert-auth => contradicts
        --listen-client-urls=https://127.0.0.1:1 PAIR --auto-tls => cannot be used with
        --listen-client-urls=https://127.0.0.1:1 --cert-file=@server.crt --key-file=@ca.key => key
        --listen-client-urls=https://127.0.0.1:1 --trusted-ca-file=@absent => --trusted-ca-file: 
        --listen-client-urls=https://127.0.0.1:1 --trusted-ca-file=@ca.key => no certificate in it
        PEER_PAIR --peer-trusted-ca-file=@ca.crt => needs an https:// URL in --listen-peer-urls
        --listen-peer-urls=https://0.0.0.0:1 PEER_PAIR => needs --peer-trusted-ca-file
        --listen-peer-urls=https://127.0.0.1:1 PEER_PAIR --peer-client-cert-auth => --peer-trusted-ca-file
        --listen-peer-urls=https://127.0.0.1:1 --peer-auto-tls --peer-trusted-ca-file=@ca.crt => verifies no member
        --listen-peer-urls=https://0.0.0.0:1,http://0.0.0.0:2 PEER_PAIR --peer-trusted-ca-file=@ca.crt => does not protect
        --require-etcd-certificate=auto --advertise-client-urls=http://127.0.0.1:2379 => default listener is https://
        --listen-client-urls=https://127.0.0.1:1,http://127.0.0.1:1 => a port of its own
        --listen-metrics-urls=http://127.0.0.1:2379 => a port of its own
        --cluster-init --listen-peer-urls=https://127.0.0.1:1 --advertise-client-urls=http://a:1 => default listener is https://
        --tls-min-version=TLS1.3 --tls-max-version=TLS1.2 => version
        --allow-local-users=no-such-user => no such user
        ",
    );
}

#[test]
fn a_setting_of_the_store_without_effect_is_refused() {
    let files = Files::new();
    files.assert_refused(
        &WITH_STORE,
        "
        --backup-interval=1h => --backup-interval needs --backup-dir
        --backup-include-keys => needs --backup-dir
        --unix-socket-mode=0660 => needs a unix://
        --auto-compaction-mode=revision => needs --auto-compaction-retention
        --compact-hash-check-time=1m => needs --feature-gates
        --compact-hash-check-time=0 => more than 0
        --distributed-tracing-address=a:1 => needs --enable-distributed-tracing
        --enable-distributed-tracing --distributed-tracing-sampling-rate=-1 => whole number
        --join-port=1 => needs --cluster-init or --join
        --feature-gates=InitialCoruptCheck=true => InitialCoruptCheck
        --advertise-client-urls=https://a => a host and a port
        --snapshot-count=many => invalid value
        --initial-cluster=other=http://a:1 => couldn't find local name
        ",
    );
    files.assert_refused(&["mainstay serve"], "--allow-local-users=1 => applies only to loopback");
}

#[test]
fn a_setting_of_kubernetes_without_effect_is_refused() {
    Files::new().assert_refused(
        &WITH_KUBERNETES,
        "
        --audit-log-path=@log => --audit-log-path needs --audit-policy-file
        --audit-policy-file=@policy => needs --audit-log-path or --audit-webhook-config-file
        --audit-log-maxage=1 => needs --audit-log-path
        --audit-policy-file=@policy --audit-log-path=@log --audit-log-mode=batch --audit-log-batch-buffer-size=0 => positive
        --oidc-groups-claim=groups => needs --oidc-issuer-url
        --oidc-issuer-url=https://a --oidc-client-id=b --oidc-groups-prefix=c => needs --oidc-groups-claim
        --oidc-issuer-url=https://a?b=c --oidc-client-id=b => query
        --oidc-issuer-url=https://a --oidc-client-id=b --service-account-issuer=https://a => is also
        --proxy-client-cert-file=@client.crt --proxy-client-key-file=@ca.key => --proxy-client-cert-file: 
        --kubelet-client-certificate=@client.crt --kubelet-client-key=@ca.key => --kubelet-client-certificate: 
        --authorization-config=@authorizers --authorization-policy-file=@abac => needs the authorizer ABAC
        --requestheader-allowed-names=proxy => needs --requestheader-client-ca-file
        --requestheader-client-ca-file=@ca.crt --client-ca-file=@ca.crt => shares a CA
        --requestheader-client-ca-file=@ca.crt --requestheader-uid-headers=X-Id => X-Remote-Uid
        --authorization-mode=AlwaysAllow --anonymous-auth => AlwaysAllow
        --authorization-mode=ABAC => policy file not passed
        --authorization-policy-file=@policy => without mode ABAC
        --authorization-mode=Webhook => config file not passed
        --authorization-webhook-config-file=@policy => without mode Webhook
        --authorization-mode=RBAC,Node,RBAC => more than once
        --authorization-webhook-version=v1 => needs --authorization-webhook-config-file
        --tls-cert-file=@server.crt --tls-private-key-file=@server.key --tls-san=a => cannot add names
        --kubelet-certificate-authority=@absent => --kubelet-certificate-authority: 
        --kubelet-preferred-address-types=InternalIp => InternalIP
        --feature-gates=NoSuchGate=true => unrecognized feature gate
        --feature-gates=ImageVolume=false --emulated-version=1.36 => locked
        --feature-gates=WatchList=false => changes nothing here
        --advertise-address=169.254.0.1 => link-local or multicast
        --advertise-address=ff02::1 --service-cluster-ip-range=fd00::/112 => link-local or multicast
        --runtime-config=aps/v1=false => no known API version
        --runtime-config=api/all=false => would serve nothing
        --runtime-config=api/all=false,api/v1=true => priority and fairness
        --controllers=*,deployment => not part of this server
        --endpoint-reconciler-type=leases => invalid value
        --kubernetes-service-node-port=80 => is not in --service-node-port-range
        --advertise-address=2001:db8::1 => different IP families
        --service-cluster-ip-range=10.0.0.0/24,10.1.0.0/24 => --service-cluster-ip-range
        --service-account-max-token-expiration=10m => between 1 hour
        --cors-allowed-origins=example.com => other hosts too
        --storage-backend=etcd2 => etcd3
        --apiserver-count=0 => invalid value
        ",
    );
}

#[test]
fn one_start_shows_every_error() {
    let error = Files::new().check("mainstay --backup-compress --oidc-groups-claim=a").err();
    assert_eq!(error.unwrap().lines().count(), 2);
}

#[test]
fn ordinary_settings_cause_no_warning() {
    let files = Files::new();
    for line in [
        "mainstay",
        "etcd --listen-client-urls=https://0.0.0.0:1,http://127.0.0.1:2 PAIR --trusted-ca-file=@ca.crt",
        "mainstay store --auto-tls=false --client-cert-auth=false --peer-client-cert-auth=false --backup-archive=false",
        "mainstay store --allow-local-users=root,7 --listen-peer-urls=https://127.0.0.1:1 PEER_PAIR",
        "mainstay --kubelet-certificate-authority=@data/pki/ca.crt --service-account-key-file=@data/pki/sa.pub",
        "mainstay --join=[fd00::1] --join-token-file=@token --advertise-address=fd00::2 --service-cluster-ip-range=10.96.0.0/16",
        "mainstay --feature-gates=InitialCorruptCheck=true,SidecarContainers=true --controllers=*,-deployment",
    ] {
        let config = files.check(line).unwrap_or_else(|error| panic!("{line}: {error}"));
        assert_eq!(config.warnings, [""; 0], "{line}");
    }
}

#[test]
fn what_the_operator_opens_by_name_causes_a_warning() {
    let files = Files::new();
    for (flags, expected) in [
        ("--listen-client-urls=http://0.0.0.0:1", "anyone who reaches this URL"),
        ("--listen-client-urls=https://0.0.0.0:1 PAIR", "anyone who reaches this URL"),
        ("--listen-peer-urls=http://0.0.0.0:1", "verifies no member"),
        ("--listen-peer-urls=https://0.0.0.0:1 --peer-auto-tls", "verifies no member"),
        (
            "store --require-etcd-certificate=auto --listen-client-urls=https://0.0.0.0:1,http://0.0.0.0:2",
            "anyone who reaches this URL",
        ),
        ("--runtime-config=api/legacy=false,api/alpha=false", "has no effect"),
        ("--trusted-ca-file=@data/pki/ca.crt", "give etcd a CA of its own"),
        (
            "--listen-peer-urls=https://0.0.0.0:1 PEER_PAIR --peer-trusted-ca-file=@ca.crt --client-ca-file=@ca.crt",
            "give the members a CA of their own",
        ),
    ] {
        let config =
            files.check(&format!("mainstay {flags}")).unwrap_or_else(|it| panic!("{flags}: {it}"));
        assert!(
            matches!(&config.warnings[..], [one] if one.contains(expected)),
            "{flags}: {:?}",
            config.warnings
        );
    }
}
