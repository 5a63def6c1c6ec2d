//! Charges a call's costs to its client.
//!
//! A client goes by its user, else by its certificate's common name, else by its address. The names begin
//! with `etcd:`, since Kubernetes has users of its own.

use std::cell::RefCell;

use mainstay_net::usage::{self, Cost, Labels};

use super::guard::{Auth, Caller};

/// The client of a connection's last call.
struct Client {
    token: Option<Box<str>>,
    name: String,
}

impl Auth {
    /// Counts a request, and charges the rest of its call to the caller and `resource`.
    pub(crate) fn charge(&self, caller: &Caller, resource: &[u8]) {
        let last = caller.connection().remembered(|| RefCell::new(self.client(caller)));
        let mut last = last.borrow_mut();
        if last.token.as_deref() != caller.presented_token() {
            *last = self.client(caller);
        }
        usage::charge(Labels { user: &last.name, agent: caller.agent(), resource, group: "" });
        usage::add(Cost::Requests, 1);
    }

    #[cold]
    fn client(&self, caller: &Caller) -> Client {
        let token = caller.presented_token();
        let user =
            token.and_then(|token| self.options.tokens.find(token)).map(|claims| claims.user);
        // A new member may not know the token secret yet, so only a valid token is remembered.
        let token = token.filter(|_| user.is_some()).map(Box::from);
        let name = user.or_else(|| caller.common_name()).filter(|name| !name.is_empty());
        let name = match (name, caller.connection().peer_address) {
            (Some(name), _) => format!("etcd:{name}"),
            (None, Some(address)) => format!("etcd:{}", address.ip().to_canonical()),
            (None, None) => "etcd:unix".to_owned(),
        };
        Client { token, name }
    }
}
