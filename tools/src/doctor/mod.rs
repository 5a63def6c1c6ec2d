//! `mainstayctl doctor`: checks whether a machine is fit to run a server.

mod checks;

use std::path::PathBuf;

use clap::Args;
use serde::Serialize;

use crate::credentials::DataDir;
use crate::failure::Failure;

#[derive(Args)]
pub(crate) struct Doctor {
    #[command(flatten)]
    directory: DataDir,
    /// A certificate file to check besides those in the data directory. May be repeated
    #[arg(long, value_name = "FILE")]
    certificate: Vec<PathBuf>,
    /// Output format
    #[arg(short, long, value_name = "FORMAT", default_value = "text", value_parser = ["text", "json"])]
    output: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Status {
    Ok,
    /// The server runs, but slower or less safely than it could.
    Warning,
    /// The server does not start or does not work.
    Error,
}

#[derive(Debug, Serialize)]
struct Finding {
    check: &'static str,
    status: Status,
    detail: String,
}

impl Doctor {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let data_dir = &self.directory.data_dir;
        let mut findings = vec![checks::kernel(), checks::io_uring()];
        findings.extend(checks::limits());
        findings.extend(checks::disk(data_dir));
        findings.push(checks::clock());
        findings.extend(checks::certificates(data_dir, &self.certificate));
        findings.push(checks::socket_io());
        findings.extend(checks::polling(data_dir));
        if self.output == "json" {
            println!("{}", serde_json::to_string(&findings).map_err(Failure::other)?);
        } else {
            for Finding { check, status, detail } in &findings {
                println!("{:<8} {check:<14} {detail}", format!("{status:?}").to_lowercase());
            }
        }
        match findings.iter().filter(|finding| finding.status == Status::Error).count() {
            0 => Ok(()),
            count => Err(Failure::other(format!("{count} of {} checks failed", findings.len()))),
        }
    }
}
