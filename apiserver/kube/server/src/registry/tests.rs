//! Tests of the generic verbs on in-memory storage.

use std::rc::Rc;
use std::time::{Duration, SystemTime};

use mainstay_admission::plugins::Enabled;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::storage::memory::Memory;
use mainstay_kube_base::write_context::{Deletion, WriteContext};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::request::options::{DeleteOptions, ListOptions, Propagation, WriteOptions};
use mainstay_machinery::request::query::Query;
use mainstay_machinery::status::ApiError;
use mainstay_test_support::wait::done;

use super::delete::Deleted;
use super::patch::PatchKind;
use super::update::Change;
use super::{Registry, Setup};
use crate::reader::ObjectReader;
use crate::reader::list::ListReader;

fn now() -> Now {
    later(0)
}

/// So many seconds after [`now`].
pub(crate) fn later(seconds: u64) -> Now {
    Now::new(SystemTime::UNIX_EPOCH + Duration::from_secs(1_700_000_000 + seconds))
}

/// Names, continue token and remaining count.
type ListedPage = (Vec<String>, Option<String>, Option<usize>);

pub(crate) struct World(pub(crate) Rc<Registry>);

impl World {
    /// An empty cluster with the namespace `ns`.
    pub(crate) fn new() -> World {
        World::on(Rc::new(Memory::default()))
    }

    pub(crate) fn on(storage: Rc<dyn mainstay_kube_base::storage::Storage>) -> World {
        World::with(storage, Setup::default())
    }

    fn with(storage: Rc<dyn mainstay_kube_base::storage::Storage>, setup: Setup) -> World {
        let registry = Registry::new(ObjectReader::standalone(storage), setup);
        let world = World(Rc::new(registry));
        world.create("", "namespaces", json!({"metadata": {"name": "ns"}})).unwrap();
        world
    }

    pub(crate) fn target(&self, group: &str, plural: &str, name: &str) -> Target {
        let entry = self.0.reader.catalog.entry(group, "v1", plural).unwrap().clone();
        let namespace = if entry.resource.namespaced { "ns" } else { "" };
        Target { entry, namespace: namespace.into(), name: name.into(), subresource: "".into() }
    }

    pub(crate) fn context(&self) -> WriteContext {
        WriteContext {
            options: WriteOptions::default(),
            field_manager: "test".to_owned(),
            now: now(),
            warnings: Default::default(),
            user: mainstay_access::authn::User::server().into(),
        }
    }

    pub(crate) fn create(
        &self,
        group: &str,
        plural: &str,
        object: Value,
    ) -> Result<Object, ApiError> {
        let target = self.target(group, plural, "");
        done(self.0.create(&target, into_object(object), &self.context())).map(|saved| saved.object)
    }

    /// Creates a ConfigMap that can be served without decoding, like a client's.
    pub(crate) fn stored_map(&self, name: &str) -> (Target, mainstay_kube_base::storage::Stored) {
        let metadata = json!({"name": name, "annotations": {name: "1"}});
        let map = json!({"kind": "ConfigMap", "apiVersion": "v1", "metadata": metadata, "data": {"k": "<v>"}});
        self.create("", "configmaps", map).unwrap();
        let target = self.target("", "configmaps", name);
        let stored = done(self.0.reader.get_stored(&target, None)).unwrap();
        assert!(target.entry.serves_as_stored(&stored.value));
        (target, stored)
    }

    pub(super) fn update(
        &self,
        plural: &str,
        name: &str,
        object: Value,
    ) -> Result<Object, ApiError> {
        let target = self.target("", plural, name);
        let saved = done(self.0.update(&target, into_object(object), &self.context()))?;
        Ok(saved.object)
    }

    pub(super) fn merge(&self, target: &Target, patch: Value) -> Result<Object, ApiError> {
        let body = patch.to_string();
        let context = self.context();
        let patched = self.0.patch(target, PatchKind::Merge, body.as_bytes(), &context);
        Ok(done(patched)?.object)
    }

    fn get(&self, target: &Target) -> Result<Object, ApiError> {
        done(self.0.reader.load(target)).map(|(object, _)| object)
    }

