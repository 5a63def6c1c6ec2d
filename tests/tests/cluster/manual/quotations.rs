//! The messages, alerts and tests that pages name.

use std::path::Path;

use super::{product_source, read};

#[test]
fn troubleshooting_quotes_real_messages() {
    let page = read("docs/how-to/troubleshooting.md");
    let source = product_source();
    let mut messages: Vec<&str> = page.lines().filter_map(|line| line.strip_prefix("> ")).collect();
    assert!(!messages.is_empty());
    let strings: Vec<&str> = source.lines().filter(|line| line.contains('"')).collect();
    messages.retain(|message| {
        !strings.iter().any(|line| message.split('…').all(|part| line.contains(part)))
    });
    assert!(messages.is_empty(), "not in the source: {messages:#?}");
}

#[test]
fn every_alert_has_an_action() {
    let rules = read("tools/monitoring/alerts.yaml");
    let page = read("docs/how-to/alerts.md");
    let alerts: Vec<&str> =
        rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).collect();
    let sections = page.split("\n## ").skip(1).filter(|section| section.contains("\n**Action:** "));
    let explained: Vec<&str> = sections.filter_map(|section| section.lines().next()).collect();
    assert!(!alerts.is_empty());
    assert_eq!(explained, alerts);
}

#[test]
fn every_guarantee_names_tests_that_exist() {
    let readme = read("README.md");
    let promises = readme.split("\n## ").find(|part| part.starts_with("Guarantees")).unwrap();
    for promise in promises.split("\n* ").skip(1) {
        assert!(promise.contains("guarantees.md#"), "no link to its tests: {promise}");
    }
    let page = Path::new("docs/reference/guarantees.md");
    for section in read(page).split("\n## ").skip(1) {
        let links =
            section.split("[`").filter_map(|rest| rest.split(')').next()?.split_once("`]("));
        let tests: Vec<_> = links.collect();
        assert!(!tests.is_empty(), "no test: {section}");
        for (name, file) in tests {
            let source: String = read(page.with_file_name(file)).split_whitespace().collect();
            assert!(source.contains(&format!("#[test]fn{name}()")), "{file} has no test {name}");
        }
    }
}
