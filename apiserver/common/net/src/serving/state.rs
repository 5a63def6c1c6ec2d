//! A member's states from start to stop, and what it serves in each.

/// The state of a member. ARCHITECTURE.md draws the transitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    /// It compares its data with its peers', if the flags ask for that.
    Starting,
    /// It waits for a read barrier, which usually takes milliseconds.
    CatchingUp,
    /// It has a leader, and the barrier takes longer than an election timeout.
    Behind,
    /// It has no leader, and its own data is incomplete.
    WaitingForQuorum,
    /// It reads the cluster's keys and Kubernetes release from its data. This happens once.
    Preparing,
    Serving,
    /// It has no leader, and serves from its own data, which may be old.
    NoQuorum,
    /// It stops, and finishes the requests of the clients that it was serving.
    Draining,
    /// It stops, and was not serving.
    Stopping,
}

/// What a listener or a background task wants to do. Probes and metrics are served in every state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Service {
    /// The etcd API with its gateway and snapshots, and the Kubernetes API.
    Clients,
    /// Admitting a new member.
    Joins,
    /// Scheduled backups, controllers, and the other tasks that act on the store's data.
    Background,
    /// Passing `/readyz`, if its other checks pass.
    Readiness,
    /// Reading the cluster's keys and release from the member's own data.
    Preparation,
}

/// What happens to a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admission {
    Serve,
    /// The state is a short one, so the request waits for the next.
    Wait,
    Refuse,
}

impl State {
    /// In the order of their discriminants.
    pub const ALL: [State; 9] = [
        State::Starting,
        State::CatchingUp,
        State::Behind,
        State::WaitingForQuorum,
        State::Preparing,
        State::Serving,
        State::NoQuorum,
        State::Draining,
        State::Stopping,
    ];

    /// The one table of what each state serves.
    #[inline]
    pub(crate) fn admits(self, service: Service) -> Admission {
        use Admission::{Refuse, Serve, Wait};
        #[rustfmt::skip]
        let [clients, joins, background, readiness, preparation] = match self {
            State::Starting =>         [Wait,   Wait,   Wait,   Refuse, Wait],
            State::CatchingUp =>       [Wait,   Wait,   Wait,   Refuse, Wait],
            State::Behind =>           [Refuse, Refuse, Refuse, Refuse, Refuse],
            State::WaitingForQuorum => [Refuse, Refuse, Refuse, Refuse, Refuse],
            State::Preparing =>        [Wait,   Wait,   Wait,   Refuse, Serve],
            State::Serving =>          [Serve,  Serve,  Serve,  Serve,  Refuse],
            State::NoQuorum =>         [Serve,  Refuse, Refuse, Refuse, Refuse],
            State::Draining =>         [Serve,  Refuse, Refuse, Refuse, Refuse],
            State::Stopping =>         [Refuse, Refuse, Refuse, Refuse, Refuse],
        };
        match service {
            Service::Clients => clients,
            Service::Joins => joins,
            Service::Background => background,
            Service::Readiness => readiness,
            Service::Preparation => preparation,
        }
    }

    #[inline]
    pub fn serves(self, service: Service) -> bool {
        self.admits(service) == Admission::Serve
    }

    /// Whether no other state follows.
    pub fn is_final(self) -> bool {
        matches!(self, State::Draining | State::Stopping)
    }

    /// The label in metrics.
    pub fn name(self) -> &'static str {
        match self {
            State::Starting => "starting",
            State::CatchingUp => "catching-up",
            State::Behind => "behind",
            State::WaitingForQuorum => "waiting-for-quorum",
            State::Preparing => "preparing",
            State::Serving => "serving",
            State::NoQuorum => "no-quorum",
            State::Draining => "draining",
            State::Stopping => "stopping",
        }
    }

    /// The text for logs, probes and errors.
    pub fn description(self) -> &'static str {
        match self {
            State::Starting | State::Preparing => "this member is starting",
            State::CatchingUp | State::Behind => "this member is catching up with its cluster",
            State::WaitingForQuorum => "this member has no leader, and its own data is incomplete",
            State::Serving => "this member is serving",
            State::NoQuorum => "this member reaches no quorum, so its data may be old",
            State::Draining | State::Stopping => "this member is stopping",
        }
    }
}
