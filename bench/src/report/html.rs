//! The building blocks of pages. Every function escapes the text that it is given.

use crate::report::bars::escape;
use std::fmt::Write;

/// The number of series colours in the style sheet.
pub(crate) const COLOURS: usize = 8;

/// A table cell.
pub(crate) struct Cell {
    text: String,
    is_bad: bool,
}

impl Cell {
    pub(crate) fn plain(text: impl Into<String>) -> Self {
        Self::bad_if(false, text)
    }

    pub(crate) fn bad_if(is_bad: bool, text: impl Into<String>) -> Self {
        Self { text: text.into(), is_bad }
    }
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

pub(crate) fn paragraph(out: &mut String, text: &str) {
    let _ = writeln!(out, "<p class=\"soft\">{}</p>", escape(text));
}

pub(crate) fn alarms(out: &mut String, texts: &[String]) {
    for text in texts {
        let _ = writeln!(out, "<p class=\"alarm\">{}</p>", escape(text));
    }
}

pub(crate) fn cards(out: &mut String, cards: &[Card]) {
    out.push_str("<div class=\"grid-cards wide\">");
    out.extend(cards.iter().map(|card| card.0.as_str()));
    out.push_str("</div>\n");
}

/// A table whose first column holds the row headings.
pub(crate) fn table(out: &mut String, columns: &[&str], rows: impl Iterator<Item = Vec<Cell>>) {
    out.push_str("<div class=\"scroll\"><table><thead><tr>");
    out.extend(columns.iter().map(|column| format!("<th>{}</th>", escape(column))));
    out.push_str("</tr></thead><tbody>\n");
    for row in rows {
        out.push_str("<tr>");
        for (column, cell) in row.iter().enumerate() {
            let tag = if column == 0 { "th" } else { "td" };
            let class = if cell.is_bad { " class=\"bad\"" } else { "" };
            let _ = write!(out, "<{tag}{class}>{}</{tag}>", escape(&cell.text));
        }
        out.push_str("</tr>\n");
    }
    out.push_str("</tbody></table></div>\n");
}

/// The same table as lines for a terminal; none if it has no rows.
pub(crate) fn text_table(columns: &[&str], rows: impl Iterator<Item = Vec<Cell>>) -> Vec<String> {
    let head = columns.iter().map(|column| Cell::plain(*column)).collect();
    let rows: Vec<Vec<Cell>> = std::iter::once(head).chain(rows).collect();
    let width = |column: usize| rows.iter().map(|row| row[column].text.chars().count()).max();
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
