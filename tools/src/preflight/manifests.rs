//! Finds etcd and kube-apiserver among the kubelet's static pods, and their command lines as they
//! would be outside their containers.

use std::fs::{self};
use std::path::{Path, PathBuf};

use mainstay_machinery::codec::yaml;
use serde::Deserialize;

use super::{Finding, Severity};
use crate::failure::Failure;

const PROGRAMS: [&str; 2] = ["etcd", "kube-apiserver"];

/// The kubelet's own limit for a manifest.
const MANIFEST_BYTES: u64 = 10 << 20;

#[derive(Default)]
pub(super) struct Program {
    pub(super) image: String,
    pub(super) arguments: Vec<String>,
    pub(super) environment: Vec<(String, String)>,
    pub(super) manifest: Option<Manifest>,
}

impl Program {
    /// The tag in `HOST:PORT/NAME:TAG@DIGEST`.
    pub(super) fn tag(&self) -> Option<&str> {
        let name = self.image.split('@').next()?.rsplit('/').next()?;
        Some(name.split_once(':')?.1)
    }
}

/// The static pod that runs a program.
pub(super) struct Manifest {
    pub(super) path: PathBuf,
    pub(super) document: serde_json::Value,
    /// The program's position among the containers.
    pub(super) container: usize,
}

pub(super) struct ControlPlane {
    /// Empty if etcd runs elsewhere.
    pub(super) etcd: Program,
    pub(super) kube_apiserver: Program,
}

