//! Starts and stops a node's programs, as units of systemd or as the agent's children.

use std::process::Command;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::program::Program;
use super::state::Digests;
use super::supervisor::Supervisor;
use crate::failure::Failure;
use crate::report::note;

pub(super) fn locked(supervisor: &Mutex<Supervisor>) -> MutexGuard<'_, Supervisor> {
    supervisor.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Who runs the programs.
pub(super) enum Runner {
    Systemd,
    Children(Arc<Mutex<Supervisor>>),
}

#[derive(Clone, Copy)]
pub(super) enum Change {
    Start,
    Restart,
    Stop,
}

impl Runner {
    /// Returns when no process has the old files any more.
    pub(super) fn apply(&self, program: Program, change: Change) -> Result<(), Failure> {
        match (self, change) {
            (Runner::Children(supervisor), Change::Stop) => locked(supervisor).stop(&[program]),
            (Runner::Children(supervisor), _) => locked(supervisor).restart(program),
            (Runner::Systemd, Change::Start) => systemctl("restart", program)?,
            // A unit that the operator has stopped stays so.
            (Runner::Systemd, Change::Restart) => systemctl("try-restart", program)?,
            (Runner::Systemd, Change::Stop) => systemctl("stop", program)?,
        }
        Ok(())
    }

    /// Those of the started programs that do not run, or have just ended by themselves.
    pub(super) fn failing(&self, started: &Digests) -> Vec<Program> {
        match self {
            Runner::Children(supervisor) => locked(supervisor).failing(),
            Runner::Systemd => {
                let programs = Vec::from_iter(started.keys().copied());
                let states = states(&programs).into_iter().zip(programs);
                states.filter(|(state, _)| state != "active").map(|(_, program)| program).collect()
            }
        }
    }
}

fn unit_of(program: Program) -> String {
    format!("mainstay-node@{program}.service")
}

/// The state of each one's unit, in order.
fn states(programs: &[Program]) -> Vec<String> {
    let mut command = Command::new("systemctl");
    command.arg("is-active").args(programs.iter().copied().map(unit_of));
    let output = command.output().map(|output| output.stdout).unwrap_or_default();
    String::from_utf8_lossy(&output).lines().map(str::to_owned).collect()
}

fn systemctl(verb: &str, program: Program) -> Result<(), Failure> {
    let unit = unit_of(program);
    note(format!("systemctl {verb} {unit}"));
    let status = Command::new("systemctl").args([verb, &unit]).status();
    let status = status.map_err(Failure::file("running", "systemctl".as_ref()))?;
    if status.success() {
        Ok(())
    } else {
        Err(Failure::other(format!("`systemctl {verb} {unit}` has failed")))
    }
}
