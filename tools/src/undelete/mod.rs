//! `mainstayctl undelete`: brings a namespace's objects back through the Kubernetes API.
//!
//! `source` finds the history and the state, `plan` chooses and orders the objects, `convert` gives them a
//! served version, `apply` creates and links them, `differences` says what will differ, and `api` is the client.

mod api;
mod apply;
mod convert;
mod differences;
mod plan;
mod source;

use std::path::PathBuf;

use clap::Args;
use mainstay_machinery::object;

use crate::archive::{SourceFlags, TargetFlags};
use crate::decryption::Decryptor;
use crate::failure::Failure;
use crate::history::manifest::object_of;
use crate::report::Losses;

#[derive(Args)]
pub(crate) struct Undelete {
    /// The namespace. Without --to-time and --to-revision it comes back as it was before its last deletion
    #[arg(value_name = "NAMESPACE")]
    namespace: String,
    /// The --backup-dir of a server with --backup-archive, or one archive in it
    #[arg(long, value_name = "DIR")]
    backup_dir: PathBuf,
    /// Kubeconfig of an administrator of the running cluster
    #[arg(long, value_name = "FILE", env = "KUBECONFIG")]
    kubeconfig: PathBuf,
    /// Only print what would be created, and what cannot come back as it was
    #[arg(long)]
    dry_run: bool,
    /// The server's file of this name, if objects are encrypted at rest
    #[arg(long, value_name = "FILE")]
    encryption_provider_config: Option<PathBuf>,
    #[command(flatten)]
    target: TargetFlags,
    #[command(flatten)]
    source: SourceFlags,
}

impl Undelete {
    pub(crate) fn run(self, losses: &Losses) -> Result<(), Failure> {
        let api = api::Api::new(&self.kubeconfig)?;
        let name = self.namespace.as_str();
        let decryptor = Decryptor::new(self.encryption_provider_config.as_deref());
        let rebuilt = self.state(&api, &decryptor, losses)?;
        println!("{rebuilt}");
        losses.check()?;
        let revision = rebuilt.state.reached.revision;
        let mut namespace = None;
        let mut objects = Vec::new();
        let own_key = self.key();
        for record in rebuilt.state.into_records() {
            let key = record.key();
            if key == own_key.as_bytes() {
                namespace = Some(object_of(&record, &decryptor)?);
            } else if key.starts_with(b"/registry/")
                && key.rsplit(|byte| *byte == b'/').nth(1) == Some(name.as_bytes())
            {
                objects.extend(
                    Some(object_of(&record, &decryptor)?)
                        .filter(|one| object::namespace(one) == name),
                );
            }
        }
        let Some(namespace) = namespace.filter(|one| !object::is_being_deleted(one)) else {
            return Err(Failure::other(format!(
                "at revision {revision} the namespace {name:?} did not exist, or was already being deleted"
            )));
        };
        apply::run(&api, plan::Item::of(namespace), &plan::items(objects), self.dry_run, losses)
    }

    fn key(&self) -> String {
        format!("/registry/namespaces/{}", self.namespace)
    }
}