#[derive(Deserialize)]
struct Pod {
    spec: Spec,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Spec {
    containers: Vec<Container>,
    init_containers: Vec<Container>,
    volumes: Vec<Volume>,
    host_aliases: Vec<serde_json::Value>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Container {
    name: String,
    image: String,
    command: Vec<String>,
    args: Vec<String>,
    env: Vec<Variable>,
    volume_mounts: Vec<Mount>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Variable {
    name: String,
    value: String,
    value_from: Option<serde_json::Value>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Mount {
    name: String,
    mount_path: PathBuf,
    sub_path: PathBuf,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Volume {
    name: String,
    host_path: Option<HostPath>,
}

#[derive(Deserialize)]
struct HostPath {
    path: PathBuf,
}

pub(super) fn read(
    paths: &[PathBuf],
    findings: &mut Vec<Finding>,
) -> Result<ControlPlane, Failure> {
    let mut found: [Option<(PathBuf, Program)>; 2] = [None, None];
    for file in files(paths)? {
        let name = file.display().to_string();
        let (spec, document) = match parse(&file) {
            Ok((pod, document)) => (pod.spec, document),
            // The kubelet skips such a file too.
            Err(reason) if !paths.contains(&file) && !is_named_after_program(&file) => {
                findings.push(Finding::new(Severity::Warning, name, format!("skipped: {reason}")));
                continue;
            }
            Err(reason) => return Err(Failure::other(format!("{name}: {reason}"))),
        };
        for (program, found) in PROGRAMS.iter().zip(&mut found) {
            let Some(position) = spec.containers.iter().position(|one| one.runs(program)) else {
                continue;
            };
            if let Some((earlier, _)) = found {
                return Err(Failure::other(format!(
                    "both {} and {name} run {program}, and the kubelet may use either. Move the \
                     copy out of the directory",
                    earlier.display()
                )));
            }
            let container = &spec.containers[position];
            let mut warn = |detail| findings.push(Finding::new(Severity::Warning, &name, detail));
            differences(&spec, container, program).into_iter().for_each(&mut warn);
            let own = container.outside(program, &spec, &mut warn);
            let own = own.map_err(|why| Failure::other(format!("{name}: {why}")))?;
            let manifest =
                Manifest { path: file.clone(), document: document.clone(), container: position };
            *found = Some((file.clone(), Program { manifest: Some(manifest), ..own }));
        }
    }
    let [etcd, kube_apiserver] = found.map(|found| found.map(|(_, program)| program));
    let Some(kube_apiserver) = kube_apiserver else {
        let paths: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
        return Err(Failure::other(format!(
            "no pod in {} runs kube-apiserver; give a control plane machine's static pods with \
             --manifests",
            paths.join(" or ")
        )));
    };
    if etcd.is_none() {
        let detail = "it has no manifest here, so the store gets Mainstay's default flags";
        findings.push(Finding::new(Severity::Warning, "etcd", detail));
    }
    Ok(ControlPlane { etcd: etcd.unwrap_or_default(), kube_apiserver })
}

/// The files that the kubelet reads: in a directory, all but the hidden ones.
fn files(paths: &[PathBuf]) -> Result<Vec<PathBuf>, Failure> {
    let mut files = Vec::new();
    for path in paths {
        let failed = Failure::file("reading", path);
        if !path.metadata().map_err(&failed)?.is_dir() {
            files.push(path.clone());
            continue;
        }
        for entry in fs::read_dir(path).map_err(&failed)? {
            let entry = entry.map_err(&failed)?;
            if !entry.file_name().as_encoded_bytes().starts_with(b".") && entry.path().is_file() {
                files.push(entry.path());
            }
        }
    }
    files.sort();
    files.dedup();
    Ok(files)
}

fn is_named_after_program(file: &Path) -> bool {
    PROGRAMS.iter().any(|program| file.ends_with(format!("{program}.yaml")))
}

fn parse(file: &Path) -> Result<(Pod, serde_json::Value), String> {
    let text =
        mainstay_text::read_at_most(file, MANIFEST_BYTES).map_err(|error| error.to_string())?;
    let document = yaml::parse_untyped(text.as_bytes()).map_err(|error| error.to_string())?;
    let mut document = serde_json::to_value(document).map_err(|error| error.to_string())?;
    if document["kind"] != "Pod" {
        return Err(format!("its `kind` is {}, not \"Pod\"", document["kind"]));
    }
    remove_nulls(&mut document);
    let pod = serde_path_to_error::deserialize(&document).map_err(|error| error.to_string())?;
    Ok((pod, document))
}

/// To Kubernetes, a field without a value is absent.
fn remove_nulls(value: &mut serde_json::Value) {
    match value {
        serde_json::Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(remove_nulls);
        }
        serde_json::Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        _ => {}
    }
}

/// What the pod has besides its command line, and the configuration has not.
fn differences(spec: &Spec, container: &Container, program: &str) -> Vec<String> {
    let mut found = Vec::new();
    for other in spec.containers.iter().chain(&spec.init_containers) {
        if other.name != container.name {
            found.push(format!("the container {} ends with this pod", other.name));
        }
    }
    if !spec.host_aliases.is_empty() {
        found.push("add its hostAliases to /etc/hosts".to_owned());
    }
    let is_flag = |name: &str| program == "etcd" && name.starts_with("ETCD_");
    for Variable { name, .. } in container.env.iter().filter(|one| !is_flag(&one.name)) {
        found.push(format!("the variable {name} is not part of the configuration"));
    }
    found
}

impl Container {
    fn runs(&self, program: &str) -> bool {
        self.name == program || self.command.first().is_some_and(|first| is_program(first, program))
    }

    /// The command line with its variables expanded, and with the machine's paths.
    fn outside(
        &self,
        program: &str,
        spec: &Spec,
        warn: &mut impl FnMut(String),
    ) -> Result<Program, String> {
        if let Some(first) = self.command.first().filter(|first| !is_program(first, program)) {
            return Err(format!("{program} is started through {first}, so its flags are unknown"));
        }
        let mut environment = Vec::new();
        for Variable { name, value, value_from } in &self.env {
            let reference = format!("$({name})");
            if value_from.is_none() {
                environment.push((name.clone(), expand(value, &environment)));
            } else if name.starts_with("ETCD_") || self.words().any(|one| one.contains(&reference))
            {
                return Err(format!("only the kubelet knows the value of {name}; write it out"));
            }
        }
        let mut to_host = |text: &str| self.with_host_paths(text, spec, warn);
        let arguments = self.words().map(|word| to_host(&expand(word, &environment))).collect();
        let environment = environment.into_iter().map(|(name, value)| (name, to_host(&value)));
        Ok(Program {
            image: self.image.clone(),
            arguments,
            environment: environment.collect(),
            manifest: None,
        })
    }

    fn words(&self) -> impl Iterator<Item = &String> {
        self.command.iter().skip(1).chain(&self.args)
    }

    /// Replaces the paths in a flag or value that a volume has at another place.
    fn with_host_paths(&self, text: &str, spec: &Spec, warn: &mut impl FnMut(String)) -> String {
        let part = |part: &str| {
            let path = part.trim_end_matches(['=', ',']);
            let mounts = self.volume_mounts.iter().filter(|one| one.mount_path.is_absolute());
            let inside = mounts.filter_map(|mount| {
                Some((mount, Path::new(path).strip_prefix(&mount.mount_path).ok()?))
            });
            let host =
                inside.min_by_key(|(_, rest)| rest.as_os_str().len()).and_then(|(mount, rest)| {
                    let volume = spec.volumes.iter().find(|volume| volume.name == mount.name)?;
                    let host = volume.host_path.as_ref()?.path.join(&mount.sub_path).join(rest);
                    Some(host.components().collect::<PathBuf>())
                });
            let Some(host) = host.filter(|host| host != Path::new(path)) else {
                return part.to_owned();
            };
            let host = host.display();
            warn(format!("{path} is {host} on the machine; paths within it are not adapted"));
            format!("{host}{}", &part[path.len()..])
        };
        text.split_inclusive(['=', ',']).map(part).collect()
    }
}

fn is_program(path: &str, program: &str) -> bool {
    Path::new(path).ends_with(program)
}

/// Expands `$(NAME)` and `$$` as the kubelet does. An unknown name stays as it is.
fn expand(text: &str, environment: &[(String, String)]) -> String {
    let mut expanded = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('$') {
        let reference = after.strip_prefix('(').and_then(|after| after.split_once(')'));
        let known = reference.and_then(|(name, after)| {
            let (_, value) = environment.iter().rfind(|(own, _)| own == name)?;
            Some((value.as_str(), after))
        });
        let (value, after) = known.unwrap_or(("$", after.strip_prefix('$').unwrap_or(after)));
        expanded.extend([before, value]);
        rest = after;
    }
    expanded + rest
}
