//! Tests of the whole program, against a mock with known behaviour and against a real etcd.
#![allow(clippy::unwrap_used)] // helpers of tests are tests

mod claims;
mod cluster;
mod conditions;
mod controllers;
mod etcd;
mod faults;
mod figures;
mod gate;
mod host;
mod kubernetes;
mod mock;
mod pages;
mod planted;
mod servers;
mod tail;

use std::path::Path;
use std::process::{Command, Output};

use mainstay_generator::servers::peer::{Peer, find};
use mainstay_generator::servers::server::{ScratchDirectory, Server};
use serde_json::Value;

/// Whether `program` is in PATH. Reports a skip if it is not.
fn has(program: &str) -> bool {
    let found = find(Path::new(program)).is_some();
    if !found {
        mainstay_test_support::skip(&format!("mainstay-bench with {program}"), "not in PATH");
    }
    found
}

fn scratch(label: &str) -> ScratchDirectory {
    ScratchDirectory::create(&std::env::temp_dir(), label).unwrap()
}

fn etcd(label: &str) -> Option<Server> {
    has("etcd").then(|| {
        let peer = Peer::parse("etcd=etcd:etcd").unwrap().locate().unwrap();
        Server::start(&peer, scratch(label)).unwrap()
    })
}

fn command(arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_mainstay-bench"));
    command.args(arguments.split_whitespace());
    command
}

/// Runs the program with the words of `arguments`.
fn bench(arguments: &str) -> Output {
    command(arguments).output().unwrap()
}

/// Runs the program in `directory`, checks its exit code, and returns what it printed.
#[track_caller]
fn bench_in(directory: &ScratchDirectory, code: i32, arguments: &str) -> String {
    let output = command(arguments).current_dir(directory.path()).output().unwrap();
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert_eq!(output.status.code(), Some(code), "{arguments}: {printed}");
    printed
}

fn read_json(path: &Path) -> Value {
    serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap()
}
