//! The build script of the package `mainstay`: tells its programs their commit, and orders the
//! functions of the server.
//!
//! No library crate has such a script, so a new commit recompiles only the programs' `main`.

mod commit;
mod link_order;

use std::path::Path;

fn main() -> std::io::Result<()> {
    println!("cargo::rerun-if-env-changed=MAINSTAY_COMMIT");
    let found = commit::find(Path::new("."));
    for path in found.depends_on {
        println!("cargo::rerun-if-changed={}", path.display());
    }
    // The compiler sees the caller's variable unless the script sets it.
    if let Some(commit) = found.commit.filter(|_| std::env::var_os("MAINSTAY_COMMIT").is_none()) {
        println!("cargo::rustc-env=MAINSTAY_COMMIT={commit}");
    }
    link_order::configure()
}
