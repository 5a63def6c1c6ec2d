//! The history of a store's clients as plain data: requests, responses and their times.

use bytes::Bytes;

/// Counts changes of the whole store. The first change makes 2, as in etcd.
pub type Revision = i64;

/// Names a lease; 0 for none.
pub type Lease = i64;

/// One request of one client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Operation {
    /// Used only in violation messages.
    pub client: u64,
    /// When it was sent, in any unit that all operations of a history share.
    pub invoked: u64,
    pub request: Request,
    pub outcome: Outcome,
}

/// How an operation ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// `returned` is the time of the response, no earlier than `invoked`.
    Answered { returned: u64, response: Response },
    /// It may have taken effect, may do so later, or never.
    Unknown,
    /// The store reported that it had no effect.
    Refused,
}

/// A request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Request {
    Read(Read),
    Transact(Transaction),
}

/// A read outside a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Read {
    pub keys: Keys,
    /// At this revision; 0 for the newest one.
    pub revision: Revision,
    /// At most so many versions; 0 for all.
    pub limit: usize,
    /// Return only the number of keys.
    pub count_only: bool,
    /// May be stale.
    pub serializable: bool,
}

impl Read {
    /// All of `keys`, as they are now.
    pub fn of(keys: Keys) -> Read {
        Read { keys, revision: 0, limit: 0, count_only: false, serializable: false }
    }
}

/// A set of keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Keys {
    One(Bytes),
    /// `start <= key < end`; without an end, all from `start` on.
    Range {
        start: Bytes,
        end: Option<Bytes>,
    },
}

impl Keys {
    pub(crate) fn all() -> Keys {
        Keys::Range { start: Bytes::new(), end: None }
    }

    pub fn contains(&self, key: &[u8]) -> bool {
        match self {
            Keys::One(one) => one == key,
            Keys::Range { start, end } => {
                start <= key && end.as_ref().is_none_or(|end| key < &end[..])
            }
        }
    }
}

/// If all compares hold then `success` else `failure`, at one revision.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Transaction {
    pub compares: Vec<Compare>,
    pub success: Vec<Action>,
    pub failure: Vec<Action>,
}

impl Transaction {
    /// One action, without conditions.
    pub fn of(action: Action) -> Transaction {
        Transaction { compares: Vec::new(), success: vec![action], failure: Vec::new() }
    }
}

/// One thing that a transaction does.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    Get(Keys),
    Put {
        key: Bytes,
        value: Bytes,
        lease: Lease,
    },
    Delete(Keys),
    /// Ends a lease and deletes its keys.
    EndLease(Lease),
}

/// A condition on one key. For a missing key, version, revisions and lease are 0, and every value
/// comparison fails.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Compare {
    pub key: Bytes,
    pub order: Order,
    pub target: Target,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Order {
    Equal,
    NotEqual,
    Less,
    Greater,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    Value(Bytes),
    Version(i64),
    Create(Revision),
    Mod(Revision),
    Lease(Lease),
}

/// A response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Response {
    Read(Found),
    Transact(Done),
}

impl Response {
    /// The store's revision in the response header.
    pub(crate) fn revision(&self) -> Revision {
        match self {
            Response::Read(found) => found.revision,
            Response::Transact(done) => done.revision,
        }
    }

    /// Whether it reports a change. If so, `revision` is the revision of that change.
    pub(crate) fn wrote(&self) -> bool {
        let Response::Transact(done) = self else { return false };
        done.results.iter().any(|result| match result {
            Effect::Put { .. } => true,
            Effect::Deleted { count, .. } => *count > 0,
            Effect::Got { .. } => false,
        })
    }
}

/// What a read found.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Found {
    /// The store's revision, not the requested one.
    pub revision: Revision,
    /// In key order.
    pub versions: Vec<Version>,
    /// How many there are without the limit.
    pub count: usize,
}

/// What a transaction did.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Done {
    pub revision: Revision,
    pub succeeded: bool,
    /// One for each action of the branch taken.
    pub results: Vec<Effect>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Effect {
    Got {
        versions: Vec<Version>,
    },
    /// `previous` is the previous version, if it was requested.
    Put {
        previous: Option<Option<Version>>,
    },
    Deleted {
        count: usize,
        previous: Option<Vec<Version>>,
    },
}

/// A key's value at some revision.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Version {
    pub key: Bytes,
    pub value: Bytes,
    pub create_revision: Revision,
    pub mod_revision: Revision,
    /// Counts the writes since the key was made.
    pub version: i64,
    pub lease: Lease,
}

/// A change that a watcher observed. A revision may have further changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Seen {
    Put(Version),
    Deleted(Bytes),
}

/// Everything recorded about a store during some period.
#[derive(Debug, Clone, Default)]
pub struct History {
    /// In any order.
    pub operations: Vec<Operation>,
    /// The store's revision before any of them: 1 for a new one.
    pub start_revision: Revision,
    /// The live keys at that revision.
    pub start: Vec<Version>,
    /// Changes observed by watchers, by revision. Optional; they resolve what responses leave
    /// ambiguous.
    pub seen: Vec<(Revision, Seen)>,
    /// From and to which revision the store went without a change, when it began a new history.
    pub jumps: Vec<(Revision, Revision)>,
}
