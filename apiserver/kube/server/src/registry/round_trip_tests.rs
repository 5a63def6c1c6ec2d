//! Counts the round trips of every verb, and checks that a member that lags decides as a current one.

use std::cell::Cell;
use std::rc::Rc;

use mainstay_access::authn::accounts::Verified;
use mainstay_access::authz::Attributes;
use mainstay_credentials::issuer::Claims;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::storage::backend::{Backend, Health, Pending, Range, at_once};
use mainstay_kube_base::storage::memory::Memory;
use mainstay_kube_base::storage::{
    ChangeStream, LocalFuture, Outcomes, Page, Properties, SideWrite, Storage, Stored, Transaction,
    Usage, Write, WriteQueues, Written,
};
use mainstay_machinery::object::{self, into_object};
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_test_support::wait::done;

use super::patch::PatchKind;
use super::tests::{World, later};

/// A cluster member. Each write and each linearizable read is one round trip.
#[derive(Default)]
pub(crate) struct Member {
    cluster: Memory,
    round_trips: Cell<usize>,
    /// The revision that local reads see while the member lags, or else 0.
    applied: Cell<i64>,
}

impl Member {
    pub(crate) fn with_world() -> (Rc<Member>, World) {
        let member = Rc::new(Member::default());
        (member.clone(), World::on(member))
    }

    pub(crate) fn count<T>(&self, request: impl FnOnce() -> T) -> usize {
        self.round_trips.set(0);
        request();
        self.round_trips.get()
    }

    /// Runs `others` as if through another member, whose writes do not reach this one.
    pub(crate) fn misses<T>(&self, others: impl FnOnce() -> T) -> T {
        self.applied.set(0);
        let applied = self.cluster.revision(b"");
        let result = others();
        self.applied.set(applied);
        result
    }

    fn quorum(&self) -> &Memory {
        self.round_trips.set(self.round_trips.get() + 1);
        &self.cluster
    }
}

impl Backend for Member {
    fn properties(&self) -> Properties {
        self.cluster.properties()
    }

    fn health(&self) -> Health<'_> {
        Health::default()
    }

    fn queues(&self) -> Option<&WriteQueues> {
        None
    }

    fn read<'a>(&'a self, key: &'a [u8], is_recent: bool) -> Pending<'a, (Option<Stored>, i64)> {
        if !is_recent {
            return self.quorum().get(key);
        }
        Box::pin(async move {
            let page = self.range_recent(key, key, 1, 0).await?;
            Ok((
                page.items
                    .into_iter()
                    .map(|item| item.into_stored())
                    .find(|stored| stored.key == key),
                page.revision,
            ))
        })
    }

    fn read_range<'a>(&'a self, range: Range<'a>) -> Pending<'a, (Page, usize)> {
        match range.is_recent {
            true if range.revision == 0 => {
                self.cluster.read_range(Range { revision: self.applied.get(), ..range })
            }
            true => self.cluster.read_range(range),
            false => self.quorum().read_range(range),
        }
    }

    fn check_history<'a>(&'a self, _key: &'a [u8], _revision: i64) -> Pending<'a, ()> {
        at_once(())
    }

    fn usage<'a>(&'a self, directory: &'a [u8]) -> Pending<'a, Usage> {
        self.cluster.usage(directory)
    }

    fn commit(&self, write: Write, side_writes: Vec<SideWrite>) -> Pending<'_, Written> {
        self.quorum().commit(write, side_writes)
    }

    fn commit_in_order(&self, transactions: Vec<Transaction>) -> LocalFuture<'_, Outcomes> {
        self.quorum().commit_in_order(transactions)
    }

    fn changes<'a>(
        &'a self,
        prefix: &'a [u8],
        single: bool,
        start_revision: i64,
    ) -> Pending<'a, Box<dyn ChangeStream>> {
        self.cluster.watch(prefix, single, start_revision)
    }

    fn request_progress(&self, _key: &[u8], _revision: i64) -> bool {
        false
    }

    fn known_revision(&self, key: &[u8]) -> i64 {
        self.cluster.revision(key)
    }

    fn fetch_revision<'a>(&'a self, key: &'a [u8]) -> Pending<'a, i64> {
        at_once(self.known_revision(key))
    }

    fn compact_to(&self, revision: i64) -> Pending<'_, ()> {
        self.cluster.compact(revision)
    }
}

