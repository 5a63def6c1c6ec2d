//! Installing and configuring: upstream command lines, certificates, the operator's commands and
//! the packages.

#![allow(clippy::unwrap_used)]

mod agent;
mod certificates;
mod chart;
mod configuration;
mod distributions;
mod drop_in;
mod egress;
mod external_etcd;
mod external_signer;
mod kubelets;
mod listeners;
mod manifests;
mod packages;
mod preflight;
mod release;
mod rotation;
mod stand_ins;
mod status;

use std::path::Path;
use std::process::{Command, Output};

use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::process::{Mainstay, mainstayctl};

/// `program` with the whitespace-separated arguments of `line`, in `directory`.
fn command(program: &Path, directory: &Path, line: &str) -> Command {
    let mut command = Command::new(program);
    command.current_dir(directory).args(line.split_whitespace());
    command
}

fn start(program: &Path, directory: &Path, line: &str) -> Mainstay {
    Mainstay::spawn(command(program, directory, line))
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn run(program: &Path, directory: &Path, line: &str) -> Output {
    command(program, directory, line).output().unwrap()
}

/// The output of a `mainstayctl` command that must succeed.
#[track_caller]
fn ctl(directory: &Path, line: &str) -> String {
    let output = run(mainstayctl(), directory, line);
    assert!(output.status.success(), "{line}: {}{}", text(&output.stdout), text(&output.stderr));
    text(&output.stdout)
}

/// All that a `mainstayctl` command prints, which must fail.
#[track_caller]
fn ctl_fails(directory: &Path, line: &str) -> String {
    let output = run(mainstayctl(), directory, line);
    let said = text(&output.stdout) + &text(&output.stderr);
    assert!(!output.status.success(), "{line}: {said}");
    said
}

/// kubectl with the kubeconfig `content`.
fn kubectl_with(directory: &Path, name: &str, content: &str) -> Kubectl {
    let directory = directory.join(name);
    std::fs::create_dir_all(&directory).unwrap();
    std::fs::write(directory.join("admin.kubeconfig"), content).unwrap();
    Kubectl::new(&directory)
}

fn has_kubectl(what: &str) -> bool {
    let is_present = kubectl::is_present();
    if !is_present {
        kubectl::skipped(what);
    }
    is_present
}
