//! Finds the commit of a source tree: a checkout, an archive from `git archive`, or a crate from
//! `cargo package`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// `git archive` writes the commit into this file; see `.gitattributes`.
const OF_ARCHIVE: &str = "tools/packaging/commit.txt";
const OF_CRATE: &str = ".cargo_vcs_info.json";

/// What the programs are compiled from.
const SOURCES: [&str; 7] =
    ["Cargo.lock", "Cargo.toml", "apiserver", "bench", "engine", "raft", "tools"];

const HASH_DIGITS: usize = 12;

pub(crate) struct Found {
    pub(crate) commit: Option<String>,
    /// The files and directories whose change may change the commit.
    pub(crate) depends_on: Vec<PathBuf>,
}

pub(crate) fn find(root: &Path) -> Found {
    let mut depends_on = vec![root.join(OF_ARCHIVE), root.join(OF_CRATE)];
    let mut commit = depends_on.iter().find_map(|file| hash_in(&fs::read_to_string(file).ok()?));
    // Without its own `.git`, the tree may lie in the checkout of another project.
    if commit.is_none() && root.join(".git").exists() {
        commit = of_checkout(root);
        let branch = git(root, &["symbolic-ref", "HEAD"]).unwrap_or_else(|| "HEAD".to_owned());
        let references = ["HEAD", "logs/HEAD", &branch];
        let files = references.map(|name| git(root, &["rev-parse", "--git-path", name]));
        depends_on.extend(files.into_iter().flatten().map(|file| root.join(file)));
        depends_on.extend(SOURCES.map(|source| root.join(source)));
    }
    // Cargo would run the script at every build for a path that is missing.
    depends_on.retain(|path| path.exists());
    Found { commit, depends_on }
}

fn of_checkout(root: &Path) -> Option<String> {
    let hash = hash_in(&git(root, &["rev-parse", "HEAD"])?)?;
    let changes = git(root, &[&["status", "--porcelain", "--"], &SOURCES[..]].concat())?;
    Some(if changes.is_empty() { hash } else { hash + "-modified" })
}

/// The beginning of the first full hash in `text`.
fn hash_in(text: &str) -> Option<String> {
    let mut words = text.split(|letter: char| !letter.is_ascii_hexdigit());
    words.find(|word| word.len() >= 40).map(|hash| hash[..HASH_DIGITS].to_owned())
}

fn git(root: &Path, arguments: &[&str]) -> Option<String> {
    let mut git = Command::new("git");
    let output = git.current_dir(root).arg("--no-optional-locks").args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
