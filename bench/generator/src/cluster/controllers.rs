//! Starts the real kube-scheduler and kube-controller-manager beside a control plane.

use super::shape::SLICE_BATCH;
use crate::kube::config::Target;
use crate::kube::nodes::Authority;
use crate::servers::machine;
use crate::servers::peer::find;
use crate::servers::server::{Logs, Server, free_ports};
use crate::servers::testbed::Testbed;
use std::path::{Path, PathBuf};

/// The rate and the burst of requests that Kubernetes' 5,000-node job allows each client of theirs.
const REQUESTS_PER_SECOND: u32 = 500;

/// One of the two programs.
pub struct Program {
    /// Also that of its user, after `system:`.
    name: &'static str,
    path: PathBuf,
}

impl Program {
    /// Finds both; a plain name is looked up in PATH.
    pub fn locate(manager: &Path, scheduler: &Path) -> Result<Vec<Self>, String> {
        let locate = |name, path: &Path, flag| match find(path) {
            Some(path) => Ok(Self { name, path }),
            None => Err(format!(
                "{name} not found at {}. It is among the server binaries of a Kubernetes \
                 release; put it in PATH, or name it with {flag}",
                path.display()
            )),
        };
        Ok(vec![
            locate("kube-controller-manager", manager, "--controller-manager-bin")?,
            locate("kube-scheduler", scheduler, "--scheduler-bin")?,
        ])
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn version(&self) -> String {
        format!("{} of {}", self.name, machine::version(&self.path))
    }

    fn start(&self, testbed: &Testbed, target: &Target) -> Result<Server, String> {
        let directory = testbed.directory(self.name)?;
        let [port, _] = free_ports()?;
        let ca = directory.path().join("ca.crt");
        std::fs::copy(target.certificates.join("ca.crt"), &ca)
            .map_err(|error| format!("cannot copy the CA for {}: {error}", self.name))?;
        let user = format!("system:{}", self.name);
        let authority = Authority::read(&target.certificates)?;
        let kubeconfig = authority.write_kubeconfig(directory.path(), &target.endpoint, &user)?;
        let mut flags = vec![
            format!("--kubeconfig={}", kubeconfig.display()),
            format!("--secure-port={port}"),
            "--bind-address=127.0.0.1".to_owned(),
            format!("--kube-api-qps={REQUESTS_PER_SECOND}"),
            format!("--kube-api-burst={REQUESTS_PER_SECOND}"),
            // With the defaults, it would exit when an overloaded server is slow for ten seconds.
            "--leader-elect-lease-duration=60s".to_owned(),
            "--leader-elect-renew-deadline=50s".to_owned(),
        ];
        if self.name == "kube-controller-manager" {
            let batch = SLICE_BATCH.as_millis();
            flags.extend([
                "--use-service-account-credentials".to_owned(),
                // A simulated kubelet does not undo what follows when its node is found unreachable.
                "--node-monitor-grace-period=24h".to_owned(),
                format!("--root-ca-file={}", ca.display()),
                // It creates this directory, which by default is below /usr.
                format!("--flex-volume-plugin-dir={}", directory.path().join("plugins").display()),
                format!("--endpoint-updates-batch-period={batch}ms"),
                format!("--endpointslice-updates-batch-period={batch}ms"),
            ]);
        }
        Server::spawn_program(&self.path, &flags, port, directory)
    }
}

/// Dropping it ends the processes.
#[derive(Default)]
pub struct RunningControllers(Vec<(&'static str, Server)>);

impl RunningControllers {
    /// Does not wait for them. They connect to the first API server.
    pub fn start(programs: &[Program], testbed: &Testbed, target: &Target) -> Result<Self, String> {
        let start = |program: &Program| Ok((program.name, program.start(testbed, target)?));
        programs.iter().map(start).collect::<Result<_, String>>().map(Self)
    }

    pub fn processes(&self) -> Vec<u32> {
        self.0.iter().map(|(_, server)| server.process()).collect()
    }

    /// Fails if one has exited, with the last line of its log.
    pub(super) fn check_running(&self) -> Result<(), String> {
        self.0.iter().try_for_each(|(name, server)| {
            crate::proc::check_running(&[server.process()]).map_err(|error| {
                let log = server.log_end();
                format!(
                    "{name}: {error}; it last logged: {}",
                    log.lines().last().unwrap_or("nothing")
                )
            })
        })
    }

    pub fn logs(&self) -> Logs {
        self.0.iter().map(|(name, server)| ((*name).to_owned(), server.log())).collect()
    }
}