    pub(super) fn list(&self, query: &str) -> Result<ListedPage, ApiError> {
        let options = ListOptions::read(&Query::parse(query), false)?;
        let target = self.target("", "configmaps", "");
        let mut reader = done(ListReader::start(self.0.reader.clone(), target, options))?;
        let mut names = Vec::new();
        let mut take = |items: Vec<mainstay_kube_base::storage::PageItem>| {
            names.extend(items.iter().map(|stored| {
                let key = String::from_utf8_lossy(stored.key()).into_owned();
                key.rsplit('/').next().unwrap_or("").to_owned()
            }));
        };
        let head = done(reader.head())?;
        while let Some(chunk) = done(reader.next_chunk())? {
            take(chunk);
        }
        Ok((names, head.continue_token, head.remaining))
    }
}

#[test]
fn a_stored_name_prefix_stays_valid_until_it_changes() {
    let target = World::new().target("", "configmaps", "a");
    let with = |prefix: &str| {
        let metadata =
            json!({"name": "a", "namespace": "ns", "generateName": prefix, "resourceVersion": "1"});
        into_object(json!({"metadata": metadata}))
    };
    let fields = |new, old| {
        let errors = Registry::validate_update(&target, &with(new), &with(old));
        errors.into_iter().map(|error| error.field).collect::<Vec<_>>()
    };
    assert_eq!(fields("A_", "A_"), [""; 0]);
    assert_eq!(fields("A_", "a-"), ["metadata.generateName"]);
}

fn config_map(name: &str) -> Value {
    json!({"metadata": {"name": name}, "data": {"a": "1"}})
}

fn message<T: std::fmt::Debug>(result: Result<T, ApiError>) -> String {
    result.unwrap_err().status().message.clone()
}

#[test]
fn a_new_object_gets_its_identity() {
    let world = World::new();
    let object = world.create("", "configmaps", config_map("x")).unwrap();
    assert_eq!(object::namespace(&object), "ns");
    assert_eq!(object::uid(&object).len(), 36);
    assert_eq!(object::meta_text(&object, "creationTimestamp"), "2023-11-14T22:13:20Z");
    assert_eq!(object::meta_text(&object, "resourceVersion"), "2");
    assert_eq!(
        message(world.create("", "configmaps", config_map("x"))),
        "configmaps \"x\" already exists"
    );
    assert_eq!(world.get(&world.target("", "configmaps", "x")), Ok(object));
}

#[test]
fn create_errors_match_upstream() {
    let world = World::new();
    for (plural, object, expected) in [
        (
            "configmaps",
            json!({}),
            "metadata.name: Required value: name or generateName is required",
        ),
        (
            "configmaps",
            json!({"metadata": {"name": "x", "namespace": "other"}}),
            "the namespace of the provided object does not match the namespace sent on the request",
        ),
        (
            "configmaps",
            json!({"metadata": {"name": "x", "resourceVersion": "5"}}),
            "resourceVersion should not be set on objects to be created",
        ),
    ] {
        let text = message(world.create("", plural, object));
        assert!(text.ends_with(expected), "{text}");
    }
    let mut elsewhere = world.target("", "configmaps", "");
    elsewhere.namespace = "absent".into();
    let context = world.context();
    let created = world.0.create(&elsewhere, into_object(config_map("x")), &context);
    assert_eq!(message(done(created)), "namespaces \"absent\" not found");
}

