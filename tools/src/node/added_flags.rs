//! Moves the lines that an operator has added to a `NAME.flags` into `node.yaml`, where they last.

use super::config::{self, OWN_FLAGS};
use super::derive::fixed_flags;
use super::directory::Directory;
use super::program::Program;
use super::state::Record;
use crate::config_file::Config;
use crate::failure::Failure;
use crate::report::note;

/// Edits `file`, and notes the lines in `record`. The caller saves both.
pub(super) fn adopt(
    directory: &Directory,
    file: &mut Config,
    record: &mut Record,
) -> Result<(), Failure> {
    for program in Program::ALL {
        let added = added_lines(directory, record, program)?;
        for flag in joined(&added) {
            let (name, value) = flag.split_once('=').unwrap_or((&flag, ""));
            let key = program.flags_key();
            let mut flags = file.list(&key);
            let edited = match OWN_FLAGS.iter().find(|(own, _)| *own == name) {
                Some((_, own)) if file.get(own).as_deref() == Some(value) => continue,
                Some((_, own)) => file.set(own, Some(value)),
                None if flags.contains(&flag) => continue,
                None => {
                    flags.push(flag.clone());
                    file.set_list(&key, &flags)
                }
            };
            edited.and_then(|()| config::NodeConfig::parse(file)).map_err(|reason| {
                let path = directory.path(&program.flags_file());
                Failure::other(format!(
                    "{}: {flag:?} cannot be moved to {}: {reason}",
                    path.display(),
                    config::FILE
                ))
            })?;
            note(format!("moved {name} from {} to {}", program.flags_file(), config::FILE));
        }
        record.flags.entry(program).or_default().extend(added);
    }
    Ok(())
}

/// The lines of a program's flags that the agent has not written.
pub(super) fn added_lines(
    directory: &Directory,
    record: &Record,
    program: Program,
) -> Result<Vec<String>, Failure> {
    let text = directory.read(&program.flags_file())?.unwrap_or_default();
    let mut own = fixed_flags(program);
    own.extend(record.flags.get(&program).into_iter().flatten().cloned());
    let lines =
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    Ok(lines.map(str::to_owned).filter(|line| !own.contains(line)).collect())
}

/// A flag's value may have a line of its own.
fn joined(lines: &[String]) -> Vec<String> {
    let mut flags: Vec<String> = Vec::new();
    for line in lines {
        match flags.last_mut().filter(|last| !line.starts_with('-') && !last.contains('=')) {
            Some(last) => *last += &format!("={line}"),
            None => flags.push(line.clone()),
        }
    }
    flags
}