pub(crate) fn pod(name: &str) -> Value {
    let volumes = json!([{"name": "v", "secret": {"secretName": "s"}}]);
    json!({"metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": "i"}], "volumes": volumes}})
}

fn service(name: &str, mut spec: Value) -> Value {
    spec["ports"] = json!([{"port": 80}]);
    json!({"metadata": {"name": name}, "spec": spec})
}

fn map(name: &str, value: &str) -> Value {
    json!({"metadata": {"name": name}, "data": {"a": value}})
}

#[test]
fn every_verb_takes_the_round_trips_that_its_promise_needs() {
    let (member, world) = Member::with_world();
    let registry = &world.0;
    let context = world.context();
    let options = DeleteOptions::default();
    let config = world.target("", "configmaps", "c");
    let target = world.target("", "pods", "p");
    let status = Target { subresource: "status".into(), ..target.clone() };
    let create = |plural, object| drop(world.create("", plural, object).unwrap());
    let merge = |target, patch| drop(world.merge(target, patch).unwrap());
    let delete = |target| drop(done(registry.delete(target, &options, later(0))).unwrap());
    let apply = |value| {
        let body = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s", "labels": {"a": value}}});
        let secret = world.target("", "secrets", "s");
        let body = body.to_string();
        done(registry.patch(&secret, PatchKind::Apply, body.as_bytes(), &context)).unwrap();
    };
    let binding = into_object(json!({"metadata": {"name": "p"}, "target": {"name": "n"}}));
    let eviction = into_object(json!({"metadata": {"name": "p"}}));
    let secret = Attributes {
        verb: "get",
        resource: "secrets",
        namespace: "ns",
        name: "s",
        ..Attributes::default()
    };
    let service = |name, spec| create("services", service(name, spec));
    let services = ["a", "b"].map(|name| world.target("", "services", name));
    let unscheduled = world.target("", "pods", "unscheduled");
    create("pods", pod("unscheduled"));
    let requests: [(&str, usize, &dyn Fn()); 24] = [
        ("create", 1, &|| create("configmaps", map("c", "1"))),
        ("create a pod", 1, &|| create("pods", pod("p"))),
        ("create a Service", 1, &|| service("a", json!({}))),
        ("request a cluster IP", 1, &|| service("c", json!({"clusterIP": "10.0.0.9"}))),
        ("allocate a node port", 1, &|| service("b", json!({"type": "NodePort"}))),
        ("delete a Service", 1, &|| delete(&services[0])),
        ("free a node port", 1, &|| delete(&services[1])),
        ("get", 1, &|| drop(done(registry.reader.get_stored(&config, None)).unwrap())),
        ("get at version 0", 0, &|| {
            drop(done(registry.reader.get_stored(&config, Some(0))).unwrap())
        }),
        ("list", 1, &|| drop(world.list("").unwrap())),
        ("list at version 0", 0, &|| drop(world.list("resourceVersion=0").unwrap())),
        ("update", 1, &|| drop(world.update("configmaps", "c", map("c", "2")).unwrap())),
        ("patch", 1, &|| merge(&config, json!({"data": {"a": "3"}}))),
        ("patch without a change", 1, &|| merge(&config, json!({"data": {"a": "3"}}))),
        ("apply a new object", 1, &|| apply("1")),
        ("apply", 1, &|| apply("2")),
        ("bind", 1, &|| done(registry.bind(&target, &binding, &context)).unwrap()),
        ("authorize a kubelet", 0, &|| {
            done(registry.admission.authorization.authorize_node("n", &secret)).unwrap()
        }),
        ("patch a status", 1, &|| merge(&status, json!({"status": {"phase": "Running"}}))),
        ("evict", 2, &|| {
            drop(done(registry.evict(&target, &eviction, options.clone(), &context)).unwrap())
        }),
        ("delete again", 1, &|| delete(&target)),
        // Watchers see the end of the grace period and then the removal, as from kube-apiserver.
        ("delete an unscheduled pod", 1, &|| delete(&unscheduled)),
        ("delete", 1, &|| delete(&config)),
        ("patch a missing object", 1, &|| drop(world.merge(&config, json!({})).unwrap_err())),
    ];
    let counted = requests.map(|(name, _, request)| (name, member.count(request)));
    assert_eq!(counted, requests.map(|(name, expected, _)| (name, expected)));
}

