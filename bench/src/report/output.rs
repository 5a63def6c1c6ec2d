//! Writes the optional output files of a command.

use serde::Serialize;
use std::fs::File;
use std::io::Write;
use std::os::unix::fs::{MetadataExt, fchown};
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

/// Writes a page, which says below its title if the command has not reached its end.
pub(crate) fn write_page(
    path: &Option<PathBuf>,
    outcome: &Result<(), String>,
    page: impl FnOnce() -> String,
) -> Result<(), String> {
    let mut title_end = "</h1>\n".to_owned();
    // A server's log may follow the first line.
    let notice = unfinished(outcome).map(|why| {
        format!("Unfinished, so runs are missing: {}", why.lines().next().unwrap_or_default())
    });
    super::html::alarms(&mut title_end, notice.as_slice());
    write(path, || page().replacen("</h1>\n", &title_end, 1))
}

pub(crate) fn write_json(path: &Option<PathBuf>, value: &impl Serialize) -> Result<(), String> {
    let Some(target) = path else { return Ok(()) };
    let json = serde_json::to_string_pretty(value).map_err(|error| failure(target, &error))?;
    write(path, || json)
}

/// Results, with the reason why they are not all that the command was to measure.
#[derive(Serialize)]
struct Marked<T> {
    #[serde(flatten)]
    results: T,
    #[serde(skip_serializing_if = "Option::is_none")]
    unfinished: Option<String>,
}

fn in_progress() -> String {
    format!("process {} was killed or is still running", std::process::id())
}

/// Writes the results of a command, which are unfinished after an error or a signal.
pub(crate) fn conclude(
    path: &Option<PathBuf>,
    results: &impl Serialize,
    outcome: &Result<(), String>,
) -> Result<(), String> {
    write_json(path, &Marked { results, unfinished: unfinished(outcome) })
}

fn unfinished(outcome: &Result<(), String>) -> Option<String> {
    outcome.clone().and(mainstay_generator::interrupt::check()).err()
}

/// Marks an earlier result that a command is about to replace, so that it cannot pass for the new one.
pub(crate) fn mark_unfinished(path: &Path) {
    set_unfinished(path, &in_progress(), super::files::is_result);
}

/// Adds the error that ended a command to its last checkpoint, if the file is one.
pub(crate) fn add_error(path: &Path, error: &str) {
    set_unfinished(path, error, |document| document["unfinished"] == in_progress());
}

fn set_unfinished(path: &Path, reason: &str, applies: fn(&serde_json::Value) -> bool) {
    if path.is_file()
        && let Ok(mut document) = super::files::load(path)
        && applies(&document)
    {
        document["unfinished"] = reason.into();
        drop(replace(&Some(path.to_owned()), &document)); // the command reports its own errors
    }
}

/// Saves the results so far as unfinished, so that they outlast a failure or a kill.
pub(crate) fn checkpoint(path: &Option<PathBuf>, results: &impl Serialize) -> Result<(), String> {
    replace(path, &Marked { results, unfinished: Some(in_progress()) })
}

/// A pipe or a device is left for the final write, because it cannot be rewritten.
fn replace(path: &Option<PathBuf>, value: &impl Serialize) -> Result<(), String> {
    let is_plain = |path: &&Path| path.symlink_metadata().map_or(true, |found| found.is_file());
    let Some(target) = path.as_deref().filter(is_plain) else { return Ok(()) };
    let replace = || -> std::io::Result<()> {
        let old = target.metadata()?;
        let mut file = tempfile::NamedTempFile::new_in(target.parent().unwrap_or(target))?;
        file.write_all(&serde_json::to_vec_pretty(value)?)?;
        file.as_file().set_permissions(old.permissions())?;
        fchown(&file, Some(old.uid()), Some(old.gid()))?;
        // The kernel would otherwise write it back during the next run.
        file.as_file().sync_all()?;
        Ok(file.persist(target).map(drop)?)
    };
    // A new file, or one that cannot be replaced atomically, is written in place.
    replace().or_else(|_| write_json(path, value))
}
