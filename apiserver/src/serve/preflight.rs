//! The server's part of `mainstayctl preflight`, which runs `mainstay translate-flags`.
//!
//! It reads command lines as JSON, and prints their translation and what a start would say about
//! it. The files that the flags name are read. Nothing is written, and no port is opened.

use std::ffi::OsString;

use mainstay_kube::admission;
use mainstay_machinery::release::Release;
use serde_json::{Value, json};

use super::{ServeError, access, kubernetes, outbound, requests, telemetry};
use crate::cli::emulated_version::EmulatedVersion;
use crate::cli::sources::translate::{self, Deployment, Finding, Severity, Translation};
use crate::cli::{self, ServeConfig};

pub(super) const COMMAND: &str = "translate-flags";

pub(super) fn run() -> Result<(), ServeError> {
    let input: Value = serde_json::from_reader(std::io::stdin().lock()).map_err(|error| {
        ServeError::Flag(format!("{COMMAND} is for `mainstayctl preflight`: {error}"))
    })?;
    let text = |value: &Value| OsString::from(value.as_str().unwrap_or_default());
    let list = |name: &str| input[name].as_array().into_iter().flatten();
    let deployment = Deployment {
        etcd: list("etcd").map(text).collect(),
        etcd_environment: list("etcd_environment")
            .map(|one| (text(&one[0]), text(&one[1])))
            .collect(),
        kube_apiserver: list("kube_apiserver").map(text).collect(),
    };
    let mut translation = Translation::of(&deployment, input["data_dir"].as_str().unwrap_or("."));
    pin_release(&input, &mut translation);
    match cli::parse_serve(&translation.arguments()) {
        Ok(flags) => check(flags, &mut translation),
        Err(error) => translation.add(Severity::Error, "flags", translate::summary(&error)),
    }
    let finding = |Finding { severity, subject, detail }: &Finding| {
        let severity = format!("{severity:?}").to_lowercase();
        json!({"severity": severity, "subject": subject, "detail": detail})
    };
    let findings: Vec<Value> = translation.findings.iter().map(finding).collect();
    let Translation { settings, left_out, .. } = translation;
    println!("{}", json!({"settings": settings, "left_out": left_out, "findings": findings}));
    Ok(())
}

/// Sets the release that kube-apiserver serves now, unless the operator has chosen one.
fn pin_release(input: &Value, translation: &mut Translation) {
    const FLAG: &str = "emulated-version";
    let flag = translation.settings.get(FLAG).and_then(|values| values.last()).cloned();
    let of_tag = input["kube_apiserver_tag"]
        .as_str()
        .map(|tag| tag.split(['.', '-', '_']).take(2).collect::<Vec<_>>().join("."));
    let chosen = input["emulated_version"].as_str().map(str::to_owned);
    let source = if chosen.is_some() { "you have chosen" } else { "kube-apiserver serves" };
    let found = chosen.or(flag).or(of_tag);
    let parsed = found.as_deref().and_then(|text| EmulatedVersion::parse(text).ok());
    if let Some(release) = parsed.filter(|one| !one.is_approximate).and_then(|one| one.given()) {
        translation.settings.insert(FLAG.to_owned(), vec![release.to_string()]);
        return translation.add_flag(Severity::Note, FLAG, format!("{release}, which {source}"));
    }
    let (severity, problem) = match found {
        Some(text) => (Severity::Error, format!("kube-apiserver's release is {text:?}")),
        // Not a pod that runs, but a command line that was written down for this check.
        None if input["kube_apiserver_image"] == "" => {
            (Severity::Warning, "kube-apiserver has no image".to_owned())
        }
        None => (Severity::Error, "kube-apiserver's image has no tag".to_owned()),
    };
    let (oldest, newest) = (Release::OLDEST, Release::NEWEST);
    let detail = format!(
        "{problem}, and Mainstay serves {oldest} to {newest}. Give preflight --emulated-version \
         with the cluster's release or the next one; upgrade an older cluster first"
    );
    translation.add_flag(severity, FLAG, detail);
}

fn check(mut flags: ServeConfig, translation: &mut Translation) {
    for (name, reason) in flags.store.ignored.reasons().chain(flags.ignored.reasons()) {
        translation.add_flag(Severity::Warning, name, format!("no effect: {reason}"));
        translation.settings.remove(name);
    }
    let (api, notices) = kubernetes::api_options(&flags).unwrap_or_default();
    for warning in kubernetes::runtime_config_warnings(&api.runtime_config) {
        translation.add_flag(Severity::Warning, "runtime-config", warning);
    }
    for notice in notices {
        translation.add_flag(Severity::Warning, "feature-gates", notice.to_string());
    }
    if let Some(warning) = flags.api.emulated_version.warning() {
        translation.add_flag(Severity::Warning, "emulated-version", warning);
    }
    let tracers = [
        flags.store.tracing.tracer(),
        telemetry::kubernetes(flags.api.tracing_config_file.as_deref(), &Default::default()),
    ];
    for reason in tracers.into_iter().filter_map(Result::err) {
        translation.add(Severity::Warning, "tracing", format!("{reason}; tracing would be off"));
    }
    // These would be opened for writing.
    (flags.audit.audit_log_path, flags.audit.audit_webhook_config_file) = (None, None);
    let has_keys = flags.serving.tls_cert_file.is_some()
        && flags.authentication.service_account_signing_key_file.is_some();
    // A start stops at the first error, so the larger files are also read one by one.
    let results = [
        flags.store.cluster.check().map_err(ServeError::Cluster),
        flags.store.storage.retention().map(drop).map_err(ServeError::Retention),
        kubernetes::api_options(&flags).map(drop),
        outbound::egress(&flags.aggregation).map(drop),
        admission::Settings::read(&flags.admission, Default::default())
            .map(drop)
            .map_err(ServeError::Admission),
        access::authorization(&flags.authorization).map(drop),
        requests::audit(&flags.audit, &flags.store.data_dir).map(drop),
        requests::encryption(&flags.encryption).map(drop),
        if has_keys { kubernetes::kube_port(&flags, None).map(drop) } else { Ok(()) },
    ];
    for error in results.into_iter().filter_map(Result::err) {
        translation.add(Severity::Error, "startup", error.to_string());
    }
}
