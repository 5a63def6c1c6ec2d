//! Runs a node's programs as child processes, where systemd does not.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use super::directory::Directory;
use super::limits::{
    LOG_TAIL_BYTES, RECOVERED_RUN, RESTART_PAUSE_MAX, RESTART_PAUSE_MIN, STABLE_RUN, STOP_TIMEOUT,
    SUPERVISION_INTERVAL,
};
use super::program::Program;
use crate::link::on_path;
use crate::report::{note, printable};

pub(super) struct Supervisor {
    directory: Directory,
    slots: BTreeMap<Program, Slot>,
}

struct Slot {
    child: Option<Child>,
    /// When the process has started, or when the next one is to start.
    start: Instant,
    /// The pause after its next end.
    pause: Duration,
}

impl Supervisor {
    pub(super) fn new(directory: Directory) -> Supervisor {
        Supervisor { directory, slots: BTreeMap::new() }
    }

    /// Starts a program, after its present process has ended.
    pub(super) fn restart(&mut self, program: Program) {
        self.stop(&[program]);
        if program != Program::KubeProxy || on_path(program.name()).is_some() {
            self.slots.insert(
                program,
                Slot { child: None, start: Instant::now(), pause: RESTART_PAUSE_MIN },
            );
        }
        self.supervise();
    }

    /// Returns when their processes have ended.
    pub(super) fn stop(&mut self, programs: &[Program]) {
        let mut children =
            Vec::from_iter(programs.iter().filter_map(|program| self.slots.remove(program)?.child));
        for child in &children {
            let _has_ended = kill_process(Pid::from_child(child), Signal::TERM);
        }
        let asked = Instant::now();
        for child in &mut children {
            while matches!(child.try_wait(), Ok(None)) {
                if asked.elapsed() > STOP_TIMEOUT {
                    let _has_ended = child.kill();
                }
                std::thread::sleep(SUPERVISION_INTERVAL / 10);
            }
        }
    }

    /// The programs that have ended by themselves, and have not run for long since.
    pub(super) fn failing(&self) -> Vec<Program> {
        let is_failing =
            |slot: &Slot| slot.pause > RESTART_PAUSE_MIN && slot.start.elapsed() < RECOVERED_RUN;
        self.slots
            .iter()
            .filter(|(_, slot)| is_failing(slot))
            .map(|(program, _)| *program)
            .collect()
    }

    /// Starts the programs that are due, and notices those that have ended.
    pub(super) fn supervise(&mut self) {
        for (&program, slot) in &mut self.slots {
            let log = self.directory.path(&format!("{program}.log"));
            let reason = match &mut slot.child {
                None if Instant::now() < slot.start => continue,
                None => match spawn(&self.directory, program, &log) {
                    Ok(child) => {
                        note(format!("started {program}, logging to {}", log.display()));
                        slot.child = Some(child);
                        slot.start = Instant::now();
                        continue;
                    }
                    Err(error) => error.to_string(),
                },
                Some(child) => match child.try_wait() {
                    Ok(None) => continue,
                    _ => last_line(&log).unwrap_or_default(),
                },
            };
            if slot.child.take().is_some() && slot.start.elapsed() >= STABLE_RUN {
                slot.pause = RESTART_PAUSE_MIN;
            }
            note(format!(
                "{program} ended, and starts again in {} s: {}",
                slot.pause.as_secs(),
                printable(&reason)
            ));
            slot.start = Instant::now() + slot.pause;
            slot.pause = (2 * slot.pause).min(RESTART_PAUSE_MAX);
        }
    }
}

/// Starts a program as a service manager would. This path works after the agent's own file was replaced.
fn spawn(directory: &Directory, program: Program, log: &std::path::Path) -> io::Result<Child> {
    let log = File::options().append(true).create(true).open(log)?;
    let mut command = Command::new("/proc/self/exe");
    command
        .arg0("mainstayctl")
        .args(["agent", "--supervised"])
        .arg(directory.path(""))
        .arg(program.name());
    command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).spawn()
}

fn last_line(log: &std::path::Path) -> io::Result<String> {
    let mut file = File::open(log)?;
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(LOG_TAIL_BYTES)))?;
    let mut tail = Vec::new();
    file.read_to_end(&mut tail)?;
    Ok(String::from_utf8_lossy(&tail).lines().next_back().unwrap_or_default().to_owned())
}