#[test]
fn metadata_of_a_new_object() {
    let world = World::new();
    let pod = |more: Value| {
        let mut pod = json!({"metadata": {"name": "p"}, "spec": {"containers": [{"name": "c", "image": "i"}]}});
        pod["spec"].as_object_mut().unwrap().extend(into_object(more));
        pod
    };
    let node = json!({"metadata": {"name": "n", "namespace": "ns"}});
    let created = world.create("", "nodes", node).unwrap();
    assert_eq!(object::namespace(&created), "", "nodes have none, whatever a client says");
    let named = json!({"metadata": {"name": "g", "generateName": "g"}});
    world.create("", "configmaps", named.clone()).unwrap();
    assert_eq!(
        message(world.create("", "configmaps", named)),
        "configmaps \"g\" already exists, the server was not able to generate a unique name for the object"
    );
    // Some kinds have only the generic metadata rules.
    let event = json!({"metadata": {"name": "A_b", "finalizers": ["a"]}, "involvedObject": {"namespace": "ns"}});
    assert!(world.create("", "events", event).is_ok());
    let odd = json!({"metadata": {"name": "x", "finalizers": ["a.example"]}});
    let refused = message(world.create("", "configmaps", odd));
    assert!(refused.contains("metadata.finalizers[0]"), "{refused}");
    let refused = message(world.create("", "pods", pod(json!({"preemptionPolicy": "Never"}))));
    assert!(refused.contains("the string value of PreemptionPolicy (Never)"), "{refused}");
    // The default priority class.
    let class = json!({"metadata": {"name": "usual"}, "value": 7, "globalDefault": true, "preemptionPolicy": "Never"});
    world.create("scheduling.k8s.io", "priorityclasses", class).unwrap();
    let created = world.create("", "pods", pod(json!({}))).unwrap();
    let spec = |name: &str| created["spec"][name].clone();
    assert_eq!((spec("priority"), spec("priorityClassName")), (json!(7), json!("usual")));
    assert_eq!(spec("preemptionPolicy"), "Never");
}

#[test]
fn updates_see_what_changed_in_between() {
    let world = World::new();
    let first = world.create("", "configmaps", config_map("x")).unwrap();
    let mut second = first.clone();
    object::map_mut(&mut second, "data").insert("b", "2".into());
    let saved = world.update("configmaps", "x", Value::Object(second.clone())).unwrap();
    assert_eq!(object::meta_text(&saved, "resourceVersion"), "3");
    let stale = message(world.update("configmaps", "x", Value::Object(first)));
    assert!(stale.contains("the object has been modified"), "{stale}");
    let same = world.update("configmaps", "x", Value::Object(saved.clone())).unwrap();
    assert_eq!(same, saved, "an update without a change writes nothing");
    let other = message(world.update("configmaps", "x", json!({"metadata": {"name": "zz"}})));
    assert_eq!(other, "the name of the object (zz) does not match the name on the URL (x)");
    let missing = message(world.update("configmaps", "absent", config_map("absent")));
    assert_eq!(missing, "configmaps \"absent\" not found");
}

#[test]
fn spec_and_status_are_written_apart() {
    let world = World::new();
    let deployment = json!({
        "metadata": {"name": "d"},
        "spec": {
            "selector": {"matchLabels": {"app": "x"}},
            "template": {"metadata": {"labels": {"app": "x"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}},
        },
        "status": {"replicas": 7},
    });
    let created = world.create("apps", "deployments", deployment).unwrap();
    assert_eq!(created["status"], json!({}));
    assert_eq!(created["metadata"]["generation"], 1);
    let target = world.target("apps", "deployments", "d");
    let patched =
        world.merge(&target, json!({"spec": {"replicas": 2}, "status": {"replicas": 9}})).unwrap();
    assert_eq!((&patched["metadata"]["generation"], &patched["status"]), (&json!(2), &json!({})));
    let status = Target { subresource: "status".into(), ..target.clone() };
    let patched =
        world.merge(&status, json!({"spec": {"replicas": 5}, "status": {"replicas": 2}})).unwrap();
    assert_eq!(patched["status"]["replicas"], 2);
    assert_eq!(patched["spec"]["replicas"], 2);
    assert_eq!(patched["metadata"]["generation"], 2);
    let scale = done(world.0.get_scale(&target)).unwrap();
    assert_eq!(scale["spec"]["replicas"], 2);
    assert_eq!(scale["status"]["selector"], "app=x");
}

#[test]
fn server_side_apply_creates_and_changes() {
    let world = World::new();
    let target = world.target("", "configmaps", "x");
    let apply = |data: Value| {
        let body = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "x"}, "data": data}).to_string();
        done(world.0.apply(&target, body.as_bytes(), &world.context()))
    };
    let first = apply(json!({"a": "1"})).unwrap();
    assert!(first.created);
    let second = apply(json!({"b": "2"})).unwrap();
    assert!(!second.created);
    assert_eq!(second.object["data"], json!({"b": "2"}));
}

