//! A unified diff that matches Python's difflib, whose Go port kube-apiserver uses: it finds the
//! longest common block, then recurses on both sides.

use std::collections::HashMap;

/// Lines of context around a change.
const CONTEXT_LINES: usize = 3;
/// From this length on, very frequent lines do not start a common block.
const AUTOJUNK_MIN_LINES: usize = 200;

/// A range of lines in each text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Run {
    same: bool,
    old: (usize, usize),
    new: (usize, usize),
}

/// The unified diff of two texts; empty if they are equal.
pub(super) fn unified(old: &str, new: &str) -> String {
    let old: Vec<&str> = old.split('\n').collect();
    let new: Vec<&str> = new.split('\n').collect();
    let mut text = String::new();
    for group in groups(&runs(&old, &new)) {
        let first = group[0];
        let last = group[group.len() - 1];
        let old_range = range(first.old.0, last.old.1);
        let new_range = range(first.new.0, last.new.1);
        text += &format!("@@ -{old_range} +{new_range} @@\n");
        for run in group {
            let (mark_old, mark_new) = if run.same { (' ', None) } else { ('-', Some('+')) };
            push_lines(&old[run.old.0..run.old.1], mark_old, &mut text);
            if let Some(mark) = mark_new {
                push_lines(&new[run.new.0..run.new.1], mark, &mut text);
            }
        }
    }
    text
}

fn push_lines(lines: &[&str], mark: char, text: &mut String) {
    for line in lines {
        text.push(mark);
        text.push_str(line);
        text.push('\n');
    }
}

fn range(start: usize, end: usize) -> String {
    match end - start {
        1 => (start + 1).to_string(),
        0 => format!("{start},0"),
        length => format!("{},{length}", start + 1),
    }
}

/// Groups runs into hunks with context, merging nearby changes.
fn groups(runs: &[Run]) -> Vec<Vec<Run>> {
    let mut groups = Vec::new();
    let mut group: Vec<Run> = Vec::new();
    for (index, run) in runs.iter().enumerate() {
        let mut run = *run;
        let length = run.old.1 - run.old.0;
        if run.same {
            let is_first = index == 0;
            let is_last = index + 1 == runs.len();
            if !is_first && !is_last && length > 2 * CONTEXT_LINES {
                group.push(head(run));
                groups.push(std::mem::take(&mut group));
                run = tail(run);
            } else if is_first && length > CONTEXT_LINES {
                run = tail(run);
            } else if is_last && length > CONTEXT_LINES {
                run = head(run);
            }
        }
        group.push(run);
    }
    groups.push(group);
    groups.retain(|group| group.iter().any(|run| !run.same));
    groups
}

fn head(run: Run) -> Run {
    let end = |(start, _): (usize, usize)| (start, start + CONTEXT_LINES);
    Run { same: true, old: end(run.old), new: end(run.new) }
}

fn tail(run: Run) -> Run {
    let start = |(_, end): (usize, usize)| (end - CONTEXT_LINES, end);
    Run { same: true, old: start(run.old), new: start(run.new) }
}

/// Splits both texts into equal and differing runs.
fn runs(old: &[&str], new: &[&str]) -> Vec<Run> {
    let mut runs = Vec::new();
    let mut in_old = 0;
    let mut in_new = 0;
    for (old_start, new_start, length) in common_blocks(old, new) {
        if in_old < old_start || in_new < new_start {
            runs.push(Run { same: false, old: (in_old, old_start), new: (in_new, new_start) });
        }
        in_old = old_start + length;
        in_new = new_start + length;
        if length > 0 {
            runs.push(Run { same: true, old: (old_start, in_old), new: (new_start, in_new) });
        }
    }
    runs
}

