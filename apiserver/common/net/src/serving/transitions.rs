//! The transitions between a member's states: events and times in, a state out.
//!
//! The rules:
//!
//! * Only a read barrier makes a member current. It stays so until a barrier times out or is overdue, or
//!   until it has had no leader for [`LEADERLESS_ELECTIONS`].
//! * A member that has a leader, whose peers have one, or that knows of entries which it lacks, is behind,
//!   however long that lasts. It is never taken to be without a quorum.
//! * Without a quorum a member serves only if its data is complete: it has been current before, and
//!   has not learned since that the cluster went on without it.

use super::State;

/// Election timeouts without a leader after which there is taken to be no quorum. An election after a
/// restart of all members takes up to two.
const LEADERLESS_ELECTIONS: u64 = 3;

/// The least such time, in which a member that has just started also reaches its peers.
const LEADERLESS_MS_MIN: u64 = 3_000;

/// How much longer a current member waits before it believes that its peers have a leader. When a quorum
/// is lost, they notice it later than this member may, and their reports take time to change or expire.
const REPORT_DELAY_MS: u64 = 3_000;

/// With [`LEADERLESS_ELECTIONS`], the time after a passed barrier by which the next has passed or timed
/// out. On a connection that keeps breaking, barriers fail early instead.
const BARRIER_TIMEOUT_MS: u64 = 5_000;

/// Who leads, as far as the member knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Leader {
    Unknown,
    ThisMember,
    Other,
    /// The member has none, but a peer that it reaches has.
    OfPeers,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Event {
    /// The initial corruption check has passed, or there is none.
    Checked,
    /// A periodic look at the store. `lacks_entries`: it knows of committed ones that it has not applied.
    Sampled {
        leader: Leader,
        lacks_entries: bool,
    },
    BarrierPassed {
        took_ms: u64,
    },
    BarrierTimedOut,
    /// The member's data has no keys or no release, so it needs a quorum to prepare.
    DataIsIncomplete,
    Prepared,
    Stop,
}

/// How a member's data stands to its cluster's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Standing {
    /// A barrier is expected soon.
    Unconfirmed,
    Behind,
    Current,
    /// No quorum has been found. `was_current`: the member was current until then.
    Isolated {
        was_current: bool,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Checking,
    Preparing,
    Running,
    Stopped { was_serving: bool },
}

/// The state machine of one member.
#[derive(Debug, Clone)]
pub struct Transitions {
    election_ms: u64,
    phase: Phase,
    standing: Standing,
    has_complete_data: bool,
    /// The cluster has gone on without this member. Only a barrier clears it.
    is_stale: bool,
    leader: Leader,
    has_had_leader: bool,
    /// Since when the member has had no leader of its own, whatever its peers have reported meanwhile.
    leaderless_since_ms: Option<u64>,
    lacks_entries: bool,
    /// When the leader or the standing last changed.
    changed_ms: u64,
    sampled_ms: u64,
    /// When the last barrier passed.
    passed_ms: u64,
    /// For how long there has been a leader to catch up with, in sum.
    catching_up_ms: u64,
    /// The last barrier has passed, but slowly.
    has_passed_slowly: bool,
}

impl Transitions {
    /// `has_complete_data`: the member has caught up at some time since its log was empty.
    pub fn new(election_ms: u64, has_complete_data: bool, now_ms: u64) -> Transitions {
        Transitions {
            election_ms,
            phase: Phase::Checking,
            standing: Standing::Unconfirmed,
            has_complete_data,
            is_stale: false,
            leader: Leader::Unknown,
            has_had_leader: false,
            leaderless_since_ms: None,
            lacks_entries: false,
            changed_ms: now_ms,
            sampled_ms: now_ms,
            passed_ms: now_ms,
            catching_up_ms: 0,
            has_passed_slowly: false,
        }
    }

    pub fn state(&self) -> State {
        match (self.phase, self.standing) {
            (Phase::Checking, _) => State::Starting,
            (Phase::Stopped { was_serving: true }, _) => State::Draining,
            (Phase::Stopped { was_serving: false }, _) => State::Stopping,
            (_, Standing::Unconfirmed) => State::CatchingUp,
            (_, Standing::Behind) => State::Behind,
            (_, Standing::Isolated { was_current })
                if !self.has_complete_data
                    || self.is_stale
                    || (self.lacks_entries && !was_current) =>
            {
                State::WaitingForQuorum
            }
            (Phase::Preparing, Standing::Current | Standing::Isolated { .. }) => State::Preparing,
            (Phase::Running, Standing::Current) => State::Serving,
            (Phase::Running, Standing::Isolated { .. }) => State::NoQuorum,
        }
    }

