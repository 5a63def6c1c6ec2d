//! Links between pages, and the paths of pages that other files name.

use std::path::{Path, PathBuf};

use super::{PRODUCT, files, has_extension, project, read};

fn project_files() -> Vec<PathBuf> {
    let others = [".ci", ".github", "docs", "tests"];
    let top = std::fs::read_dir(project()).unwrap().map(|entry| entry.unwrap().file_name().into());
    let pages = top.filter(|path: &PathBuf| has_extension(path, "md"));
    PRODUCT.iter().chain(&others).flat_map(files).chain(pages).collect()
}

/// A page without its code blocks.
fn prose(page: &Path) -> String {
    read(page).split("\n```").step_by(2).collect()
}

/// The anchor that GitHub gives a heading.
fn anchor(heading: &str) -> String {
    let title = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    title.chars().filter(|one| one.is_alphanumeric() || "-_".contains(*one)).collect()
}

/// Whether `link` leads from `page` to a file, and to a heading if it names one.
fn resolves(page: &Path, link: &str) -> bool {
    let (file, fragment) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { page.to_owned() } else { page.with_file_name(file) };
    let is_named = |line: &str| line.starts_with('#') && anchor(line) == fragment;
    project().join(&target).exists()
        && (fragment.is_empty() || prose(&target).lines().any(is_named))
}

#[test]
fn links_and_anchors_resolve() {
    let mut broken = Vec::new();
    for page in project_files().iter().filter(|path| has_extension(path, "md")) {
        for link in prose(page).split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
            if !link.contains("://") && !resolves(page, link) {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

/// In comments, help texts, messages, scripts, units and alerts.
#[test]
fn pages_that_files_name_exist() {
    let mut broken = Vec::new();
    for file in project_files() {
        let text = read(&file).replace("/usr/share/doc/mainstay/", "docs/");
        for rest in text.split("docs/").skip(1) {
            let mut words =
                rest.split(|one: char| !one.is_alphanumeric() && !"-_/.#".contains(one));
            let path = words.next().unwrap().trim_end_matches('.');
            if path.contains(".md") && !resolves(Path::new("docs/README.md"), path) {
                broken.push(format!("{}: {path}", file.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn the_index_lists_every_page() {
    let index = read("docs/README.md");
    for page in files("docs").iter().filter(|path| has_extension(path, "md")) {
        let link = format!("]({})", page.strip_prefix("docs").unwrap().display());
        assert!(page.ends_with("README.md") || index.contains(&link), "{}", page.display());
    }
}
