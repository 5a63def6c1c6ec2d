//! `mainstayctl service-account-key`: rotates the key that signs tokens.
//!
//! The command changes only files. The server applies and replicates them while it runs.

use std::path::Path;
use std::time::{Duration, Instant};

use clap::{Subcommand, ValueEnum};
use mainstay_engine::driver::disk::DiskError;
use mainstay_engine::driver::disk::offline::IdleDirectory;
use mainstay_pki::Shared;
use mainstay_pki::repair::Report;
use mainstay_pki::rotation::Step;
use mainstay_pki::token_signer::TokenSigner;

use crate::credentials::DataDir;
use crate::failure::Failure;

/// How long a step may take to reach the cluster, which outlasts an election, and how often that is checked.
const REPLICATION_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The time that the servers get to apply a step before the next can be taken. Each looks at least once
/// a second.
const APPLY_TIME: Duration = Duration::from_millis(1500);

#[derive(Subcommand)]
pub(crate) enum ServiceAccountKey {
    /// Take one step toward replacing the key; see docs/how-to/access.md
    Rotate {
        step: KeyStep,
        #[command(flatten)]
        directory: DataDir,
    },
}

#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum KeyStep {
    /// Generate a new key and accept its tokens
    Start,
    /// Sign with the new key
    Switch,
    /// Refuse the tokens of the old key
    Finish,
}

impl ServiceAccountKey {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let ServiceAccountKey::Rotate { step, directory } = self;
        let keys = directory.secrets()?;
        let data_dir = &directory.data_dir;
        if TokenSigner::read(data_dir).map_err(Failure::other)? != TokenSigner::Generated {
            return Err(Failure::other(
                "the server signs with the key of a flag, and not with the generated one. \
                 docs/how-to/access.md says how to rotate such a key",
            ));
        }
        let (step, advice) = match step {
            KeyStep::Start => (
                Step::Start,
                "Services that verify tokens by /openid/v1/jwks may need an hour to learn of it.",
            ),
            KeyStep::Switch => (
                Step::Switch,
                "Before the next step, let the old tokens expire, and create token Secrets again.",
            ),
            KeyStep::Finish => (
                Step::Finish,
                "It ends the tokens of the old key. Check that a backup has the new one.",
            ),
        };
        let next = keys.rotate_key(step).map_err(Failure::other)?;
        // `mainstay apiserver` has no store, and may have a copy of a member's `pki`.
        let is_member = data_dir.join("FORMAT").is_file()
            && Report::read(data_dir).map_err(Failure::other)?.cluster.is_some();
        let is_running = matches!(IdleDirectory::open(data_dir), Err(DiskError::Locked { .. }));
        if is_member && !(is_running && is_replicated(&keys, data_dir)?) {
            return Err(Failure::other(
                "this member's keys are not known to be the cluster's; nothing was changed. Its server \
                 must run and have a quorum, and `mainstayctl ca status` compares the keys",
            ));
        }
        next.write(data_dir).map_err(Failure::other)?;
        if is_member && !is_replicated(&next, data_dir)? {
            return Err(Failure::other(
                "the step has not reached the cluster: it has no quorum, or another member has taken a \
                 step at the same time. `mainstayctl ca status` shows the keys and the next step",
            ));
        }
        std::thread::sleep(APPLY_TIME);
        crate::ca::print_token_keys(&next.fingerprints());
        if is_running {
            println!("The step is in effect, and the servers need no restart. {advice}");
        } else {
            // `mainstay apiserver` holds no lock, and reads the keys only once.
            println!(
                "The step takes effect when the server next starts, so restart it if it runs. It must be of \
                 release 0.4.0 or later. {advice}"
            );
        }
        crate::ca::print_next_steps(&next, &directory);
        Ok(())
    }
}

/// Waits until the cluster has these keys. Otherwise one member could sign with a key that others lack.
fn is_replicated(keys: &Shared, data_dir: &Path) -> Result<bool, Failure> {
    let own = keys.fingerprints();
    let started = Instant::now();
    while started.elapsed() < REPLICATION_TIMEOUT {
        let cluster = Report::read(data_dir).map_err(Failure::other)?.cluster;
        if cluster.is_none_or(|cluster| cluster == own) {
            return Ok(true);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(false)
}
