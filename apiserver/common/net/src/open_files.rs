//! The process's open-file limit.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Raises the soft limit to the hard limit. Shells default to 1,024 for the sake of `select`, and
/// each client needs one descriptor.
pub fn raise_limit() {
    let limit = getrlimit(Resource::Nofile);
    // Only a sandbox refuses this, in which case fewer clients can connect.
    let _refused = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_is_raised_to_what_is_allowed() {
        let before = getrlimit(Resource::Nofile);
        let lowered = before.maximum.map_or(4096, |maximum| maximum - 1);
        let lower = Rlimit { current: Some(lowered), ..before };
        setrlimit(Resource::Nofile, lower).expect("lowering is allowed");
        raise_limit();
        assert_eq!(getrlimit(Resource::Nofile), Rlimit { current: before.maximum, ..before });
    }
}
