//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod cli;
pub(crate) mod kube_objects;
pub(crate) mod pages;
pub(crate) mod results;

pub(crate) mod catchup_measure {
    use crate::catchup::measure::{Outcome, measure_cluster};
    use crate::compare::peer::Peer;
    use crate::compare::testbed::Testbed;
    use crate::load::run::Plan;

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
    pub use crate::compare::comparison::PeerInfo as PeerFacts;
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::compare::comparison::{CLIENT_METRICS as SEEN, COST_METRICS as SPENT};
}

pub(crate) mod compare_peer {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::compare::peer::MemberConfig as MemberPlace;
}

pub(crate) mod failover_prober {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::failover::prober::{Ack as Answer, ProbeResults as Seen};
}

pub(crate) mod kube {
    #[doc(hidden)]
    pub mod clients {
        use crate::kube::mix::Mix;
        use crate::kube::resource_load::{ResourceLoad, generator};
        use crate::kube::scope::Scope;
        use crate::load::run::Event;
        use crate::load::worker::{Shared, Start};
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
                &crate::load::worker::Team::alone(&crate::load::job::Job::of(&shared.plan)),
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
        pub use crate::kube::api_server::ApiServer as Door;
    }
}

pub(crate) mod kube_client {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::kube::client::ApiRequest as Ask;
}

pub(crate) mod load_recorder {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::load::recorder::Metrics as Measures;
}

pub(crate) mod load_wire {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::load::wire::{WriteResponse as WriteAnswer, write_response as write_answer};
}

pub(crate) mod result_figures {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::result::figures::Parameters as Asked;
}

impl crate::kube::watchers::Watch {
    #[doc(hidden)]
    pub async fn config_maps(
        client: &crate::kube::client::Client,
        timeout: std::time::Duration,
    ) -> Result<Self, crate::load::grpc::CallError> {
        let (collection, accept) = (kube_objects::CONFIG_MAPS, crate::kube::client::JSON);
        Self::from_now(client, collection, "", accept, timeout).await
    }
}

impl crate::failover::prober::Prober {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `acknowledged_since`")]
    pub fn answered_since(&self, moment: std::time::Instant) -> Option<std::time::Instant> {
        self.acknowledged_since(moment)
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
    ) -> Result<Vec<crate::compare::peer::Peer>, String> {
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
    use crate::compare::peer::Peer;
    use crate::compare::testbed::Testbed;
    use crate::failover::measure::{Outcome, measure_cluster};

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
        let mut target = crate::kube::config::read(&options.kubeconfig)?;
        target.certificates = options.cert_dir.clone().unwrap_or(target.certificates);
        plan.endpoints = vec![target.at(&target.endpoint)];
        plan.target = Some(target);
        super::load_command::run_plan(&plan, &options.output, &options.server_pids)
    }
}

pub(crate) mod load_command {
    use super::cli::{EtcdOptions, OutputOptions};
    use crate::cli::run::RunArgs;
    use crate::load::job::Job;
    use crate::load::run::Plan;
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

pub(crate) mod compare_machine {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::compare::machine::MachineInfo as Facts;
}

pub(crate) mod compare {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::compare::machine as facts;
}

impl crate::kube::client::Client {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `exchange`")]
    pub async fn ask(
        &self,
        request: crate::kube::client::ApiRequest<'_>,
        timeout: std::time::Duration,
    ) -> Result<(http::StatusCode, bytes::Bytes), crate::load::grpc::CallError> {
        self.exchange(request, timeout).await
    }
}
