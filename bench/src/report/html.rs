//! The building blocks of pages. Every function escapes the text that it is given.

use mainstay_generator::conditions::Record;
use mainstay_generator::result::unit::Unit;
use mainstay_generator::servers::machine::MachineInfo;
use mainstay_generator::servers::peer::PeerInfo;
use std::fmt::Write;

/// The number of series colours in the style sheet.
pub(crate) const COLOURS: usize = 8;

/// Text made safe for HTML.
#[must_use]
pub(crate) fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// The page up to its first section: the title, the machine, and each server with its colour.
#[must_use]
pub(crate) fn head(title: &str, machine: &MachineInfo, peers: &[PeerInfo]) -> String {
    let mut out = format!(
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\
         <title>{title}</title><style>{}</style></head><body><main>\n<h1>{title}</h1>\n",
        include_str!("page.css"),
        title = escape(title),
    );
    let MachineInfo { processor, cores, kernel, filesystem, .. } = machine;
    let filesystem = filesystem.split(" (").next().unwrap_or_default();
    paragraph(&mut out, &format!("{processor}, {cores} cores, {kernel}, {filesystem}."));
    out.push_str("<ul class=\"legend\">");
    for (colour, peer) in (0..COLOURS).cycle().zip(peers) {
        let _ = write!(
            out,
            "<li class=\"key key{colour}\"><i></i><span>{} <span class=\"soft\">{}</span></span></li>",
            escape(&peer.name),
            escape(&peer.version)
        );
    }
    out.push_str("</ul>\n");
    out
}

/// The conditions of the measurements, if they are known.
pub(crate) fn conditions(out: &mut String, record: Option<&Record>) {
    if let Some(record) = record {
        definitions(out, record.details());
        alarms(out, &record.warnings());
    }
}

/// What is needed to repeat the measurement, and the end of the page.
pub(crate) fn foot(out: &mut String, machine: &MachineInfo, peers: &[PeerInfo]) {
    heading(out, "Machine and commands");
    let rows = [
        ("Memory", Unit::Bytes.format(machine.memory_bytes as f64)),
        ("File system", machine.filesystem.clone()),
        ("Measured with", format!("mainstay-bench {}", machine.tool_version)),
    ];
    definitions(out, rows.into_iter().filter(|_| machine.memory_bytes > 0));
    out.push_str("<dl>");
    let servers = peers.iter().map(|peer| (peer.name.as_str(), &peer.command));
    for (name, command) in [("Command", &machine.command)].into_iter().chain(servers) {
        if !command.is_empty() {
            let _ =
                write!(out, "<dt>{}</dt><dd><code>{}</code></dd>", escape(name), escape(command));
        }
    }
    out.push_str("</dl>\n</main></body></html>\n");
}

/// How a cell's value compares with what it should be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Judgement {
    Good,
    Bad,
    /// Within the noise.
    Even,
}

/// A table cell. A terminal shows only its text.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Cell {
    text: String,
    judgement: Option<Judgement>,
    /// A smaller line below the text.
    note: String,
    /// The colour of the server that it names.
    colour: Option<usize>,
}

impl Cell {
    pub(crate) fn plain(text: impl Into<String>) -> Self {
        Self { text: text.into(), ..Self::default() }
    }

    pub(crate) fn judged(judgement: Judgement, text: impl Into<String>) -> Self {
        Self { judgement: Some(judgement), ..Self::plain(text) }
    }

    pub(crate) fn bad_if(is_bad: bool, text: impl Into<String>) -> Self {
        Self { judgement: is_bad.then_some(Judgement::Bad), ..Self::plain(text) }
    }

    pub(crate) fn with_note(self, note: String) -> Self {
        Self { note, ..self }
    }

    pub(crate) fn with_colour(self, colour: usize) -> Self {
        Self { colour: Some(colour % COLOURS), ..self }
    }

    fn write(&self, out: &mut String, tag: &str) {
        let _ = match (self.colour, self.judgement) {
            (Some(colour), _) => write!(out, "<{tag} class=\"key key{colour}\"><i></i>"),
            (None, Some(Judgement::Good)) => write!(out, "<{tag} class=\"good\">"),
            (None, Some(Judgement::Bad)) => write!(out, "<{tag} class=\"bad\">"),
            (None, Some(Judgement::Even)) => write!(out, "<{tag} class=\"even\">"),
            (None, None) => write!(out, "<{tag}>"),
        };
        out.push_str(&escape(&self.text));
        if !self.note.is_empty() {
            let _ = write!(out, "<small>{}</small>", escape(&self.note));
        }
        let _ = write!(out, "</{tag}>");
    }
}

