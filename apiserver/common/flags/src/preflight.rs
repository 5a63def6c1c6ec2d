//! The server's part of `mainstayctl preflight`, which runs `mainstay translate-flags`.
//!
//! It reads command lines as JSON, and prints their translation and what a start would say about
//! it. The files that the flags name are read. Nothing is written, and no port is opened.

use std::ffi::OsString;

use mainstay_machinery::release::Release;
use serde_json::{Value, json};

use crate::emulated_version::EmulatedVersion;
use crate::sources::translate::{self, Deployment, Finding, Severity, Translation};
use crate::{Error, Invocation, sources};

pub const COMMAND: &str = "translate-flags";

/// The output for this input.
pub fn translate(input: &Value) -> Value {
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
    pin_release(input, &mut translation);
    check(&mut translation);
    let finding = |Finding { severity, subject, detail }: &Finding| {
        let severity = format!("{severity:?}").to_lowercase();
        json!({"severity": severity, "subject": subject, "detail": detail})
    };
    let findings: Vec<Value> = translation.findings.iter().map(finding).collect();
    let Translation { settings, left_out, .. } = translation;
    json!({"settings": settings, "left_out": left_out, "findings": findings})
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
    let oldest = Release::OLDEST;
    let newest = Release::NEWEST;
    let detail = format!(
        "{problem}, and Mainstay serves {oldest} to {newest}. Give preflight --emulated-version \
         with the cluster's release or the next one; upgrade an older cluster first"
    );
    translation.add_flag(severity, FLAG, detail);
}

fn check(translation: &mut Translation) {
    if let Ok(Invocation::Serve(flags)) = sources::parse(&translation.arguments(), &[]) {
        for (name, reason) in flags.store.ignored.reasons().chain(flags.ignored.reasons()) {
            translation.add_flag(Severity::Warning, name, format!("no effect: {reason}"));
            translation.settings.remove(name);
        }
    }
    let (severity, texts) = match crate::read(&translation.arguments(), &[]) {
        Ok(config) => (Severity::Warning, config.warnings),
        Err(Error::Refused(errors)) => (Severity::Error, errors),
        Err(Error::Usage(error)) => {
            return translation.add(Severity::Error, "flags", translate::summary(&error));
        }
    };
    for text in &texts {
        let about_flag =
            text.split_once(": ").filter(|(flag, _)| flag.starts_with("--") && !flag.contains(' '));
        let (subject, detail) = about_flag.unwrap_or(("startup", text));
        translation.add(severity, subject, detail);
    }
}
