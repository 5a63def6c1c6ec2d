//! Keeps the manual true: its examples, links, quotations and generated lists.

mod examples;
mod flags;
mod gates;
mod links;
mod metrics;
mod quotations;
mod style;

use std::fs;
use std::path::{Path, PathBuf};

/// The folders of the product's crates.
const PRODUCT: [&str; 5] = ["apiserver", "bench", "engine", "raft", "tools"];

fn project() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

/// The text of a file, by its path in the project.
fn read(path: impl AsRef<Path>) -> String {
    let path = project().join(path);
    let bytes = fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    String::from_utf8_lossy(&bytes).into_owned()
}

/// The files below a folder of the project, without build output. CI's copy has no `.git` to ask.
fn files(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(project().join(&folder)).unwrap().map(Result::unwrap) {
        let path = folder.as_ref().join(entry.file_name());
        let kind = entry.file_type().unwrap();
        if kind.is_file() {
            found.push(path);
        } else if kind.is_dir() && !path.ends_with("target") && !path.ends_with("__pycache__") {
            found.extend(files(path));
        }
    }
    found.sort();
    found
}

fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension().is_some_and(|found| found == extension)
}

/// The product's Rust source without tests and comments. Continued strings are joined.
fn product_source() -> String {
    let mut source = String::new();
    for path in PRODUCT.iter().flat_map(files) {
        if !has_extension(&path, "rs") || path.to_string_lossy().contains("tests") {
            continue;
        }
        let text = read(path);
        let lines = text.lines().take_while(|line| !line.ends_with("mod tests {")).map(str::trim);
        for line in lines.filter(|line| !line.starts_with("//")) {
            source.extend(line.strip_suffix('\\').map_or([line, "\n"], |start| [start, ""]));
        }
    }
    source
}

/// A row of a Markdown table. Outside backticks, the cells' text is not taken as markup.
fn row(cells: &[&str]) -> String {
    let mut row = String::from("|");
    for cell in cells {
        let mut is_code = false;
        row.push(' ');
        for character in cell.chars() {
            is_code ^= character == '`';
            if character == '|' || !is_code && "<*".contains(character) {
                row.push('\\');
            }
            row.push(character);
        }
        row += " |";
    }
    row + "\n"
}

/// The heading of a section, and the head of its table.
fn table(heading: &str, columns: &[&str]) -> String {
    format!("\n{heading}\n\n{}|{}\n", row(columns), "---|".repeat(columns.len()))
}

/// Compares a reference page with its generated text, or updates it.
#[track_caller]
fn assert_generated(name: &str, text: &str) {
    const UPDATE: &str =
        "MAINSTAY_TEST_UPDATE_DOCS=1 cargo test -p mainstay-tests --test cluster manual::";
    let path = project().join("docs/reference").join(name);
    let expected = format!("{text}\nThis page is generated. To update it, run `{UPDATE}`.\n");
    let found = fs::read_to_string(&path).unwrap_or_default();
    if found == expected {
        return;
    }
    if std::env::var_os("MAINSTAY_TEST_UPDATE_DOCS").is_none() {
        let difference = found.lines().zip(expected.lines()).find(|(old, new)| old != new);
        panic!("{name} is out of date; run `{UPDATE}`. The first difference: {difference:#?}");
    }
    fs::write(path, expected).unwrap();
}
