//! `mainstayctl ca rotate` and `mainstayctl service-account-key rotate`.
//!
//! A step changes only this member's files. Its server applies and replicates them, and each node's agent
//! follows. The command [waits](waiting) for all of them before and after.

mod waiting;

use std::fs;
use std::io::{self, Write as _};
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use mainstay_engine::driver::disk::DiskError;
use mainstay_engine::driver::disk::offline::IdleDirectory;
use mainstay_pki::Shared;
use mainstay_pki::repair::Report;
use mainstay_pki::rotation::Step;
use mainstay_pki::token_signer::TokenSigner;
use time::OffsetDateTime;

use self::waiting::{Nodes, Waiting};
use crate::ca;
use crate::credentials::DataDir;
use crate::failure::Failure;
use crate::state::State;

/// Where the store has the Nodes.
const NODE_KEYS: &[u8] = b"/registry/minions/";

#[derive(Subcommand)]
pub(crate) enum ServiceAccountKey {
    /// Replace the key, or take one step toward that; see docs/how-to/access.md
    Rotate(Rotate),
}

#[derive(Args)]
pub(crate) struct Rotate {
    step: Steps,
    #[command(flatten)]
    directory: DataDir,
    /// Comma-separated members and nodes not to wait for. A worker that misses a rotation of the CA has to
    /// join again
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    skip: Vec<String>,
    /// Further nodes not to wait for
    #[arg(long, value_name = "WHICH")]
    skip_nodes: Option<SkippedNodes>,
    /// How long each step waits
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = mainstay_duration::parse)]
    timeout: Duration,
}

#[derive(Clone, Copy, ValueEnum)]
enum Steps {
    /// Generate a new key and trust it
    Start,
    /// Sign with the new key
    Switch,
    /// Stop trusting the old key
    Finish,
    /// Take all three steps, or those that are left
    All,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum SkippedNodes {
    /// Those that have never run the agent, which you update yourself
    Unmanaged,
    /// All, so that the Kubernetes API is not needed
    All,
}

/// What is rotated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subject {
    Authority,
    TokenKey,
}

impl Subject {
    fn steps(self, keys: &Shared) -> u64 {
        keys.steps()[usize::from(self == Subject::TokenKey)]
    }

    /// The file in the data directory that exists while `finish` is taken here, and not yet in effect everywhere.
    fn unconfirmed_file(self) -> &'static str {
        match self {
            Subject::Authority => "pki/ca.unconfirmed",
            Subject::TokenKey => "pki/sa.unconfirmed",
        }
    }

    fn take(self, step: Step, keys: &Shared) -> Result<Shared, Failure> {
        match self {
            Subject::Authority => keys.rotate(step, OffsetDateTime::now_utc()),
            Subject::TokenKey => keys.rotate_key(step),
        }
        .map_err(Failure::Other)
    }

    /// Whether this step cuts off a node that has missed the one before.
    fn needs_nodes(self, step: Step) -> bool {
        step == Step::Finish || (self, step) == (Subject::Authority, Step::Switch)
    }

    /// What no server or agent can do after this step.
    fn advice(self, step: Step) -> &'static str {
        match (self, step) {
            (Subject::Authority, Step::Start) => {
                "Give the new pki/ca.crt to any other server that verifies the cluster's clients."
            }
            (Subject::Authority, Step::Switch) => {
                "Before the next step, issue the kubeconfigs of users again."
            }
            (Subject::Authority, Step::Finish) => {
                "Certificates of the old CA are refused. Issue the kubeconfigs of users again, and check that a backup has the new CA."
            }
            (Subject::TokenKey, Step::Start) => {
                "Services that verify tokens by /openid/v1/jwks may need an hour to learn of it."
            }
            (Subject::TokenKey, Step::Switch) => {
                "Before the next step, create token Secrets and long-lived tokens again."
            }
            (Subject::TokenKey, Step::Finish) => {
                "Tokens of the old key are refused. Create token Secrets again, and check that a backup has the new key."
            }
        }
    }
}

