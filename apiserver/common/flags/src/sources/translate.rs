//! Joins the command lines of an etcd and its kube-apiserver into the settings of one `mainstay
//! serve`, and finds the flags that change their meaning on the way.

use std::collections::BTreeMap;
use std::ffi::OsString;

use clap::Command;
use clap::error::ErrorKind;

use super::settings::{self, Settings, Source};
use super::{Program, Role, adapt, config_file, defaults, definitions, environment, go_flags};
use crate::remote::SHARED_FLAGS;

const IN_PROCESS: &str = "the store is in the same process";
const NEW_CLUSTER: &str = "the imported data starts a new cluster of this member alone";

/// Flags that describe the old deployment, and why the new one has no use for them.
const LEFT_OUT: [(&str, &str); 10] = [
    ("data-dir", "etcd's directory stays as it is, and Mainstay gets its own"),
    ("wal-dir", "the import writes the log into the data directory"),
    ("config-file", "its settings are included"),
    ("initial-cluster", NEW_CLUSTER),
    ("initial-cluster-state", NEW_CLUSTER),
    ("force-new-cluster", NEW_CLUSTER),
    ("etcd-servers", IN_PROCESS),
    ("etcd-cafile", IN_PROCESS),
    ("etcd-certfile", IN_PROCESS),
    ("etcd-keyfile", IN_PROCESS),
];

