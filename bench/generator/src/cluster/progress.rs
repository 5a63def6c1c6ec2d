//! The user's view of the pods of real controllers: when each starts, and when a phase is complete.

use super::layout::Deployment;
use super::pod_events::{PodEvent, PodState};
use std::collections::{HashMap, HashSet};
use std::time::Instant;

#[derive(Default)]
pub(super) struct Progress {
    /// By UID.
    pods: HashMap<String, Seen>,
    /// For each Deployment: its replicas, less the pods that it has. Zeros are left out.
    missing: HashMap<Deployment, i64>,
    replicas: HashMap<Deployment, u64>,
    /// The pods that do not run yet, or are terminating.
    unsettled: i64,
    /// The pods of the first template.
    unrolled: i64,
    /// Counts every change, so that a standstill can be noticed.
    pub(super) changes: u64,
    pub(super) stopped: u64,
}

struct Seen {
    state: PodState,
    /// When it was first seen, until it runs.
    starting_since: Option<Instant>,
}

impl Progress {
    /// Records the replicas that the user has asked for.
    pub(super) fn expect(&mut self, deployment: Deployment, replicas: u64) {
        let before = self.replicas.insert(deployment, replicas).unwrap_or(0);
        self.add_missing(deployment, replicas as i64 - before as i64);
    }

    /// Whether each Deployment has its replicas, all running, and no other pod.
    pub(super) fn is_complete(&self, is_rolled: bool) -> bool {
        self.missing.is_empty() && self.unsettled == 0 && !(is_rolled && self.unrolled > 0)
    }

    /// Says what an incomplete phase waits for.
    pub(super) fn obstacle(&self) -> String {
        let unbound = self.pods.values().filter(|pod| !pod.state.is_bound).count();
        match (unbound, self.unsettled) {
            (1.., _) => format!("{unbound} pods have no node; is kube-scheduler running?"),
            (_, count @ 1..) => format!("{count} pods did not finish starting or stopping"),
            _ => "Deployments lack pods or keep old ones; is kube-controller-manager running, and \
                  do their Events show a refusal?"
                .to_owned(),
        }
    }

    /// Applies an event. For each pod that has begun to run, `started` gets the time of its first event.
    pub(super) fn apply(
        &mut self,
        event: PodEvent,
        now: Instant,
        mut started: impl FnMut(Instant),
    ) {
        match event {
            PodEvent::Changed(state) => self.update(state, now).into_iter().for_each(started),
            PodEvent::Removed(state) => self.remove(&state.uid),
            PodEvent::Listed(all) => {
                let listed: HashSet<_> = all.iter().map(|pod| &pod.uid).collect();
                let gone = self.pods.keys().filter(|uid| !listed.contains(uid)).cloned();
                Vec::from_iter(gone).iter().for_each(|uid| self.remove(uid));
                all.into_iter().filter_map(|state| self.update(state, now)).for_each(&mut started);
            }
        }
    }

    fn update(&mut self, state: PodState, now: Instant) -> Option<Instant> {
        let before = self.pods.remove(&state.uid);
        self.changes += u64::from(before.as_ref().is_none_or(|before| before.state != state));
        let mut starting_since = before.map_or(Some(now), |before| {
            self.count(&before.state, -1);
            before.starting_since
        });
        let started = starting_since.take_if(|_| state.is_running);
        self.count(&state, 1);
        self.pods.insert(state.uid.clone(), Seen { state, starting_since });
        started
    }

    fn remove(&mut self, uid: &str) {
        if let Some(before) = self.pods.remove(uid) {
            self.count(&before.state, -1);
            self.changes += 1;
            self.stopped += 1;
        }
    }

    fn count(&mut self, pod: &PodState, sign: i64) {
        self.add_missing(pod.deployment, -sign);
        self.unsettled += sign * i64::from(!pod.is_running || pod.is_terminating);
        self.unrolled += sign * i64::from(!pod.is_rolled);
    }

    fn add_missing(&mut self, deployment: Deployment, pods: i64) {
        let missing = self.missing.remove(&deployment).unwrap_or(0) + pods;
        if missing != 0 {
            self.missing.insert(deployment, missing);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    const DEPLOYMENT: Deployment = Deployment { namespace: 0, number: 0 };

    fn pod(uid: &str, is_running: bool, is_rolled: bool) -> PodState {
        PodState {
            uid: uid.to_owned(),
            name: uid.to_owned(),
            deployment: DEPLOYMENT,
            is_bound: is_running,
            is_running,
            is_terminating: false,
            is_rolled,
        }
    }

    #[test]
    fn a_phase_is_complete_when_exactly_its_pods_run_also_after_a_relist() {
        let mut progress = Progress::default();
        let start = Instant::now();
        let mut starts = Vec::new();
        progress.expect(DEPLOYMENT, 1);
        assert!(progress.obstacle().contains("kube-controller-manager"));
        let events = [
            (PodEvent::Changed(pod("a", false, false)), [false, false]),
            (PodEvent::Changed(pod("a", true, false)), [true, false]),
            (PodEvent::Changed(pod("a", true, false)), [true, false]),
            (PodEvent::Changed(pod("b", false, true)), [false, false]),
            (PodEvent::Changed(pod("b", true, true)), [false, false]),
            (PodEvent::Listed(vec![pod("b", true, true)]), [true, true]),
            (PodEvent::Removed(pod("b", true, true)), [false, false]),
        ];
        for (second, (event, expected)) in (0..).zip(events) {
            let now = start + Duration::from_secs(second);
            progress.apply(event, now, |since| starts.push((since - start).as_secs()));
            assert_eq!(
                [false, true].map(|rolled| progress.is_complete(rolled)),
                expected,
                "{second}"
            );
        }
        progress.expect(DEPLOYMENT, 0);
        assert!(progress.is_complete(true));
        assert_eq!((starts, progress.stopped, progress.changes), (vec![0, 3], 2, 6));
    }
}
