//! Generates the lists of flags from the programs' `--help`.

use std::path::Path;
use std::process::Command;

use mainstay_tests::process::{binary, mainstay_bench, mainstayctl};

use super::{assert_generated, row, table};

#[derive(Default)]
struct Help {
    summary: String,
    usage: String,
    commands: Vec<String>,
    flags: Vec<Flag>,
}

struct Flag {
    topic: String,
    syntax: String,
    description: String,
}

fn help(program: &Path, command: &str) -> Help {
    let mut process = Command::new(program);
    // Help shows the values of variables, and wraps to the terminal's width.
    process.args(command.split_whitespace()).arg("--help").env_clear().env("COLUMNS", "10000");
    let output = process.output().unwrap();
    assert!(output.status.success(), "{command}: {output:?}");
    parse(&String::from_utf8(output.stdout).unwrap())
}

/// Reads both of clap's layouts: a description follows its flag on the same line, or on the next.
fn parse(text: &str) -> Help {
    /// Descriptions are indented further than this, and flags are not.
    const FLAG_INDENT: usize = 6;
    let (summary, rest) = text.split_once("Usage: ").unwrap();
    let (usage, rest) = rest.split_once("\n\n").unwrap();
    let mut help = Help { summary: summary.trim().into(), usage: usage.into(), ..Help::default() };
    let mut topic = None;
    for line in rest.lines().filter(|line| !line.trim().is_empty()) {
        let indent = line.len() - line.trim_start().len();
        let line = line.trim();
        let (name, description) = line.split_once("  ").unwrap_or((line, ""));
        match (topic, indent) {
            (_, 0) => topic = line.strip_suffix(':'),
            (Some("Commands"), ..=FLAG_INDENT) if name != "help" => help.commands.push(name.into()),
            (Some("Commands") | None, _) => {}
            (Some(topic), ..=FLAG_INDENT) => help.flags.push(Flag {
                topic: topic.into(),
                syntax: name.into(),
                description: description.into(),
            }),
            _ => help.flags.last_mut().unwrap().description.extend([" ", line]),
        }
    }
    help.flags.retain(|flag| !["-h, --help", "-V, --version"].contains(&&*flag.syntax));
    for flag in &mut help.flags {
        let words: Vec<&str> = flag.description.split_whitespace().collect();
        flag.description = words.join(" ").replace("=]", "]");
    }
    help
}

/// One section for each command at or below `command`.
fn sections(program: &Path, command: &str) -> String {
    let Help { summary, usage, commands, flags } = help(program, command);
    if !commands.is_empty() {
        return commands
            .iter()
            .map(|name| sections(program, &format!("{command} {name}")))
            .collect();
    }
    let heading = format!("##{command}\n\n{summary}\n\n```\n{usage}\n```");
    let rows = flags.iter().map(|flag| row(&[&format!("`{}`", flag.syntax), &flag.description]));
    table(&heading, &["Argument", "Meaning"]) + &rows.collect::<String>()
}

#[test]
fn the_tools_lists_are_current() {
    for (name, program) in [("mainstayctl", mainstayctl()), ("mainstay-bench", mainstay_bench())] {
        let page = format!(
            "# Commands and flags of {name}\n\n`{name} COMMAND --help` prints the same text.\n{}",
            sections(program, "")
        );
        assert_generated(&format!("flags-{name}.md"), &page);
    }
}

/// The server's commands share most flags, so each is listed once.
#[test]
fn the_servers_list_is_current() {
    let mut merged: Vec<(Flag, Vec<&str>)> = Vec::new();
    let commands = help(binary(), "").commands;
    for command in &commands {
        for flag in help(binary(), command).flags {
            let is_same =
                |one: &Flag| one.syntax == flag.syntax && one.description == flag.description;
            if let Some((_, commands)) = merged.iter_mut().find(|(one, _)| is_same(one)) {
                commands.push(command);
            } else {
                let last = merged.iter().rposition(|(one, _)| one.topic == flag.topic);
                merged.insert(last.map_or(merged.len(), |last| last + 1), (flag, vec![command]));
            }
        }
    }
    let mut page = String::from(
        "# Flags of mainstay\n\n`mainstay serve` serves both APIs, `mainstay store` only etcd, and \
         `mainstay apiserver` only Kubernetes.\n[Configuration](configuration.md) explains the \
         syntax, the environment variables and the configuration file.\n",
    );
    for topic in merged.chunk_by(|one, next| one.0.topic == next.0.topic) {
        // The flags without effect are one line of names.
        if let [(Flag { topic, syntax, description }, _)] = topic
            && description.is_empty()
        {
            page.extend(["\n## ", topic, "\n\n`", &syntax.replace(' ', "`, `"), "`\n"]);
            continue;
        }
        page += &table(&format!("## {}", topic[0].0.topic), &["Flag", "Commands", "Meaning"]);
        for (flag, commands) in topic {
            page += &row(&[&format!("`{}`", flag.syntax), &commands.join(", "), &flag.description]);
        }
    }
    assert_generated("flags-mainstay.md", &page);
}