    /// Whether the cluster has gone on without this member, which a restart must not forget.
    pub(crate) fn is_known_to_be_behind(&self) -> bool {
        self.is_stale
    }

    /// Whether the member's data is known to be current.
    pub(crate) fn is_current(&self) -> bool {
        self.standing == Standing::Current
    }

    pub fn apply(&mut self, event: Event, now_ms: u64) {
        match (event, self.phase) {
            (_, Phase::Stopped { .. }) => {}
            (Event::Stop, _) => {
                self.is_stale |= self.standing == Standing::Unconfirmed && self.trails_a_leader();
                self.phase = Phase::Stopped { was_serving: self.state() == State::Serving }
            }
            (Event::Checked, Phase::Checking) => {
                (self.phase, self.changed_ms, self.catching_up_ms) = (Phase::Preparing, now_ms, 0)
            }
            (Event::Prepared, Phase::Preparing) => {
                self.phase = Phase::Running;
                self.has_complete_data |= self.is_current();
            }
            (Event::DataIsIncomplete, Phase::Preparing) => self.has_complete_data = false,
            (Event::Checked | Event::Prepared | Event::DataIsIncomplete, _) => {}
            (Event::Sampled { leader, lacks_entries }, _) => {
                self.sampled(leader, lacks_entries, now_ms)
            }
            (Event::BarrierPassed { took_ms }, _) => self.barrier_passed(took_ms, now_ms),
            (Event::BarrierTimedOut, _) => self.barrier_timed_out(now_ms),
        }
    }

    fn sampled(&mut self, leader: Leader, lacks_entries: bool, now_ms: u64) {
        let since_ms = std::mem::replace(&mut self.sampled_ms, now_ms).max(self.changed_ms);
        if self.leader != Leader::Unknown
            && !matches!(self.standing, Standing::Current | Standing::Isolated { .. })
        {
            self.catching_up_ms += now_ms.saturating_sub(since_ms);
        }
        self.lacks_entries = lacks_entries;
        self.has_had_leader |= leader == Leader::Other;
        self.leaderless_since_ms = match leader {
            Leader::Unknown | Leader::OfPeers => self.leaderless_since_ms.or(Some(now_ms)),
            Leader::ThisMember | Leader::Other => None,
        };
        if std::mem::replace(&mut self.leader, leader) != leader {
            self.changed_ms = now_ms;
            if leader != Leader::Unknown && matches!(self.standing, Standing::Isolated { .. }) {
                let next = if self.is_stale { Standing::Behind } else { Standing::Unconfirmed };
                self.enter(next, now_ms);
            }
        }
        let waited_ms = now_ms.saturating_sub(self.changed_ms);
        let elections_ms = LEADERLESS_ELECTIONS * self.election_ms;
        let leaderless_ms = LEADERLESS_MS_MIN.max(elections_ms);
        let is_unreached = self
            .leaderless_since_ms
            .is_some_and(|since_ms| now_ms >= since_ms + leaderless_ms + REPORT_DELAY_MS);
        let is_overdue = now_ms > self.passed_ms + BARRIER_TIMEOUT_MS + elections_ms;
        match (leader, self.standing) {
            (Leader::Unknown, _) if waited_ms >= leaderless_ms => self.isolate(now_ms),
            (Leader::Unknown, _) => {}
            (Leader::OfPeers, Standing::Current) if is_unreached => {
                self.enter(Standing::Behind, now_ms)
            }
            (Leader::Other, Standing::Current) if is_overdue => {
                self.enter(Standing::Unconfirmed, now_ms)
            }
            (_, Standing::Unconfirmed) if self.catching_up_ms >= self.election_ms => {
                self.enter(Standing::Behind, now_ms)
            }
            _ => {}
        }
        self.is_stale |= match self.standing {
            Standing::Behind => lacks_entries || leader == Leader::OfPeers,
            Standing::Isolated { was_current: false } => self.trails_a_leader(),
            _ => false,
        };
    }

    /// Without a leader's word, the entries that it lacks may be those of its own log.
    fn trails_a_leader(&self) -> bool {
        self.lacks_entries && self.has_had_leader
    }

    fn isolate(&mut self, now_ms: u64) {
        if !matches!(self.standing, Standing::Isolated { .. }) {
            self.catching_up_ms = 0;
            self.enter(Standing::Isolated { was_current: self.is_current() }, now_ms);
        }
    }