#[test]
fn deletion_waits_for_finalizers() {
    let world = World::new();
    let target = world.target("", "configmaps", "x");
    world
        .create(
            "",
            "configmaps",
            json!({"metadata": {"name": "x", "finalizers": ["example.com/f"]}}),
        )
        .unwrap();
    let deleted = done(world.0.delete(&target, &DeleteOptions::default(), now())).unwrap();
    let Deleted::Marked(marked) = deleted else { panic!("it has a finalizer") };
    assert!(object::is_being_deleted(&marked));
    world.merge(&target, json!({"metadata": {"finalizers": null}})).unwrap();
    assert_eq!(message(world.get(&target)), "configmaps \"x\" not found");
}

#[test]
fn foreground_deletion_leaves_a_finalizer() {
    let world = World::new();
    let target = world.target("", "configmaps", "x");
    world.create("", "configmaps", config_map("x")).unwrap();
    let options =
        DeleteOptions { propagation: Some(Propagation::Foreground), ..Default::default() };
    let deleted = done(world.0.delete(&target, &options, now())).unwrap();
    let Deleted::Marked(marked) = deleted else { panic!("dependents go first") };
    assert_eq!(object::finalizers(&marked), ["foregroundDeletion"]);
    let wrong = DeleteOptions { uid: Some("1".to_owned()), ..Default::default() };
    assert!(
        message(done(world.0.delete(&target, &wrong, now())))
            .contains("the UID in the precondition (1)")
    );
}

#[test]
fn lists_go_page_by_page_at_one_revision() {
    let world = World::new();
    for name in ["a", "b", "c", "d"] {
        world.create("", "configmaps", config_map(name)).unwrap();
    }
    let (names, token, remaining) = world.list("limit=2").unwrap();
    assert_eq!((names, remaining), (vec!["a".to_owned(), "b".to_owned()], Some(2)));
    let target = world.target("", "configmaps", "c");
    done(world.0.delete(&target, &DeleteOptions::default(), now())).unwrap();
    let (names, token, _) = world.list(&format!("limit=2&continue={}", token.unwrap())).unwrap();
    assert_eq!((names, token), (vec!["c".to_owned(), "d".to_owned()], None));
    assert_eq!(world.list("").unwrap().0, ["a", "b", "d"]);
    assert_eq!(world.list("fieldSelector=metadata.name%3Db").unwrap().0, ["b"]);
    assert_eq!(world.list("labelSelector=x").unwrap().0, Vec::<String>::new());
    let unknown = message(world.list("fieldSelector=data.a%3D1"));
    assert_eq!(
        unknown,
        "\"data.a\" is not a known field selector: only \"metadata.name\", \"metadata.namespace\""
    );
    done(world.0.storage.compact(world.0.storage.revision(b"") + 1)).unwrap();
    let old =
        format!("limit=1&continue={}", "eyJ2IjoibWV0YS5rOHMuaW8vdjEiLCJydiI6MSwic3RhcnQiOiJhIn0");
    assert_eq!(world.list(&old).unwrap_err().code().as_u16(), 410);
}

#[test]
fn services_get_addresses_of_their_own() {
    let world = World::new();
    let service = |name: &str, address: &str| json!({"metadata": {"name": name}, "spec": {"clusterIP": address, "ports": [{"port": 80}]}});
    let first = world.create("", "services", service("a", "")).unwrap();
    let address = object::text_at(&first, &["spec", "clusterIP"]).to_owned();
    assert!(address.starts_with("10.0.0."), "{address}");
    let taken = message(world.create("", "services", service("b", &address)));
    assert!(taken.contains("provided IP is already allocated"), "{taken}");
    let target = world.target("", "services", "a");
    done(world.0.delete(&target, &DeleteOptions::default(), now())).unwrap();
    world.create("", "services", service("b", &address)).unwrap();
}

