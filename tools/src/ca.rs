//! `mainstayctl ca`: shows, rotates and repairs the CA in a data directory.
//!
//! The commands change only files. The server replicates them, now or at its next start.

use std::path::PathBuf;

use clap::Subcommand;
use mainstay_pki::Shared;
use mainstay_pki::bundle::Expiry;
use mainstay_pki::fingerprints::{Fingerprints, overlap};
use mainstay_pki::repair::{Repair, Report};

use crate::credentials::DataDir;
use crate::failure::Failure;
use crate::rotation::{Rotate, Subject};

#[derive(Subcommand)]
pub(crate) enum Ca {
    /// List the trusted CAs with their fingerprints, whether they are the cluster's, and the next
    /// step of a rotation
    Status(DataDir),
    /// Replace the CA, or take one step toward that; see docs/how-to/certificates.md
    Rotate(Rotate),
    /// Replace this member's CA and service account key with the cluster's
    Adopt(DataDir),
    /// Make this member's CA and service account key those of the whole cluster
    Publish {
        /// First copy ca.crt, ca.key and sa.key from this directory, such as /etc/kubernetes/pki or
        /// an old data directory
        #[arg(long, value_name = "DIR")]
        from: Option<PathBuf>,
        /// Copy them even if the server reports that its data needs another CA
        #[arg(long, requires = "from")]
        force: bool,
        #[command(flatten)]
        directory: DataDir,
    },
}

impl Ca {
    pub(crate) fn run(self) -> Result<(), Failure> {
        match self {
            Ca::Status(directory) => status(&directory),
            Ca::Rotate(rotate) => rotate.run(Subject::Authority),
            Ca::Adopt(directory) => adopt(&directory),
            Ca::Publish { from, force, directory } => publish(&directory, from, force),
        }
    }
}

fn status(directory: &DataDir) -> Result<(), Failure> {
    let secrets = directory.secrets()?;
    let report = report(directory)?;
    let own = secrets.fingerprints();
    print_keys(&secrets);
    match &report.cluster {
        None => {}
        Some(cluster) if *cluster == own => println!("These are the cluster's keys."),
        Some(cluster) => print_difference(cluster, directory),
    }
    let repair = Repair::read(&directory.data_dir).map_err(Failure::other)?;
    if repair == Some(Repair::Adopt) || repair == Some(Repair::Publish(own)) {
        println!("A repair waits for the server. Restart it if this lasts.");
    } else if !report.missing.is_empty() {
        println!("Keys are missing: {}.", report.missing.describe());
        println!(
            "Put them back with: mainstayctl ca publish {} --from DIRECTORY",
            directory.flag()
        );
    }
    print_next_steps(&secrets, directory);
    Ok(())
}

fn adopt(directory: &DataDir) -> Result<(), Failure> {
    directory.secrets()?;
    if !directory.data_dir.join("member/identity").exists() {
        return Err(Failure::other(format!(
            "{} belongs to no cluster, so there are no other keys to adopt. To put keys back, run \
             `mainstayctl ca publish {} --from DIRECTORY`",
            directory.data_dir.display(),
            directory.flag()
        )));
    }
    Repair::Adopt.write(&directory.data_dir).map_err(Failure::other)?;
    println!("Restart this member. It takes the cluster's keys, and keeps a copy of its own.");
    Ok(())
}

fn publish(directory: &DataDir, from: Option<PathBuf>, force: bool) -> Result<(), Failure> {
    let data_dir = &directory.data_dir;
    let secrets = match &from {
        Some(from) => Shared::load(from).map_err(|reason| format!("--from: {reason}")),
        None => {
            let own = directory.secrets()?;
            own.check().map(|()| own).map_err(|why| format!("{}/pki: {why}", data_dir.display()))
        }
    };
    let secrets = secrets.map_err(Failure::Other)?;
    let fingerprints = secrets.fingerprints();
    if let Some(from) = &from {
        if !data_dir.join("member").is_dir() && !data_dir.join("pki").is_dir() {
            let path = data_dir.display();
            return Err(Failure::other(format!(
                "{path} is not a data directory; check --data-dir"
            )));
        }
        let needed = report(directory)?.missing.authorities;
        if !force && !needed.is_empty() && !overlap(&needed, &fingerprints.authorities) {
            return Err(Failure::other(format!(
                "{} does not have the certificate authority that the data was made with (SHA-256 \
                 {}); nothing was changed. To use these keys anyway, add --force",
                from.display(),
                needed.join(" or ")
            )));
        }
    }
    // Before its first start, the server has no keys to replace, and checks these against its data.
    // The request goes first: a running member might otherwise take the new files for a mistake.
    if data_dir.join("pki").is_dir() {
        Repair::Publish(fingerprints).write(data_dir).map_err(Failure::other)?;
    }
    if from.is_some()
        && let Some(copy) = secrets.replace(data_dir).map_err(Failure::other)?
    {
        println!("The previous keys are in {}.", copy.display());
    }
    print_keys(&secrets);
    println!("Restart this server, and then the other members one at a time.");
    Ok(())
}

fn report(directory: &DataDir) -> Result<Report, Failure> {
    Report::read(&directory.data_dir).map_err(Failure::other)
}

pub(crate) fn print_keys(secrets: &Shared) {
    let own = secrets.fingerprints();
    let expiries = Expiry::of(secrets.authority().as_bytes());
    for (index, (expiry, fingerprint)) in expiries.iter().zip(&own.authorities).enumerate() {
        let role = if index == 0 { "signs and is trusted" } else { "is trusted" };
        println!("{:?} {role} until {}", expiry.subject, expiry.not_after.date());
        println!("  SHA-256 {fingerprint}");
    }
    print_token_keys(&own);
}

fn print_token_keys(keys: &Fingerprints) {
    println!("The service account key\n  SHA-256 {}", keys.service_account_key);
    if let Some(other) = &keys.other_key {
        println!("A second service account key is trusted\n  SHA-256 {other}");
    }
}

fn print_difference(cluster: &Fingerprints, directory: &DataDir) {
    println!("These are NOT the cluster's keys, as this member last read them:");
    for fingerprint in &cluster.authorities {
        println!("  CA SHA-256 {fingerprint}");
    }
    println!("  service account key SHA-256 {}", cluster.service_account_key);
    println!(
        "A step of a rotation reaches the cluster by itself. Otherwise, take the cluster's keys with \
         `mainstayctl ca adopt {0}`, or give it these with `mainstayctl ca publish {0}`.",
        directory.flag()
    );
}

pub(crate) fn print_next_steps(secrets: &Shared, directory: &DataDir) {
    let begun = secrets.next_commands();
    begun.iter().for_each(|command| println!("Next step: {command} {}", directory.flag()));
    if begun.is_empty() {
        println!("No rotation is in progress.");
    }
}