#[test]
fn a_member_that_lags_decides_as_a_current_one() {
    let (member, world) = Member::with_world();
    let target = world.target("", "configmaps", "c");
    let options = DeleteOptions::default();
    let delete = |options| done(world.0.delete(&target, options, later(0)));
    let set = |key: &str, value: &str| world.merge(&target, json!({"data": {key: value}}));

    // The object is missing here.
    member.misses(|| world.create("", "configmaps", map("c", "1")).unwrap());
    assert_eq!(set("a", "2").unwrap()["data"], json!({"a": "2"}));
    // A write does not undo the change that it missed.
    member.misses(|| set("b", "1").unwrap());
    assert_eq!(set("a", "3").unwrap()["data"], json!({"a": "3", "b": "1"}));
    // A patch changes nothing only in the stale object.
    member.misses(|| set("a", "4").unwrap());
    set("a", "3").unwrap();
    assert_eq!(done(world.0.reader.load(&target)).unwrap().0["data"]["a"], "3");
    // Preconditions name a version that has not arrived.
    let mut newer = member.misses(|| set("a", "5").unwrap());
    newer.insert("data", json!({"a": "6"}));
    world.update("configmaps", "c", Value::Object(newer)).unwrap();
    let newer = member.misses(|| set("a", "7").unwrap());
    let version = object::meta_text(&newer, "resourceVersion").to_owned();
    let conditional = DeleteOptions { resource_version: Some(version), ..options.clone() };
    delete(&conditional).unwrap();
    // The object is gone everywhere but here.
    assert_eq!(set("a", "5").unwrap_err().status().reason, "NotFound");
    assert_eq!(delete(&options).unwrap_err().status().reason, "NotFound");
}

#[test]
fn a_member_that_lags_allocates_and_frees_as_a_current_one() {
    let (member, world) = Member::with_world();
    let create = |name, address: &str| {
        let mut service = service(name, json!({"type": "NodePort", "clusterIP": address}));
        service["spec"]["ports"][0]["nodePort"] = 30_005.into();
        world.create("", "services", service).map_err(|error| error.status().message.clone())
    };
    let delete = |name| {
        let target = world.target("", "services", name);
        done(world.0.delete(&target, &DeleteOptions::default(), later(0))).unwrap();
    };
    // The address and the port seem free.
    member.misses(|| create("a", "10.0.0.5").unwrap());
    assert!(create("b", "10.0.0.5").unwrap_err().contains("IP is already allocated"));
    assert!(create("b", "10.0.0.6").unwrap_err().contains("port is already allocated"));
    delete("a");
    member.misses(|| create("b", "10.0.0.5").unwrap());
    // They seem taken.
    member.misses(|| delete("b"));
    create("c", "10.0.0.5").unwrap();
}

#[test]
fn a_member_that_lags_evicts_as_a_current_one() {
    let (member, world) = Member::with_world();
    let spec = json!({"minAvailable": 1, "selector": {}});
    world
        .create("policy", "poddisruptionbudgets", json!({"metadata": {"name": "b"}, "spec": spec}))
        .unwrap();
    world.create("", "pods", pod("p")).unwrap();
    let target = world.target("", "pods", "p");
    let status = Target { subresource: "status".into(), ..target.clone() };
    let enter = |phase| world.merge(&status, json!({"status": {"phase": phase}})).unwrap();
    let eviction = into_object(json!({"metadata": {"name": "p"}}));
    let evict =
        || done(world.0.evict(&target, &eviction, DeleteOptions::default(), &world.context()));
    // Only a running pod needs its budget, which allows nothing.
    member.misses(|| enter("Running"));
    assert_eq!(evict().unwrap_err().status().code, 429);
    let budget = world.target("policy", "poddisruptionbudgets", "b");
    let budget = Target { subresource: "status".into(), ..budget };
    let allow = |count| {
        world
            .merge(
                &budget,
                json!({"status": {"observedGeneration": 1, "disruptionsAllowed": count}}),
            )
            .unwrap()
    };
    // The disruption is for another pod, and none is left for this one.
    member.misses(|| {
        allow(1);
        let mut other = pod("other");
        other["spec"]["nodeName"] = "n".into();
        world.create("", "pods", other).unwrap();
        let other = Target { name: "other".into(), ..status.clone() };
        world.merge(&other, json!({"status": {"phase": "Running"}})).unwrap();
        let other = world.target("", "pods", "other");
        let eviction = json!({"metadata": {"name": "other"}});
        let eviction = into_object(eviction);
        let context = world.context();
        let evict =
            || done(world.0.evict(&other, &eviction, DeleteOptions::default(), &context)).unwrap();
        assert_eq!(member.count(evict), 2);
    });
    member.misses(|| enter("Succeeded"));
    evict().unwrap();
}

