//! Has the linker put the server's hot functions next to each other.
//!
//! A request runs about a thousand functions. Spread over all of its code, nearly each costs a TLB miss.
//! `hot-functions.txt` names them by patterns, and one that no longer matches has no effect.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

/// Tells cargo the linker's arguments. Only for release builds, since matching takes some seconds.
pub(crate) fn configure() -> io::Result<()> {
    if variable("PROFILE") != "release" {
        return Ok(());
    }
    let patterns = include_str!("hot-functions.txt").lines().filter(|line| !line.starts_with('#'));
    let hot: String = patterns.map(|pattern| format!("*(.text.{pattern})\n")).collect();
    let script = PathBuf::from(variable("OUT_DIR")).join("hot-functions.ld");
    // The symbol tells `.ci/linkage` that the script was used.
    fs::write(
        &script,
        format!(
            "SECTIONS {{ .text : {{\nmainstay_hot_functions = .;\n{hot}*(.text .text.*) }} }} INSERT AFTER .fini;\n"
        ),
    )?;
    if linker_accepts(&script)? {
        println!("cargo::rustc-link-arg-bin=mainstay=-T{}", script.display());
    } else {
        println!(
            "cargo::warning=this linker cannot order functions; with lld or GNU ld, the server needs less CPU time"
        );
    }
    Ok(())
}

/// Links an empty program with the script.
fn linker_accepts(script: &Path) -> io::Result<bool> {
    let source = script.with_file_name("empty.rs");
    fs::write(&source, "fn main() {}")?;
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.arg(&source).arg("-o").arg(source.with_extension(""));
    rustc.args(["--target", &variable("TARGET"), &format!("-Clink-arg=-T{}", script.display())]);
    rustc.args(variable("CARGO_ENCODED_RUSTFLAGS").split_terminator('\x1f'));
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    Ok(rustc.output()?.status.success())
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_else(|error| panic!("cargo's variable {name}: {error}"))
}
