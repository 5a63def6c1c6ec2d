//! `mainstayctl history`: the versions of a key or a Kubernetes object.
//!
//! `subject` says which keys are meant, `versions` collects them from archives or from a `server`,
//! and `manifest` prints an object.

pub(crate) mod manifest;
mod server;
mod subject;
mod versions;

use std::ffi::OsString;
use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::PathBuf;

use clap::{Args, ValueEnum};
use mainstay_engine::Revision;
use serde_json::json;
use subject::Subject;
use versions::{Change, Versions};

use crate::archive::{self, format_time};
use crate::decryption::Decryptor;
use crate::failure::Failure;
use crate::remote::Access;
use crate::report::{Losses, note};

#[derive(Args)]
pub(crate) struct History {
    /// An etcd key, such as /config/a
    #[arg(value_name = "KEY", required_unless_present = "object", conflicts_with = "object")]
    etcd_key: Option<OsString>,
    /// Take all keys that start with KEY
    #[arg(long, conflicts_with = "object")]
    prefix: bool,
    /// A Kubernetes object, such as deployment/web or widgets.example.com/one. A type alone takes
    /// all its objects in the namespace
    #[arg(long, value_name = "TYPE[/NAME]")]
    object: Option<String>,
    /// Namespace of --object [default: default]
    #[arg(long, short = 'n', value_name = "NAME", conflicts_with = "etcd_key")]
    namespace: Option<String>,
    /// The --backup-dir of a server with --backup-archive, or one archive in it. The server may be
    /// running
    #[arg(long, value_name = "DIR", required_unless_present = "endpoints")]
    backup_dir: Option<PathBuf>,
    /// URLs of running members, separated by commas, instead of an archive. They have no times, and
    /// only the versions since the last compaction [env: ETCDCTL_ENDPOINTS]
    #[arg(long, value_name = "URL", conflicts_with = "backup_dir")]
    endpoints: Option<String>,
    #[command(flatten)]
    access: Access,
    #[command(flatten)]
    source: archive::SourceFlags,
    /// Output format
    #[arg(long, short = 'o', value_name = "FORMAT", default_value = "text")]
    output: Output,
    /// The version that -o yaml and -o value print [default: the last one before the last
    /// deletion, or the newest if there was none]
    #[arg(long, value_name = "REVISION", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<Revision>,
    /// The server's file of this name, with which -o yaml decrypts an object
    #[arg(long, value_name = "FILE")]
    encryption_provider_config: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Output {
    /// A table of the versions
    Text,
    /// The versions as JSON, one object per line
    Json,
    /// One version of a Kubernetes object, for kubectl apply
    Yaml,
    /// One version's stored bytes, for etcdctl put
    Value,
}

impl History {
    pub(crate) fn run(self, losses: &Losses) -> Result<(), Failure> {
        let prints_one = matches!(self.output, Output::Yaml | Output::Value);
        if self.revision.is_some() && !prints_one {
            return Err(Failure::other("--revision needs -o yaml or -o value"));
        }
        let subject = match (&self.object, &self.etcd_key) {
            (Some(object), _) => Subject::of_object(object, self.namespace.as_deref())?,
            (None, key) => Subject::of_key(key.as_deref().unwrap_or_default(), self.prefix),
        };
        let mut versions = Versions::new(&subject, prints_one.then_some(self.revision));
        let searched = match (&self.backup_dir, &self.endpoints) {
            (Some(directory), _) => {
                let catalog = self.source.catalog(directory)?;
                let histories = if prints_one {
                    self.source.successive(&catalog)
                } else {
                    self.source.each(&catalog)
                };
                for copies in histories? {
                    versions.add_archives(&copies)?;
                    note(&copies);
                    copies.report_short_archive(losses);
                }
                "the archive".to_owned()
            }
            (None, Some(endpoint)) => server::read(endpoint, &self.access, &mut versions)?,
            (None, None) => return Err(Failure::other("give --backup-dir or --endpoints")),
        };
        versions.sort();
        archive::report(&versions.problems, losses);
        if versions.list.is_empty() {
            return Err(Failure::other(format!("no version of {subject} is in {searched}")));
        }
        if !prints_one {
            return print(|out| self.list(&versions, out));
        }
        // The reader of a pipe does not see the status.
        losses.check()?;
        let record = versions.chosen(self.revision)?;
        let bytes = match self.output {
            Output::Yaml => {
                let decryptor = Decryptor::new(self.encryption_provider_config.as_deref());
                manifest::yaml(record, &decryptor)?.into_bytes()
            }
            _ => record.value().to_vec(),
        };
        if let Some(others) = versions.describe_others(record).filter(|_| self.revision.is_none()) {
            note(others);
        }
        print(|out| out.write_all(&bytes))
    }

    fn list(&self, versions: &Versions<'_>, out: &mut dyn Write) -> io::Result<()> {
        if self.output == Output::Text {
            writeln!(out, "{:<12} {:<24} {:<9} {:>8}  KEY", "REVISION", "TIME", "CHANGE", "BYTES")?;
        }
        let mut history = versions.list.first().and_then(|version| version.origin.history);
        for version in &versions.list {
            let change = match version.change {
                Change::Existing => "existing",
                Change::Created => "created",
                Change::Modified => "modified",
                Change::Deleted => "deleted",
            };
            let revision = version.revision;
            let time = version.origin.time_ms.map(format_time);
            let bytes = version.bytes;
            let key = version.key.escape_ascii();
            let cluster = format!("{:x}", version.origin.cluster_id);
            if self.output == Output::Json {
                let line = json!({
                    "revision": revision, "time": time, "change": change, "valueBytes": bytes,
                    "key": key.to_string(), "cluster": cluster,
                });
                writeln!(out, "{line}")?;
                continue;
            }
            if let Some(id) = version.origin.history
                && history.replace(id) != Some(id)
            {
                writeln!(out, "in cluster {cluster}: history {id:016x}")?;
            }
            let time = time.as_deref().unwrap_or("-");
            writeln!(out, "{revision:<12} {time:<24} {change:<9} {bytes:>8}  {key}")?;
        }
        Ok(())
    }
}

/// Writes to standard output, whose reader may leave early.
fn print(write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> Result<(), Failure> {
    let mut out = BufWriter::new(io::stdout().lock());
    match write(&mut out).and_then(|()| out.flush()) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            Err(Failure::other(format!("writing: {error}")))
        }
        _ => Ok(()),
    }
}
