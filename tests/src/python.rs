//! Runs Python test programs, with one virtual environment per requirements file.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// An interpreter with the packages of `tests/python/{name}_requirements.txt`, created once and
/// cached in the target directory. `modules` must be importable.
pub fn interpreter(name: &str, modules: &str) -> Result<PathBuf, String> {
    let environment = crate::process::target_directory().join(format!("{name}-python"));
    let python = environment.join("bin/python");
    let has_packages = || {
        let mut command = Command::new(&python);
        command.args(["-c", &format!("import {modules}")]).stderr(Stdio::null());
        command.status().is_ok_and(|status| status.success())
    };
    if has_packages() {
        return Ok(python);
    }
    let run = |command: &mut Command, what: &str| match command.output() {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(format!("{what}: {}", String::from_utf8_lossy(&output.stderr).trim())),
        Err(error) => Err(format!("{what}: {error}")),
    };
    run(Command::new("python3").args(["-m", "venv"]).arg(&environment), "python3 -m venv")?;
    let mut pip = Command::new(&python);
    pip.args(["-m", "pip", "install", "--quiet", "--requirement"]);
    pip.arg(folder().join(format!("{name}_requirements.txt")));
    run(&mut pip, "pip install")?;
    if has_packages() { Ok(python) } else { Err("the packages can't be imported".to_owned()) }
}

/// Runs a program of `tests/python` and returns the number of `ok ...` lines, one per passed check.
pub fn run(python: &Path, program: &str, arguments: &[&str]) -> usize {
    let output = Command::new(python)
        .arg(folder().join(program))
        .args(arguments)
        .output()
        .expect("the program runs");
    let stdout = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{stdout}{errors}");
    stdout.lines().filter(|line| line.starts_with("ok ")).count()
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("python")
}