#[test]
fn node_ports_of_services_that_were_not_stored_are_free() {
    let world = World::new();
    let service = |name: &str, address: &str, port: i64| {
        json!({"metadata": {"name": name}, "spec": {
            "type": "NodePort", "clusterIP": address, "ports": [{"port": 80, "nodePort": port}],
        }})
    };
    let is_free = |port: i64| {
        let name = format!("check-{port}");
        world.create("", "services", service(&name, "", port)).unwrap();
    };
    world.create("", "services", service("a", "", 30_100)).unwrap();

    let exists = message(world.create("", "services", service("a", "", 30_200)));
    assert_eq!(exists, "services \"a\" already exists");
    is_free(30_200);

    let external = json!({"metadata": {"name": "b"}, "spec": {"type": "ExternalName", "externalName": "example.com"}});
    world.create("", "services", external).unwrap();
    let refused = message(world.update("services", "b", service("b", "192.0.2.1", 30_300)));
    assert!(refused.contains("does not match the current range"), "{refused}");
    is_free(30_300);

    let target = world.target("", "services", "a");
    let (old, stored) = done(world.0.reader.load(&target)).unwrap();
    let labels = json!({"metadata": {"labels": {"winner": "other"}}});
    world.merge(&target, labels).unwrap();
    let mut late = old.clone();
    object::map_mut(&mut late, "spec").insert(
        "ports",
        json!([{"port": 80, "targetPort": 80, "protocol": "TCP", "nodePort": 30_400}]),
    );
    let change = Change::Untracked(late);
    let attempts = &mut mainstay_kube_base::storage::Attempts::unqueued();
    let lost = done(world.0.try_save(
        attempts,
        &target,
        "update",
        change,
        (&old, &stored),
        &world.context(),
    ));
    assert!(lost.unwrap().is_none());
    is_free(30_400);
    let taken = message(world.create("", "services", service("c", "", 30_100)));
    assert!(taken.contains("provided port is already allocated"), "{taken}");
}

#[test]
fn a_collection_is_deleted_object_by_object() {
    let world = World::on(Rc::new(Memory::embedded()));
    for name in ["a", "b", "c"] {
        world.create("", "configmaps", config_map(name)).unwrap();
    }
    let target = world.target("", "configmaps", "");
    let query = Query::parse("fieldSelector=metadata.name!=b");
    let list = ListOptions::read(&query, false).unwrap();
    let options = DeleteOptions::default();
    let user = mainstay_access::authn::User::server();
    let notes = Default::default();
    let deletion = Deletion { user: &user, notes: &notes, of_collection: true };
    let mut listed = done(ListReader::start(world.0.reader.clone(), target.clone(), list)).unwrap();
    done(listed.head()).unwrap();
    done(world.0.delete_and_keep_listed(&target, &mut listed, &options, deletion, now())).unwrap();
    assert_eq!(listed.revision(), 4);
    let mut names = Vec::new();
    while let Some(chunk) = done(listed.next_chunk()).unwrap() {
        let objects =
            chunk.iter().map(|one| world.0.reader.decode(&target.entry, &one.load()).unwrap());
        names.extend(objects.map(|object| object::name(&object).to_owned()));
    }
    assert_eq!(names, ["a", "c"]);
    assert_eq!(world.list("").unwrap().0, ["b"]);
}

#[test]
fn a_missing_namespace_is_provisioned_except_in_a_dry_run() {
    let mut settings = mainstay_admission::Settings::default();
    settings.enabled = Enabled::select(&["NamespaceAutoProvision".to_owned()], &[]).unwrap();
    let setup = Setup { admission: settings.into(), ..Setup::default() };
    let world = World::with(Rc::new(Memory::default()), setup);
    let target = Target { namespace: "new".into(), ..world.target("", "configmaps", "") };
    let namespace = world.target("", "namespaces", "new");
    let mut context = world.context();
    for dry_run in [true, false] {
        context.options.dry_run = dry_run;
        let created = done(world.0.create(&target, into_object(config_map("x")), &context));
        assert_eq!((created.is_ok(), world.get(&namespace).is_ok()), (!dry_run, !dry_run));
    }
}
