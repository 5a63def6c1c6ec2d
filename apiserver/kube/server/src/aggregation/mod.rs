//! API aggregation: a group version that an `APIService` delegates to a Service is routed and
//! discovered as if it were local.
//!
//! The `informer` on one core publishes a [`Table`] for all cores, and `forward` proxies requests.
//! The leader maintains the objects of local APIs (`register`) and the Available conditions
//! (`availability`).

mod availability;
mod controller;
mod describe;
mod forward;
mod informer;
mod objects;
mod register;
mod swagger;

pub(crate) use controller::run as run_controller;
pub use forward::serve;
pub(crate) use informer::run as follow;

pub use mainstay_kube_base::remotes::{AggregationOptions, GROUP, Remote, Table, find, metrics};
pub(crate) use mainstay_kube_base::remotes::{Described, PLURAL};

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use mainstay_machinery::request::path;

    use super::*;

    pub(super) fn remote(group: &str, version: &str) -> Remote {
        Remote {
            name: format!("{version}.{group}"),
            group: group.to_owned(),
            version: version.to_owned(),
            group_priority: 100,
            version_priority: 100,
            namespace: "ns".to_owned(),
            service: "s".to_owned(),
            port: 443,
            tls: Arc::default(),
            is_available: true,
            described: None,
        }
    }

    #[test]
    fn whatever_is_below_a_version_goes_there() {
        let remotes = [Arc::new(remote("a.test", "v1"))];
        for (path, expected) in [
            ("/apis/a.test/v1", true),
            ("/apis/a.test/v1/", true),
            ("/apis/a.test/v1/namespaces/n/things/t/status", true),
            ("/apis/a.test/v2/things", false),
            ("/apis/a.test", false),
            ("/api/v1/pods", false),
            ("/a.test/v1", false),
        ] {
            let info = path::parse(&http::Method::GET, path, false, None);
            assert_eq!(find(&remotes, &info).is_some(), expected, "{path}");
        }
    }

    #[test]
    fn unavailable_services_are_reported() {
        let silent = Remote { is_available: false, ..remote("b.test", "v1") };
        let page = metrics(&[Arc::new(remote("a.test", "v1")), Arc::new(silent)]);
        assert!(page.contains("{name=\"v1.a.test\"} 0\n"), "{page}");
        assert!(page.ends_with("{name=\"v1.b.test\"} 1\n"), "{page}");
    }

    #[test]
    fn a_table_changes_only_when_something_does() {
        let table = Table::default();
        for (remotes, generation) in [(vec![], 0), (vec!["a"], 1), (vec!["a"], 1), (vec!["b"], 2)] {
            let remotes = remotes.into_iter().map(|group| Arc::new(remote(group, "v1")));
            table.publish(remotes.collect());
            assert_eq!(table.generation(), generation);
        }
    }
}