/// A table whose first column holds the row headings.
pub(crate) fn table(out: &mut String, columns: &[&str], rows: impl Iterator<Item = Vec<Cell>>) {
    out.push_str("<div class=\"scroll\"><table><thead><tr>");
    out.extend(columns.iter().map(|column| format!("<th>{}</th>", escape(column))));
    out.push_str("</tr></thead><tbody>\n");
    for row in rows {
        // The first server begins a group of rows.
        let begins_group = row.first().is_some_and(|cell| cell.colour == Some(0));
        out.push_str(if begins_group { "<tr class=\"group\">" } else { "<tr>" });
        for (column, cell) in row.iter().enumerate() {
            cell.write(out, if column == 0 { "th" } else { "td" });
        }
        out.push_str("</tr>\n");
    }
    out.push_str("</tbody></table></div>\n");
}

/// The same table as lines for a terminal; none if it has no rows.
pub(crate) fn text_table(columns: &[&str], rows: impl Iterator<Item = Vec<Cell>>) -> Vec<String> {
    let head = columns.iter().map(|column| Cell::plain(*column)).collect();
    let rows: Vec<Vec<Cell>> = std::iter::once(head).chain(rows).collect();
    let width = |column: usize| {
        rows.iter().filter_map(|row| Some(row.get(column)?.text.chars().count())).max()
    };
    let widths: Vec<_> = (0..columns.len()).filter_map(width).collect();
    let line = |row: &Vec<Cell>| {
        let cells =
            row.iter().zip(&widths).enumerate().map(|(column, (cell, width))| match column {
                0 => format!("  {:<width$}", cell.text),
                _ => format!("  {:>width$}", cell.text),
            });
        cells.collect()
    };
    rows.iter().filter(|_| rows.len() > 1).map(line).collect()
}

/// The columns of a table that has one for each server.
pub(crate) fn server_columns(peers: &[PeerInfo]) -> Vec<&str> {
    [""].into_iter().chain(peers.iter().map(|peer| peer.name.as_str())).collect()
}

/// A row of a heading and plain values.
pub(crate) fn row(title: &str, values: impl IntoIterator<Item = String>) -> Vec<Cell> {
    [Cell::plain(title)].into_iter().chain(values.into_iter().map(Cell::plain)).collect()
}

/// A rendered chart in its frame; empty if there was nothing to draw.
pub(crate) struct Card(String);

impl Card {
    pub(crate) fn new(title: &str, hint: &str, svg: &str) -> Self {
        if svg.is_empty() {
            return Self(String::new());
        }
        Self(format!(
            "<div class=\"card\"><h3>{}</h3><p>{}</p>{svg}</div>",
            escape(title),
            escape(hint)
        ))
    }
}

pub(crate) fn heading(out: &mut String, text: &str) {
    let _ = writeln!(out, "<h2>{}</h2>", escape(text));
}

pub(crate) fn subheading(out: &mut String, text: &str) {
    let _ = writeln!(out, "<h3 class=\"part\">{}</h3>", escape(text));
}

pub(crate) fn paragraph(out: &mut String, text: &str) {
    let _ = writeln!(out, "<p class=\"soft\">{}</p>", escape(text));
}

pub(crate) fn alarms(out: &mut String, texts: &[String]) {
    for text in texts {
        let _ = writeln!(out, "<p class=\"alarm\">{}</p>", escape(text));
    }
}

/// The same as [`alarms`], as lines for a terminal.
pub(crate) fn text_alarms(texts: &[String]) -> impl Iterator<Item = String> {
    texts
        .iter()
        .map(|text| format!("warning: {}", mainstay_generator::result::summary::printable(text)))
}

pub(crate) fn cards(out: &mut String, cards: &[Card]) {
    grid(out, "wide", cards);
}

/// Cards below each other, each as wide as the page.
pub(crate) fn full_cards(out: &mut String, cards: &[Card]) {
    grid(out, "full", cards);
}

/// A part of the page that is closed until the reader opens it.
pub(crate) fn folded(out: &mut String, title: &str, contents: impl FnOnce(&mut String)) {
    let _ = write!(out, "<details><summary>{}</summary>", escape(title));
    contents(out);
    out.push_str("</details>\n");
}

fn grid(out: &mut String, class: &str, cards: &[Card]) {
    let _ = write!(out, "<div class=\"grid-cards {class}\">");
    out.extend(cards.iter().map(|card| card.0.as_str()));
    out.push_str("</div>\n");
}

pub(crate) fn definitions<'a>(
    out: &mut String,
    entries: impl IntoIterator<Item = (&'a str, String)>,
) {
    out.push_str("<dl>");
    for (name, text) in entries {
        let _ = write!(out, "<dt>{}</dt><dd>{}</dd>", escape(name), escape(&text));
    }
    out.push_str("</dl>\n");
}
