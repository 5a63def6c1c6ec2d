//! Writes the optional output files of a command.

use serde::Serialize;
use std::fs::File;
use std::path::{Path, PathBuf};

fn failure(path: &Path, error: &dyn std::fmt::Display) -> String {
    format!("cannot write {}: {error}", path.display())
}

/// Fails before a long run, instead of after it. Existing files are left as they are.
pub(crate) fn check_writable<const N: usize>(paths: [&Option<PathBuf>; N]) -> Result<(), String> {
    for path in paths.into_iter().flatten() {
        let checked = match File::create_new(path) {
            Ok(_) => std::fs::remove_file(path),
            // Opening a pipe would be seen by its reader.
            Err(_) if path.exists() && !path.is_file() && !path.is_dir() => Ok(()),
            Err(_) if path.exists() => File::options().append(true).open(path).map(drop),
            Err(error) => Err(error),
        };
        checked.map_err(|error| failure(path, &error))?;
    }
    Ok(())
}

pub(crate) fn write(
    path: &Option<PathBuf>,
    contents: impl FnOnce() -> String,
) -> Result<(), String> {
    let Some(path) = path else { return Ok(()) };
    std::fs::write(path, contents()).map_err(|error| failure(path, &error))
}

pub(crate) fn write_json(path: &Option<PathBuf>, value: &impl Serialize) -> Result<(), String> {
    let Some(target) = path else { return Ok(()) };
    let json = serde_json::to_string_pretty(value).map_err(|error| failure(target, &error))?;
    write(path, || json)
}