    /// More was committed while a slow barrier waited, so a second one has to follow.
    fn barrier_passed(&mut self, took_ms: u64, now_ms: u64) {
        let is_slow = took_ms >= self.election_ms;
        let is_second = std::mem::replace(&mut self.has_passed_slowly, is_slow);
        self.passed_ms = now_ms;
        if !is_slow || is_second {
            self.has_complete_data = true;
            self.is_stale = false;
            self.catching_up_ms = 0;
            self.enter(Standing::Current, now_ms);
        }
    }

    fn barrier_timed_out(&mut self, now_ms: u64) {
        self.has_passed_slowly = false;
        match (self.leader, self.standing) {
            // A leader with all entries has nobody to catch up with: the others do not store them.
            (Leader::ThisMember, Standing::Behind) if !self.lacks_entries => self.isolate(now_ms),
            // The process may only have been paused.
            (Leader::ThisMember | Leader::Other, Standing::Current) => {
                self.enter(Standing::Unconfirmed, now_ms)
            }
            _ => {}
        }
    }

    fn enter(&mut self, standing: Standing, now_ms: u64) {
        if std::mem::replace(&mut self.standing, standing) != standing {
            self.changed_ms = now_ms;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Event::*;
    use super::*;
    use crate::serving::Service;

    const PASSED: Event = BarrierPassed { took_ms: 1 };
    const NO_LEADER: Event = Sampled { leader: Leader::Unknown, lacks_entries: false };
    const FOLLOWS: Event = Sampled { leader: Leader::Other, lacks_entries: false };
    const LACKS: Event = Sampled { leader: Leader::Other, lacks_entries: true };
    const UNREACHED: Event = Sampled { leader: Leader::OfPeers, lacks_entries: false };
    const LEADS: Event = Sampled { leader: Leader::ThisMember, lacks_entries: false };

    /// Applies each event at its time in seconds, and compares the state after it.
    #[track_caller]
    fn assert_states(mut member: Transitions, steps: &[(u64, Event, State)]) {
        for &(seconds, event, expected) in steps {
            member.apply(event, seconds * 1000);
            assert_eq!(member.state(), expected, "after {event:?} at {seconds} s");
        }
    }

    fn checked(has_complete_data: bool) -> Transitions {
        let mut member = Transitions::new(1000, has_complete_data, 0);
        assert_eq!(member.state(), State::Starting);
        member.apply(Checked, 0);
        member
    }

    fn serving() -> Transitions {
        let mut member = checked(false);
        [FOLLOWS, PASSED, Prepared].into_iter().for_each(|event| member.apply(event, 0));
        member
    }

    #[test]
    fn a_member_serves_after_its_barrier() {
        let steps = [
            (0, FOLLOWS, State::CatchingUp),
            (0, PASSED, State::Preparing),
            (0, Prepared, State::Serving),
            (1, NO_LEADER, State::Serving),
            (3, NO_LEADER, State::Serving),
            (3, LEADS, State::Serving),
            (9, Stop, State::Draining),
            (9, BarrierTimedOut, State::Draining),
        ];
        assert_states(checked(false), &steps);
    }

    #[test]
    fn a_long_catch_up_is_not_taken_for_a_lost_quorum() {
        let slow = BarrierPassed { took_ms: 4000 };
        let steps = [
            (0, FOLLOWS, State::CatchingUp),
            (1, FOLLOWS, State::Behind),
            (7, BarrierTimedOut, State::Behind),
            (600, LACKS, State::Behind),
            (601, Sampled { leader: Leader::Unknown, lacks_entries: true }, State::Behind),
            (
                604,
                Sampled { leader: Leader::Unknown, lacks_entries: true },
                State::WaitingForQuorum,
            ),
            (605, LACKS, State::Behind),
            (609, slow, State::Behind),
            (612, slow, State::Preparing),
        ];
        assert_states(checked(true), &steps);
    }

    #[test]
    fn only_complete_data_is_served_without_a_quorum() {
        assert_states(checked(false), &[(3, NO_LEADER, State::WaitingForQuorum)]);
        let steps = [
            (2, NO_LEADER, State::CatchingUp),
            (3, NO_LEADER, State::Preparing),
            (3, Prepared, State::NoQuorum),
            (7, BarrierTimedOut, State::NoQuorum),
            (8, LACKS, State::CatchingUp),
            (8, PASSED, State::Serving),
        ];
        assert_states(checked(true), &steps);
        let steps = [
            (3, NO_LEADER, State::Preparing),
            (3, DataIsIncomplete, State::WaitingForQuorum),
            (4, Stop, State::Stopping),
        ];
        assert_states(checked(true), &steps);
    }

    #[test]
    fn a_running_member_stops_serving_when_its_reads_time_out() {
        let steps = [
            (7, BarrierTimedOut, State::CatchingUp),
            (8, LACKS, State::Behind),
            (20, PASSED, State::Serving),
            (21, NO_LEADER, State::Serving),
            (24, NO_LEADER, State::NoQuorum),
        ];
        assert_states(serving(), &steps);
    }

    #[test]
    fn a_member_whose_peers_have_a_leader_is_behind() {
        let steps = [(0, UNREACHED, State::CatchingUp), (60, UNREACHED, State::Behind)];
        assert_states(checked(true), &steps);
        assert_states(serving(), &[(1, UNREACHED, State::Serving), (7, UNREACHED, State::Behind)]);
    }

    #[test]
    fn late_reports_of_a_leader_do_not_hide_a_lost_quorum() {
        let lacks = |leader| Sampled { leader, lacks_entries: true };
        let steps = [
            (1, lacks(Leader::OfPeers), State::Serving),
            (5, lacks(Leader::OfPeers), State::Serving),
            (6, lacks(Leader::Unknown), State::Serving),
            (9, lacks(Leader::Unknown), State::NoQuorum),
        ];
        assert_states(serving(), &steps);
    }

    #[test]
    fn a_member_that_was_left_behind_serves_nothing_without_a_quorum() {
        let steps = [
            (0, UNREACHED, State::CatchingUp),
            (1, UNREACHED, State::Behind),
            (2, NO_LEADER, State::Behind),
            (5, NO_LEADER, State::WaitingForQuorum),
            (6, PASSED, State::Preparing),
            (6, Prepared, State::Serving),
            (9, NO_LEADER, State::NoQuorum),
        ];
        assert_states(checked(true), &steps);
    }

    #[test]
    fn reports_that_come_and_go_do_not_restart_the_deadline() {
        let steps = [
            (1, UNREACHED, State::Serving),
            (4, NO_LEADER, State::Serving),
            (5, UNREACHED, State::Serving),
            (7, UNREACHED, State::Behind),
        ];
        assert_states(serving(), &steps);
    }

    #[test]
    fn only_a_member_that_stops_while_it_catches_up_is_marked() {
        for (mut member, expected) in [(checked(true), true), (serving(), false)] {
            [LACKS, Stop].into_iter().for_each(|event| member.apply(event, 0));
            assert_eq!(member.is_known_to_be_behind(), expected, "{member:?}");
        }
    }

    #[test]
    fn a_leader_that_comes_and_goes_does_not_restart_the_deadlines() {
        let mut member = serving();
        let mut states = Vec::new();
        for tick in 1..=120 {
            member.apply(if tick % 10 < 5 { LACKS } else { NO_LEADER }, tick * 100);
            states.push(member.state());
        }
        states.dedup();
        assert_eq!(states, [State::Serving, State::CatchingUp, State::Behind]);
        assert!(member.is_known_to_be_behind());
    }

    #[test]
    fn a_leader_that_commits_nothing_has_no_quorum() {
        let steps = [
            (1, LEADS, State::Serving),
            (7, BarrierTimedOut, State::CatchingUp),
            (8, LEADS, State::Behind),
            (14, BarrierTimedOut, State::NoQuorum),
            (15, LEADS, State::NoQuorum),
            (16, PASSED, State::Serving),
        ];
        assert_states(serving(), &steps);
    }

    /// Every order of up to seven events, three seconds apart.
    #[test]
    fn no_order_of_events_serves_a_new_member_before_its_barrier() {
        fn explore(member: &Transitions, has_passed: bool, depth: u64) {
            let state = member.state();
            assert!(has_passed || !state.serves(Service::Clients), "{member:?}");
            assert!(member.leader != Leader::Other || state != State::NoQuorum, "{member:?}");
            assert!(!member.is_stale || !state.serves(Service::Clients), "{member:?}");
            let events = [
                Checked,
                NO_LEADER,
                UNREACHED,
                LACKS,
                LEADS,
                PASSED,
                BarrierTimedOut,
                Prepared,
                Stop,
            ];
            for event in events.into_iter().filter(|_| depth < 7 && !state.is_final()) {
                let mut next = member.clone();
                next.apply(event, 3000 * depth);
                explore(&next, has_passed || event == PASSED, depth + 1);
            }
        }
        explore(&Transitions::new(1000, false, 0), false, 0);
    }
}
