//! The phases of Kubernetes' load test: what the user does to which Deployment, and when.

use super::layout::Deployment;
use crate::load::random::Random;
use clap::ValueEnum;
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum LoadPhase {
    /// Creates each Deployment.
    Create,
    /// Gives each from half to one and a half times its replicas.
    Scale,
    /// Changes each one's pod template. The load test has no such phase.
    Roll,
    /// Deletes each.
    Delete,
}

impl LoadPhase {
    /// The phases that simulated controllers repeat.
    pub(super) const CYCLE: [Self; 3] = [Self::Create, Self::Scale, Self::Delete];

    pub fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Scale => "scale",
            Self::Roll => "roll",
            Self::Delete => "delete",
        }
    }

    /// About how many starts and stops it has for each pod of its Deployments.
    pub(super) fn changes_per_pod(self) -> f64 {
        match self {
            Self::Create | Self::Delete => 1.0,
            Self::Scale => 0.25,
            Self::Roll => 2.0,
        }
    }
}

/// One request of the user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Step {
    /// When it is due, from the start of its phase.
    pub(super) after: Duration,
    pub(super) deployment: Deployment,
    /// The pods that the Deployment has afterwards.
    pub(super) replicas: u64,
}

/// Some Deployments on their way through the phases.
pub(super) struct Plan {
    deployments: Vec<Planned>,
    /// 0 makes all steps due at once.
    pods_per_second: f64,
    random: Random,
}

struct Planned {
    deployment: Deployment,
    /// The replicas with which it is created.
    size: u64,
    replicas: u64,
}

impl Plan {
    pub(super) fn new(
        sizes: impl Iterator<Item = (Deployment, u64)>,
        pods_per_second: f64,
        seed: u64,
    ) -> Self {
        let planned = sizes.map(|(deployment, size)| Planned { deployment, size, replicas: 0 });
        Self { deployments: planned.collect(), pods_per_second, random: Random::new(seed) }
    }

    /// The time over which a phase's steps are spread.
    pub(super) fn length(&self, phase: LoadPhase) -> Duration {
        if self.pods_per_second == 0.0 {
            return Duration::ZERO;
        }
        let pods: u64 = self.deployments.iter().map(|one| one.size).sum();
        Duration::from_secs_f64(pods as f64 * phase.changes_per_pod() / self.pods_per_second)
    }

    /// The steps of the next phase, in random order. The pause after each is in proportion to its pods.
    pub(super) fn steps(&mut self, phase: LoadPhase) -> Vec<Step> {
        for last in (1..self.deployments.len()).rev() {
            self.deployments.swap(last, self.random.below(last as u64 + 1) as usize);
        }
        let mut changes = Vec::new();
        let mut all_pods = 0;
        for one in &mut self.deployments {
            let replicas = match phase {
                LoadPhase::Create => one.size,
                LoadPhase::Scale => one.size / 2 + self.random.below(one.size + 1),
                LoadPhase::Roll => one.replicas,
                LoadPhase::Delete => 0,
            };
            let before = std::mem::replace(&mut one.replicas, replicas);
            if phase != LoadPhase::Scale || replicas != before {
                changes.push((all_pods, one.deployment, replicas));
                all_pods +=
                    if phase == LoadPhase::Roll { replicas } else { replicas.abs_diff(before) }
                        .max(1);
            }
        }
        let length = self.length(phase);
        let step = |(earlier_pods, deployment, replicas)| Step {
            after: length.mul_f64(earlier_pods as f64 / all_pods as f64),
            deployment,
            replicas,
        };
        changes.into_iter().map(step).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(pods_per_second: f64) -> Plan {
        let sizes = [[250; 3].as_slice(), &[30; 25], &[5; 300]].concat().into_iter();
        let numbered = (0..).map(|number| Deployment { namespace: 0, number }).zip(sizes);
        Plan::new(numbered, pods_per_second, 1)
    }

    #[test]
    fn a_namespace_takes_the_times_of_the_load_test() {
        let mut plan = plan(50.0);
        assert_eq!(LoadPhase::CYCLE.map(|phase| plan.length(phase).as_secs()), [60, 15, 60]);
        let mut pods = 0;
        for step in plan.steps(LoadPhase::Create) {
            assert!((step.after.as_secs_f64() - pods as f64 / 50.0).abs() < 1e-6, "{step:?}");
            pods += step.replicas;
        }
        assert_eq!(pods, 3000);
        let scaled = plan.steps(LoadPhase::Scale);
        let small = scaled.iter().filter(|step| step.deployment.number >= 28);
        let sizes: std::collections::BTreeSet<_> = small.map(|step| step.replicas).collect();
        assert_eq!(sizes, [2, 3, 4, 6, 7].into());
        let deleted = plan.steps(LoadPhase::Delete);
        assert!(deleted.len() == 328 && deleted.iter().all(|step| step.replicas == 0));
    }

    #[test]
    fn without_a_rate_all_steps_are_due_at_once() {
        assert!(plan(0.0).steps(LoadPhase::Create).iter().all(|step| step.after.is_zero()));
    }
}
