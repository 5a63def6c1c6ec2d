//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod cli;
pub(crate) mod pages;

pub(crate) mod catchup_measure {
    use crate::catchup::measure::{Outcome, measure_cluster};
    use mainstay_generator::load::run::Plan;
    use mainstay_generator::servers::peer::Peer;
    use mainstay_generator::servers::testbed::Testbed;

    #[doc(hidden)]
    pub fn measure(
        peer: &Peer,
        options: &super::cli::CatchUpOptions,
        fill: &Plan,
        load: &Plan,
    ) -> Result<Outcome, String> {
        let testbed = Testbed::plain(&options.dir, options.members + 1);
        Ok(measure_cluster(&testbed, peer, &options.into(), fill, load)?.0)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::catchup::measure::PhaseLatency as Felt;
}

pub(crate) mod compare_comparison {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::compare::comparison::{CLIENT_METRICS as SEEN, COST_METRICS as SPENT};
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use mainstay_generator::servers::peer::PeerInfo as PeerFacts;
}

pub(crate) mod kube {
    #[doc(hidden)]
    pub mod clients {
        use mainstay_generator::kube::mix::Mix;
        use mainstay_generator::kube::resource_load::{ResourceLoad, generator};
        use mainstay_generator::kube::scope::Scope;
        use mainstay_generator::load::run::Event;
        use mainstay_generator::load::worker::{Shared, Start};
        use std::sync::Arc;
        use std::sync::mpsc::Sender;
        use tokio::sync::oneshot;

        pub async fn run(
            number: usize,
            shared: &Arc<Shared>,
            mix: &'static Mix,
            start: oneshot::Receiver<Start>,
            events: &Sender<Event>,
        ) -> Result<(), String> {
            let (load, scope) = (Arc::new(ResourceLoad::of_mix(mix)), Scope::default());
            generator::run(
                number,
                shared,
                (&load, &scope),
                &mainstay_generator::load::worker::Team::alone(
                    &mainstay_generator::load::job::Job::of(&shared.plan),
                ),
                start,
                events,
            )
            .await
        }
    }

    #[doc(hidden)]
    pub mod command {
        pub use crate::compat::kube_command::run;
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub mod door {
        pub use mainstay_generator::servers::api_server::ApiServer as Door;
    }
}

pub(crate) mod catchup_command {
    #[doc(hidden)]
    pub fn run(options: &super::cli::CatchUpOptions) -> Result<std::process::ExitCode, String> {
        crate::catchup::command::execute(&options.into())
    }
}

pub(crate) mod compare_command {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::compare::command::peer_info as peer_facts;
    #[doc(hidden)]
    pub fn peers_of(
        options: &super::cli::PeerOptions,
    ) -> Result<Vec<mainstay_generator::servers::peer::Peer>, String> {
        crate::compare::command::locate_peers(&options.into())
    }

    #[doc(hidden)]
    pub fn run(options: &super::cli::CompareOptions) -> Result<std::process::ExitCode, String> {
        crate::compare::command::execute(&options.into())
    }
}

pub(crate) mod data_command {
    #[doc(hidden)]
    pub fn run(options: &super::cli::DataOptions) -> Result<std::process::ExitCode, String> {
        crate::data::command::execute(&options.into())
    }
}

pub(crate) mod failover_command {
    #[doc(hidden)]
    pub fn run(options: &super::cli::FailoverOptions) -> Result<std::process::ExitCode, String> {
        crate::failover::command::execute(&options.into())
    }
}

pub(crate) mod floor {
    pub use super::cli::FloorOptions;

    #[doc(hidden)]
    pub fn run(options: &super::cli::FloorOptions) -> Result<std::process::ExitCode, String> {
        crate::floor::execute(&options.into())
    }
}

pub(crate) mod start {
    pub use super::cli::StartOptions;

    #[doc(hidden)]
    pub fn run(options: &super::cli::StartOptions) -> Result<std::process::ExitCode, String> {
        crate::start::execute(&options.into())
    }
}

pub(crate) mod failover_measure {
    use crate::failover::measure::{Outcome, measure_cluster};
    use mainstay_generator::servers::peer::Peer;
    use mainstay_generator::servers::testbed::Testbed;

    #[doc(hidden)]
    pub fn measure(peer: &Peer, options: &super::cli::FailoverOptions) -> Result<Outcome, String> {
        Ok(measure_cluster(&Testbed::plain(&options.dir, options.members), peer, &options.into())?
            .0)
    }
}

pub(crate) mod kube_command {
    #[doc(hidden)]
    pub fn run(options: &super::cli::KubeOptions) -> Result<std::process::ExitCode, String> {
        let mut plan = options.plan()?;
        let mut target = mainstay_generator::kube::config::read(&options.kubeconfig)?;
        target.certificates = options.cert_dir.clone().unwrap_or(target.certificates);
        plan.endpoints = vec![target.at(&target.endpoint)];
        plan.target = Some(target);
        super::load_command::run_plan(&plan, &options.output, &options.server_pids)
    }
}

pub(crate) mod load_command {
    use super::cli::{EtcdOptions, OutputOptions};
    use crate::cli::run::RunArgs;
    use mainstay_generator::load::job::Job;
    use mainstay_generator::load::run::Plan;
    use std::process::ExitCode;

    #[doc(hidden)]
    pub fn run(options: &EtcdOptions) -> Result<ExitCode, String> {
        run_plan(&options.plan()?, &options.output, &[])
    }

    #[doc(hidden)]
    pub fn run_plan(
        plan: &Plan,
        options: &OutputOptions,
        server: &[u32],
    ) -> Result<ExitCode, String> {
        let args = RunArgs { server_pids: server.to_vec(), ..options.into() };
        crate::load::command::run_jobs(vec![Job::of(plan)], &args, true)
    }
}

pub(crate) mod compare {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use mainstay_generator::servers::machine as facts;
}
