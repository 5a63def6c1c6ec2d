//! Runs the `sh` blocks of the pages whose examples need one unprivileged server, and compares their
//! output with the `text` block that follows. The pages about real nodes run in tests/deployment.

use std::process::Command;

use mainstay_tests::migration::text;
use mainstay_tests::process::{Directory, Mainstay, mainstay_bench};

use super::read;
use crate::runbook::{blocks, shell};
use crate::support::{has_programs, wait_for};

/// Ends an example that waits for something that never happens.
const TIMEOUT: &str = "180s";

/// The `sh` blocks of a page, each with the output that the page shows for it.
fn examples(path: &str) -> Vec<(String, String)> {
    let page = format!("\n## Introduction\n{}", read(path));
    let with_output = |(_, script): (&str, &str)| {
        let rest = page.split_once(&format!("{script}```\n```text\n")).unwrap_or_default().1;
        (script.to_owned(), rest.split("```").next().unwrap().to_owned())
    };
    let examples: Vec<_> = blocks(&page).into_iter().map(with_output).collect();
    assert!(examples.iter().any(|(_, shown)| !shown.is_empty()), "{path} shows no output");
    examples
}

/// The words of a line, without the numbers, ages, ports and absolute paths, which vary.
fn stable_words(line: &str) -> Vec<&str> {
    let is_stable = |word: &&str| {
        !word.starts_with(|first: char| first.is_ascii_digit())
            && !word.contains("://")
            && !word.contains("mainstay-data")
    };
    line.split_whitespace().filter(is_stable).collect()
}

/// The output must have the lines that are shown, in their order.
#[track_caller]
fn assert_shows(script: &str, output: &str, shown: &str) {
    let mut lines = output.lines().map(stable_words);
    for expected in shown.lines().map(stable_words) {
        assert!(lines.any(|line| line == expected), "{script}lacks {expected:?} in:\n{output}");
    }
}

/// A reader's working directory, and the server that runs there.
struct Terminal {
    server: Option<Mainstay>,
    directory: Directory,
}

impl Terminal {
    fn new() -> Terminal {
        Terminal { server: None, directory: Directory::new() }
    }

    /// A shell that has sourced the `admin.env` of the running server.
    fn shell(&self, script: &str) -> Command {
        let home = self.directory.path();
        let mut banner = self.server.iter().flat_map(|server| server.banner.lines());
        let data = banner.find_map(|line| line.trim().strip_prefix("data directory:"));
        let source = data.map_or("", |_| r#". "$SERVED/admin.env"; "#);
        let variables = [("HOME", text(home)), ("SERVED", data.unwrap_or_default().trim())];
        let mut shell = shell(&format!("{source}{script}"), &variables);
        shell.current_dir(home);
        shell
    }

    /// Replaces the server with one on free ports, and returns its banner.
    fn serve(&mut self, command: &str) -> String {
        assert!(self.server.take().is_none_or(|server| server.stop().success()));
        let ports = "--secure-port=0 --listen-client-urls=https://127.0.0.1:0";
        let server = Mainstay::spawn(self.shell(&format!("exec {} {ports}", command.trim())));
        let banner = self.server.insert(server).banner.clone();
        let mut probe = self.shell("kubectl get --raw /readyz");
        wait_for("the server is ready", || probe.output().unwrap().status.success());
        banner
    }

    fn run(&self, script: &str) -> String {
        let etcd = self.server.as_ref().map_or("", |server| &server.etcd);
        let script = &script.replace("127.0.0.1:2379", etcd);
        let mut shell = self.shell(&format!("timeout {TIMEOUT} bash -eu -c \"$SCRIPT\" 2>&1"));
        let result = shell.env("SCRIPT", script).output().unwrap();
        let output = String::from_utf8_lossy(&result.stdout).into_owned();
        assert!(result.status.success(), "{script}{}:\n{output}", result.status);
        output
    }
}

/// Runs a page from top to bottom. One that starts no server gets the default one.
fn follow(path: &str) {
    if !has_programs(path, &["kubectl", "etcdctl"]) {
        return;
    }
    let examples = examples(path);
    let mut terminal = Terminal::new();
    let is_server = |script: &str| script.starts_with("mainstay serve");
    if !examples.iter().any(|(script, _)| is_server(script)) {
        terminal.serve("mainstay serve");
    }
    for (script, shown) in &examples {
        let output = if is_server(script) { terminal.serve(script) } else { terminal.run(script) };
        assert_shows(script, &output, shown);
    }
}

#[test]
fn readme_and_first_steps() {
    follow("README.md");
    follow("docs/tutorials/first-steps.md");
}

#[test]
fn how_to_guides() {
    let pages = "access admission aggregation audit custom-resources encryption troubleshooting \
                 webhooks-and-policies";
    for page in pages.split(' ') {
        follow(&format!("docs/how-to/{page}.md"));
    }
}

#[test]
fn reference_pages() {
    for page in "controllers etcd fairness features memory metrics resources versions".split(' ') {
        follow(&format!("docs/reference/{page}.md"));
    }
}

/// The Go program is not compiled. `deployment::release` starts a server with its flags.
#[test]
fn envtest_links_and_workflow() {
    let page = "docs/tutorials/envtest.md";
    follow(page);
    if has_programs("the envtest workflow", &["actionlint"]) {
        let page = read(page);
        let terminal = Terminal::new();
        let workflow = page.split("```").find_map(|block| block.strip_prefix("yaml\n")).unwrap();
        std::fs::write(terminal.directory.path().join("test.yaml"), workflow).unwrap();
        terminal.run("actionlint test.yaml");
    }
}

/// Shorter than on the page, and at a rate that suits a busy machine. Units and warnings
/// vary, so only the labels that the page explains are compared.
#[test]
fn first_benchmark() {
    let page = "docs/tutorials/first-benchmark.md";
    if !has_programs(page, &["etcd"]) {
        return;
    }
    let [(script, shown)] = &examples(page)[..] else { panic!("a command is not run") };
    let script = script
        .replace("mainstay-bench", &format!("'{}'", text(mainstay_bench())))
        .replace("--duration 10s", "--duration 2s --warmup 0s --idle 0s --allow-errors")
        .replace("--rate 500", "--rate 20");
    let terminal = Terminal::new();
    let output = terminal.run(&script);
    for label in ["2/2", "p50", "× floor", "p99", "CPU each", "Conditions", "Floor", "Privileges"]
    {
        assert!(shown.contains(label) && output.contains(label), "{label}: {output}");
    }
    assert!(terminal.directory.path().join("report.html").exists());
}