/// The common blocks as old start, new start and length, followed by an empty block at the ends.
fn common_blocks(old: &[&str], new: &[&str]) -> Vec<(usize, usize, usize)> {
    let positions = positions(new);
    let mut blocks = Vec::new();
    let mut open = vec![((0, old.len()), (0, new.len()))];
    while let Some((in_old, in_new)) = open.pop() {
        let (old_start, new_start, length) = longest_block(old, new, &positions, in_old, in_new);
        if length == 0 {
            continue;
        }
        blocks.push((old_start, new_start, length));
        open.push(((in_old.0, old_start), (in_new.0, new_start)));
        open.push(((old_start + length, in_old.1), (new_start + length, in_new.1)));
    }
    blocks.sort_unstable();
    let mut joined: Vec<(usize, usize, usize)> = Vec::new();
    for (old_start, new_start, length) in blocks {
        match joined.last_mut() {
            Some(last) if last.0 + last.2 == old_start && last.1 + last.2 == new_start => {
                last.2 += length;
            }
            _ => joined.push((old_start, new_start, length)),
        }
    }
    joined.push((old.len(), new.len(), 0));
    joined
}

/// The positions of each line, without the very frequent lines of a long text.
fn positions<'a>(lines: &[&'a str]) -> HashMap<&'a str, Vec<usize>> {
    let mut positions: HashMap<&str, Vec<usize>> = HashMap::new();
    for (index, line) in lines.iter().enumerate() {
        positions.entry(line).or_default().push(index);
    }
    if lines.len() >= AUTOJUNK_MIN_LINES {
        let most = lines.len() / 100 + 1;
        positions.retain(|_, indexes| indexes.len() <= most);
    }
    positions
}

/// The first of the longest blocks of common lines within these ranges.
fn longest_block(
    old: &[&str],
    new: &[&str],
    positions: &HashMap<&str, Vec<usize>>,
    in_old: (usize, usize),
    in_new: (usize, usize),
) -> (usize, usize, usize) {
    mainstay_request::step();
    let mut best = (in_old.0, in_new.0, 0);
    // For each line of the new text, the length of the block that ends there and at the previous
    // old line.
    let mut lengths: HashMap<usize, usize> = HashMap::new();
    for (old_index, line) in old.iter().enumerate().take(in_old.1).skip(in_old.0) {
        let mut longer = HashMap::new();
        let indexes = positions.get(line).map_or(&[][..], Vec::as_slice);
        for new_index in indexes.iter().copied().filter(|at| (in_new.0..in_new.1).contains(at)) {
            let before = new_index.checked_sub(1).and_then(|index| lengths.get(&index));
            let length = before.copied().unwrap_or(0) + 1;
            longer.insert(new_index, length);
            if length > best.2 {
                best = (old_index + 1 - length, new_index + 1 - length, length);
            }
        }
        lengths = longer;
    }
    let (mut old_start, mut new_start, mut length) = best;
    while old_start > in_old.0 && new_start > in_new.0 && old[old_start - 1] == new[new_start - 1] {
        old_start -= 1;
        new_start -= 1;
        length += 1;
    }
    while old_start + length < in_old.1
        && new_start + length < in_new.1
        && old[old_start + length] == new[new_start + length]
    {
        length += 1;
    }
    (old_start, new_start, length)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hunks_have_context() {
        let old = "a\nb\nc\nd\ne\nf\ng\nh\ni\nj\nk\nl";
        for (new, expected) in [
            (old.to_owned(), ""),
            (old.replace('a', "x"), "@@ -1,4 +1,4 @@\n-a\n+x\n b\n c\n d\n"),
            (old.replace("\nf", ""), "@@ -3,7 +3,6 @@\n c\n d\n e\n-f\n g\n h\n i\n"),
            (
                old.replace('a', "x").replace('l', "y"),
                "@@ -1,4 +1,4 @@\n-a\n+x\n b\n c\n d\n@@ -9,4 +9,4 @@\n i\n j\n k\n-l\n+y\n",
            ),
        ] {
            assert_eq!(unified(old, &new), expected);
        }
        assert_eq!(unified("a", "b"), "@@ -1 +1 @@\n-a\n+b\n");
    }

    #[test]
    fn popular_lines_start_no_match() {
        let long: Vec<String> =
            (0..300).map(|i| if i % 2 == 0 { "{".to_owned() } else { i.to_string() }).collect();
        let old = long.join("\n");
        let new = old.replace("\n151\n", "\nx\n");
        let expected = "@@ -149,7 +149,7 @@\n {\n 149\n {\n-151\n+x\n {\n 153\n {\n";
        assert_eq!(unified(&old, &new), expected);
    }
}