impl Rotate {
    pub(crate) fn run(self, subject: Subject) -> Result<(), Failure> {
        let data_dir = &self.directory.data_dir;
        let mut keys = self.directory.secrets()?;
        if subject == Subject::TokenKey
            && TokenSigner::read(data_dir).map_err(Failure::other)? != TokenSigner::Generated
        {
            return Err(Failure::other(
                "the server signs with the key of a flag, and not with the generated one. \
                 docs/how-to/access.md says how to rotate such a key",
            ));
        }
        let taken = subject.steps(&keys);
        let step = match self.step {
            Steps::Start => Step::Start,
            Steps::Switch => Step::Switch,
            Steps::Finish => Step::Finish,
            Steps::All => Step::after(taken),
        };
        // The user may mean to go on with the last rotation, or to begin another.
        let is_unconfirmed = data_dir.join(subject.unconfirmed_file()).exists();
        if matches!(self.step, Steps::All) && step == Step::Start && is_unconfirmed {
            return Err(Failure::other(
                "the last rotation was not seen to end. Run `rotate finish` to go on waiting for it; \
                 after that, `rotate all` begins a new one",
            ));
        }
        // The last step may be repeated, to go on waiting for it.
        let is_repeated = taken > 0 && step == Step::after(taken - 1);
        if step != Step::after(taken) && !is_repeated {
            return Err(Failure::other(format!(
                "the next step is `{}`",
                Step::after(taken).name()
            )));
        }
        let stopped = match IdleDirectory::open(data_dir) {
            Err(DiskError::Locked { .. }) => None,
            opened => Some(opened.ok()),
        };
        if let Some(store) = stopped {
            keys = self.take_offline(subject, keys, (!is_repeated).then_some(step), store)?;
        } else if is_repeated {
            self.confirm(subject, &keys, step)?;
        } else {
            keys = self.take(subject, keys)?;
            while matches!(self.step, Steps::All)
                && Step::after(subject.steps(&keys)) != Step::Start
            {
                keys = self.take(subject, keys)?;
            }
        }
        ca::print_keys(&keys);
        println!("{}", subject.advice(Step::after(subject.steps(&keys) - 1)));
        ca::print_next_steps(&keys, &self.directory);
        Ok(())
    }

    /// Takes the next step at a running server.
    fn take(&self, subject: Subject, keys: Shared) -> Result<Shared, Failure> {
        let step = Step::after(subject.steps(&keys));
        let nodes = if subject.needs_nodes(step) { Nodes::All } else { Nodes::None };
        let waiting = Waiting { options: self, subject, keys: &keys, nodes };
        let unchanged = |failure| {
            Failure::other(format!("{failure}. The step `{}` was not taken", step.name()))
        };
        waiting.wait().and_then(|()| waiting.prepare_nodes()).map_err(unchanged)?;
        let next = subject.take(step, &keys)?;
        next.write(&self.directory.data_dir).map_err(Failure::other)?;
        if step == Step::Finish {
            let path = self.directory.data_dir.join(subject.unconfirmed_file());
            fs::write(&path, "").map_err(Failure::file("writing", &path))?;
        }
        self.confirm(subject, &next, step)?;
        Ok(next)
    }

    /// Waits until all have the step that has led to `keys`.
    fn confirm(&self, subject: Subject, keys: &Shared, step: Step) -> Result<(), Failure> {
        let waited = Waiting { options: self, subject, keys, nodes: Nodes::WithAgent }.wait();
        if let Err(failure) = waited {
            let is_overtaken = self.directory.secrets()?.fingerprints() != keys.fingerprints();
            let name = step.name();
            return Err(if is_overtaken {
                failure
            } else {
                Failure::other(format!(
                    "{failure}. The step `{name}` was taken; `rotate {name}` goes on waiting"
                ))
            });
        }
        let path = self.directory.data_dir.join(subject.unconfirmed_file());
        if path.exists() {
            fs::remove_file(&path).map_err(Failure::file("removing", &path))?;
        }
        // A reader that has gone must not keep the next step from being taken.
        let _closed = writeln!(io::stdout(), "The step `{}` is in effect.", step.name());
        Ok(())
    }

    /// For a stopped server, and for `mainstay apiserver`, which has no `store` and holds no lock.
    fn take_offline(
        &self,
        subject: Subject,
        keys: Shared,
        step: Option<Step>,
        store: Option<IdleDirectory>,
    ) -> Result<Shared, Failure> {
        let data_dir = &self.directory.data_dir;
        // `mainstay apiserver` may have a copy of a member's `pki`.
        if data_dir.join("FORMAT").is_file()
            && Report::read(data_dir).map_err(Failure::other)?.cluster.is_some()
        {
            return Err(Failure::other(
                "this member's server must run and have a quorum; nothing was changed",
            ));
        }
        if matches!(self.step, Steps::All) {
            return Err(Failure::other(
                "`all` needs a running server with a store. Take one step, and then start the server",
            ));
        }
        let Some(step) = step else { return Ok(keys) };
        if let Some(store) = store
            .filter(|_| subject.needs_nodes(step) && self.skip_nodes != Some(SkippedNodes::All))
        {
            let records = State::of(&mut store.state()?)
                .into_records()
                .filter(|record| !record.value().is_empty());
            let names = records.filter_map(|record| {
                Some(str::from_utf8(record.key().strip_prefix(NODE_KEYS)?).ok()?.to_owned())
            });
            if let Some(node) = names.filter(|name| !self.skip.contains(name)).min() {
                return Err(Failure::other(format!(
                    "the server is stopped, so nodes such as {node:?} cannot follow. Start it, or give --skip-nodes=all; nothing was changed"
                )));
            }
        }
        let next = subject.take(step, &keys)?;
        next.write(data_dir).map_err(Failure::other)?;
        println!("The step takes effect when the server next starts, so restart it if it runs.");
        Ok(next)
    }
}
