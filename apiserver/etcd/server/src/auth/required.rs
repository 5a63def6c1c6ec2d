//! The permissions that a request requires, and the check against a caller's.

use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

use mainstay_engine::LeaseId;
use mainstay_net::grpc::Status;

use super::permission::{Access, KeySet, Span};
use super::state::AuthState;
use crate::errors;
use crate::errors::EtcdError;

/// A request that declares its required permissions. Every unary request must implement it, so none
/// is overlooked.
pub(crate) trait Guarded {
    /// The method changes nothing, and its response reveals data.
    const READS: bool = false;

    /// The method blocks on other clients, so permissions are rechecked while it waits.
    const WAITS: bool = false;

    /// The request takes no place in the log, so rules from after its arrival suffice. No series of changes can
    /// then let a lease expire.
    const IS_RENEWAL: bool = false;

    /// The request may hold very many nested messages, so decoding a large one is slow.
    const HAS_OPERATIONS: bool = false;

    /// Refuses a request that has too many of them, before any is looked at on the executor.
    fn check_operations(&self, _allowed: usize) -> Result<(), Status> {
        Ok(())
    }

    /// Whether this request changes nothing, so that permissions are rechecked before its response is sent.
    fn is_read(&self) -> bool {
        Self::READS
    }

    /// Whether the outcome may rest on this member's users, roles or alarms alone, so that they must be current.
    fn needs_read_index(&self) -> bool {
        false
    }

    /// Whether a learner serves the request, which is true if it reads only local state.
    fn is_served_by_learners(&self) -> bool {
        false
    }

    /// The first key that the request names, by which its costs are reported.
    fn first_key(&self) -> Option<&[u8]> {
        None
    }

    /// The required permissions. As in etcd, validation errors are reported first.
    fn required(&self) -> Result<RequiredPermissions, Status>;
}

/// The kind of caller that a request requires.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Who {
    /// Anyone, even with an invalid token.
    Anyone,
    /// Anyone without credentials, or with valid ones.
    AnonymousOrUser,
    /// Any existing user.
    User,
    Root,
    /// Root, or the named user.
    RootOrUser(String),
    /// Root, or a user with the named role.
    RootOrRole(String),
}

/// Everything that one request requires.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RequiredPermissions {
    pub(super) who: Who,
    pub(super) keys: Vec<(Access, Span)>,
    /// Access to every key attached to these leases.
    pub(super) leases: Vec<(Access, LeaseId)>,
    /// Read access to every key attached to any lease.
    pub(super) all_leases: bool,
}

impl RequiredPermissions {
    pub(crate) fn who(who: Who) -> RequiredPermissions {
        RequiredPermissions { who, keys: Vec::new(), leases: Vec::new(), all_leases: false }
    }

    pub(crate) fn read(span: Span) -> RequiredPermissions {
        RequiredPermissions::who(Who::User).and(Access::Read, span)
    }

    pub(crate) fn and(mut self, access: Access, span: Span) -> RequiredPermissions {
        self.keys.push((access, span));
        self
    }

    /// Lease 0 means no lease.
    pub(crate) fn lease(mut self, access: Access, lease: LeaseId) -> RequiredPermissions {
        if lease != 0 {
            self.leases.push((access, lease));
        }
        self
    }
}

/// An authenticated user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Identity {
    pub(super) user: Arc<str>,
    /// The auth revision that the token is valid for. A token with an outdated one can access no
    /// keys.
    pub(super) revision: u64,
}

/// The key permissions of a user, merged over all roles.
#[derive(Debug)]
struct Rights {
    read: KeySet,
    write: KeySet,
}

/// Users and roles, with cached per-user permissions.
#[derive(Debug)]
pub(super) struct View {
    pub(super) state: AuthState,
    /// Computed on each user's first request.
    rights: RefCell<HashMap<Arc<str>, Rc<Rights>>>,
}

impl View {
    pub(super) fn new(state: AuthState) -> View {
        View { state, rights: RefCell::default() }
    }

    /// Checks everything except leases, and returns whether leases must be checked too.
    pub(super) fn check(
        &self,
        who: Option<&Identity>,
        required: &RequiredPermissions,
    ) -> Result<bool, EtcdError> {
        match &required.who {
            Who::Anyone | Who::AnonymousOrUser => {}
            Who::User => {
                let who = who.ok_or(errors::USER_EMPTY)?;
                // A certificate can name a user that does not exist.
                if !self.state.users.contains_key(&*who.user) {
                    return Err(errors::PERMISSION_DENIED);
                }
            }
            Who::Root => self.root(who)?,
            Who::RootOrUser(name) if who.is_some_and(|who| *who.user == **name) => {}
            Who::RootOrRole(role) if who.is_some_and(|who| self.has_role(&who.user, role)) => {}
            Who::RootOrUser(_) | Who::RootOrRole(_) => self.root(who)?,
        }
        for (access, span) in &required.keys {
            self.keys(who, *access, span)?;
        }
        let leases = required.all_leases || !required.leases.is_empty();
        Ok(leases && self.root(who).is_err())
    }

    fn has_role(&self, user: &str, role: &str) -> bool {
        self.state.users.get(user).is_some_and(|user| user.roles.contains(role))
    }

    fn root(&self, who: Option<&Identity>) -> Result<(), EtcdError> {
        let who = who.filter(|who| !who.user.is_empty()).ok_or(errors::USER_EMPTY)?;
        let user = self.state.users.get(&*who.user).ok_or(errors::USER_NOT_FOUND)?;
        if user.is_root() { Ok(()) } else { Err(errors::PERMISSION_DENIED) }
    }

    /// Checks `access` to all keys of `span`.
    pub(super) fn keys(
        &self,
        who: Option<&Identity>,
        access: Access,
        span: &Span,
    ) -> Result<(), EtcdError> {
        let who = who.filter(|who| who.revision > 0).ok_or(errors::USER_EMPTY)?;
        if who.revision < self.state.revision {
            return Err(errors::OLD_AUTH_REVISION);
        }
        let user = self.state.users.get(&*who.user).ok_or(errors::PERMISSION_DENIED)?;
        if user.is_root() {
            return Ok(());
        }
        let rights = self.rights(&who.user);
        let allowed = match access {
            Access::Read => &rights.read,
            Access::Write => &rights.write,
        };
        if allowed.covers(span) { Ok(()) } else { Err(errors::PERMISSION_DENIED) }
    }

    fn rights(&self, user: &Arc<str>) -> Rc<Rights> {
        if let Some(known) = self.rights.borrow().get(user) {
            return known.clone();
        }
        let roles = self.state.users.get(&**user).map(|user| &user.roles);
        let granted = roles.into_iter().flatten().filter_map(|role| self.state.roles.get(role));
        let permissions: Vec<_> = granted.flat_map(|role| &role.permissions).collect();
        let of = |kinds: [i32; 2]| {
            let found = permissions.iter().filter(|permission| kinds.contains(&permission.kind));
            KeySet::of(found.map(|permission| Span::new(&permission.key, &permission.range_end)))
        };
        const READ: i32 = 0;
        const WRITE: i32 = 1;
        const READ_WRITE: i32 = 2;
        let rights = Rights { read: of([READ, READ_WRITE]), write: of([WRITE, READ_WRITE]) };
        let rights = Rc::new(rights);
        self.rights.borrow_mut().insert(user.clone(), rights.clone());
        rights
    }
}