#[test]
fn admission_asks_the_quorum_for_what_is_missing() {
    let (member, world) = Member::with_world();
    let mut target = world.target("", "pods", "");
    target.namespace = "new".into();
    let mut pod = pod("p");
    pod["spec"]["serviceAccountName"] = "a".into();
    let create = |target: &Target, object: &Value| {
        done(world.0.create(target, into_object(object.clone()), &world.context()))
    };
    assert_eq!(create(&target, &pod).unwrap_err().status().reason, "NotFound");
    member.misses(|| {
        world.create("", "namespaces", json!({"metadata": {"name": "new"}})).unwrap();
        let accounts =
            Target { namespace: "new".into(), ..world.target("", "serviceaccounts", "") };
        create(&accounts, &json!({"metadata": {"name": "a"}})).unwrap();
    });
    create(&target, &pod).unwrap();
}

#[test]
fn quota_is_charged_with_the_object_and_freed_at_once() {
    let (member, world) = Member::with_world();
    let quota = json!({"metadata": {"name": "q"}, "spec": {"hard": {"pods": "2"}}});
    world.create("", "resourcequotas", quota).unwrap();
    let create = |name| world.create("", "pods", pod(name));
    let used = || {
        let (quota, _) =
            done(world.0.reader.load(&world.target("", "resourcequotas", "q"))).unwrap();
        object::text_at(&quota, &["status", "used", "pods"]).to_owned()
    };
    create("a").unwrap();
    assert_eq!(create("a").unwrap_err().status().reason, "AlreadyExists");
    assert_eq!(used(), "1", "a failed create is not charged");
    assert_eq!(member.misses(|| member.count(|| create("b").unwrap())), 1);
    // This member's quota has room for another pod.
    assert!(create("c").unwrap_err().status().message.contains("exceeded quota"));
    let target = world.target("", "pods", "a");
    member.misses(|| done(world.0.delete(&target, &DeleteOptions::default(), later(0))).unwrap());
    create("c").unwrap();
    assert_eq!(used(), "2");
}

#[test]
fn a_token_needs_the_quorum_only_if_it_would_fail() {
    let (member, world) = Member::with_world();
    let now = later(0);
    let object = || json!({"metadata": {"name": "a"}});
    let issue = || {
        let account = world.create("", "serviceaccounts", object()).unwrap();
        let private = json!({"namespace": "ns", "serviceaccount": {"name": "a", "uid": object::uid(&account)}});
        let content = json!({"exp": now.unix_seconds() + 600, "kubernetes.io": private});
        Verified::new(Claims { content, is_legacy: false, audiences: Vec::new() })
    };
    let check = |token: &Verified| done(token.check_bound(world.0.reader.lister(), now));
    let target = world.target("", "serviceaccounts", "a");
    let delete = || done(world.0.delete(&target, &Default::default(), now)).unwrap();
    let first = issue();
    assert_eq!(member.count(|| check(&first).unwrap()), 0);
    delete();
    assert_eq!(check(&first).unwrap_err(), "serviceaccounts \"a\" not found");
    issue();
    let replaced = member.misses(|| (delete(), issue()).1);
    assert_eq!(member.count(|| check(&replaced).unwrap()), 1);
}