/// Flags that are honored with another meaning.
const DIFFERENT: [(&str, &str); 2] = [
    ("quota-backend-bytes", "it limits live keys and values, not the size of a file"),
    ("audit-log-path", "the server's user must be able to write there"),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Severity {
    /// The server would not start, or not with the same data or security.
    Error,
    /// It would behave differently.
    Warning,
    /// Only its configuration differs.
    Note,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Finding {
    pub(crate) severity: Severity,
    pub(crate) subject: String,
    pub(crate) detail: String,
}

/// The values of each flag, by its name.
pub(crate) type Values = BTreeMap<String, Vec<String>>;

/// The command lines, without the programs' names.
pub(crate) struct Deployment {
    pub(crate) etcd: Vec<OsString>,
    pub(crate) etcd_environment: Vec<(OsString, OsString)>,
    pub(crate) kube_apiserver: Vec<OsString>,
}

#[derive(Default)]
pub(crate) struct Translation {
    pub(crate) settings: Values,
    /// What is not among the settings, though a flag gave it.
    pub(crate) left_out: Values,
    pub(crate) findings: Vec<Finding>,
}

impl Translation {
    pub(crate) fn of(deployment: &Deployment, data_dir: &str) -> Translation {
        let mut translation = Translation::default();
        let etcd = translation.etcd(deployment);
        let kubernetes = translation.kube_apiserver(&deployment.kube_apiserver);
        let serve = definitions(Role::Serve);
        let etcd = translation.keep(&serve, etcd);
        let kubernetes = translation.keep(&serve, kubernetes);
        translation.join(etcd, kubernetes);
        translation.settings.insert("data-dir".to_owned(), vec![data_dir.to_owned()]);
        translation
    }

    /// The settings as a command line.
    pub(crate) fn arguments(&self) -> Vec<OsString> {
        let flags = self.settings.iter().flat_map(|(name, values)| {
            values.iter().map(move |value| OsString::from(format!("--{name}={value}")))
        });
        ["mainstay", "serve"].map(OsString::from).into_iter().chain(flags).collect()
    }

    pub(crate) fn add(&mut self, severity: Severity, subject: &str, detail: impl Into<String>) {
        let finding = Finding { severity, subject: subject.to_owned(), detail: detail.into() };
        if !self.findings.contains(&finding) {
            self.findings.push(finding);
        }
    }

    pub(crate) fn add_flag(&mut self, severity: Severity, name: &str, detail: impl Into<String>) {
        self.add(severity, &format!("--{name}"), detail);
    }

    fn etcd(&mut self, deployment: &Deployment) -> Settings {
        let command = definitions(Role::Store);
        let mut settings = self.scan(&command, "etcd", &deployment.etcd);
        if let Err(reason) =
            environment::merge(&mut settings, &deployment.etcd_environment, &command, Role::Store)
        {
            self.add(Severity::Error, "etcd", reason);
        }
        // Beside a file, etcd ignores its flags and variables.
        if let Some(path) = settings.last("config-file").map(OsString::from) {
            match config_file::read(path.as_ref(), &command, Role::Store) {
                Ok(file) => settings = file,
                Err(reason) => self.add_flag(Severity::Error, "config-file", reason),
            }
            settings.push("config-file", path, Source::CommandLine);
        }
        settings.settle(&command, Program::Etcd);
        self.adapt(&mut settings, "etcd", Role::Store);
        settings
    }

    fn kube_apiserver(&mut self, arguments: &[OsString]) -> Settings {
        let command = definitions(Role::Apiserver);
        let mut settings = self.scan(&command, "kube-apiserver", arguments);
        settings.settle(&command, Program::KubeApiserver);
        // `mainstay serve` has other defaults, so kube-apiserver's are written out.
        let has_cert_dir = settings.has("cert-dir");
        if let Err(reason) = defaults::apply(&mut settings, Program::KubeApiserver, Role::Apiserver)
        {
            self.add(Severity::Error, "kube-apiserver", reason);
        }
        if !settings.has("authorization-mode") && !settings.has("authorization-config") {
            let detail =
                "it is not set, so AlwaysAllow gives way to Node,RBAC, and clients need roles";
            self.add_flag(Severity::Warning, "authorization-mode", detail);
        }
        if !has_cert_dir && settings.has("tls-cert-file") {
            settings.remove("cert-dir");
        }
        self.adapt(&mut settings, "kube-apiserver", Role::Apiserver);
        settings
    }

    fn adapt(&mut self, settings: &mut Settings, program: &str, role: Role) {
        if let Err(reason) = adapt::apply(settings, role) {
            self.add(Severity::Error, program, reason);
        }
        for notice in std::mem::take(&mut settings.notices) {
            self.add(Severity::Warning, program, notice);
        }
    }

    /// Reads one flag at a time, to find all that are unknown.
    fn scan(&mut self, command: &Command, program: &str, mut rest: &[OsString]) -> Settings {
        let mut settings = Settings::default();
        while let Some(first) = rest.first() {
            let mut length = 1;
            let scanned = go_flags::scan(command, &rest[..1]).or_else(|_| {
                length = rest.len().min(2);
                go_flags::scan(command, &rest[..length])
            });
            match scanned.map(|scanned| (scanned.unknown, scanned.settings)) {
                Ok((None, scanned)) => settings.list.extend(scanned.list),
                Ok((Some(unknown), _)) => {
                    let detail = format!("Mainstay does not know this argument of {program}");
                    self.add(Severity::Error, &unknown.to_string_lossy(), detail);
                    let is_value = |next: &OsString| !next.as_encoded_bytes().starts_with(b"-");
                    let has_value = first.as_encoded_bytes().contains(&b'=');
                    length += usize::from(!has_value && rest.get(1).is_some_and(is_value));
                }
                Err(reason) => self.add(Severity::Error, program, reason),
            }
            rest = &rest[length..];
        }
        settings
    }

    /// The settings that `mainstay serve` accepts and needs.
    fn keep(&mut self, serve: &Command, settings: Settings) -> Values {
        let mut retained = Values::new();
        for setting in settings.list {
            let name = setting.name;
            let value = setting.value.to_string_lossy().into_owned();
            let reason_in = |table: &[(&str, &'static str)]| {
                table.iter().find(|(own, _)| *own == name).map(|(_, reason)| *reason)
            };
            let values = if let Some(reason) = reason_in(&LEFT_OUT) {
                self.add_flag(Severity::Note, &name, format!("left out: {reason}"));
                &mut self.left_out
            } else if let Some(reason) = refusal(serve, &name, &value) {
                self.add_flag(Severity::Error, &name, reason);
                &mut self.left_out
            } else {
                if let Some(reason) = reason_in(&DIFFERENT) {
                    self.add_flag(Severity::Warning, &name, reason);
                }
                &mut retained
            };
            values.entry(name).or_default().push(value);
        }
        retained
    }

    /// Some flags have one value for both APIs.
    fn join(&mut self, mut etcd: Values, mut kubernetes: Values) {
        if let Some(gates) = etcd.remove("feature-gates") {
            kubernetes.entry("feature-gates".to_owned()).or_default().extend(gates);
        }
        for name in SHARED_FLAGS.iter().filter(|name| !["feature-gates", "v"].contains(name)) {
            let detail = match (etcd.get(*name), kubernetes.get(*name)) {
                (own, other) if own == other => continue,
                (_, Some(_)) => "kube-apiserver's value also applies to the etcd API",
                (_, None) => "etcd's value also applies to the Kubernetes API",
            };
            self.add_flag(Severity::Warning, name, detail);
        }
        // The cluster of the old flags may have had other members.
        if let Some(urls) = etcd.get("initial-advertise-peer-urls") {
            let name = etcd.get("name").and_then(|names| names.last());
            let member = |url| format!("{}={url}", name.map_or("default", String::as_str));
            let members: Vec<_> =
                urls.iter().flat_map(|urls| urls.split(',')).map(member).collect();
            etcd.insert("initial-cluster".to_owned(), vec![members.join(",")]);
        }
        etcd.extend(kubernetes);
        self.settings = etcd;
    }
}

/// Why `mainstay serve` refuses a flag with this value, whatever the other flags are.
fn refusal(serve: &Command, name: &str, value: &str) -> Option<String> {
    match name {
        "etcd-servers-overrides" => {
            return Some(
                "an import copies one etcd; keep them all, with `mainstay apiserver`".into(),
            );
        }
        "etcd-prefix" if value.trim_matches('/') != "registry" => {
            return Some("`mainstay serve` uses /registry; use `mainstay apiserver`".into());
        }
        _ => {}
    }
    let Some(flag) = settings::find(serve, name) else {
        return Some("`mainstay serve` does not have it; use `mainstay apiserver`".into());
    };
    let command = serve.clone().no_binary_name(true);
    if let Err(error) = command.try_get_matches_from([format!("--{name}={value}")])
        && matches!(error.kind(), ErrorKind::InvalidValue | ErrorKind::ValueValidation)
    {
        return Some(summary(&error));
    }
    let unreadable = settings::names_input(flag).then(|| std::fs::File::open(value).err());
    unreadable.flatten().map(|error| format!("{value}: {error}"))
}

/// A parser's error on one line, without its usage.
pub(crate) fn summary(error: &clap::Error) -> String {
    let text = error.to_string();
    let first = text.trim_start_matches("error: ").split("\n\n").next().unwrap_or_default();
    first.split_whitespace().collect::<Vec<_>>().join(" ")
}
