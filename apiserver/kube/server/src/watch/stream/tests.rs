//! How a watch gets its backlog.

use std::rc::Rc;
use std::time::Duration;

use crate::limits::{GROUP_BATCH_BYTES, GROUP_WATCHES_MIN};
use bytes::Bytes;
use futures_util::stream::LocalBoxStream;
use futures_util::{FutureExt as _, StreamExt as _};
use mainstay_json::json;
use mainstay_machinery::request::field_selector::FieldSelector;
use mainstay_machinery::request::options::ListOptions;
use mainstay_net::BoxError;
use mainstay_runtime::classes::Class;
use mainstay_runtime::pacer::pace;
use mainstay_runtime::run_standalone;

use super::{Feeds, WatchRequest, start};
use crate::registry::tests::World;

async fn watch_after(
    world: &World,
    feeds: &Rc<Feeds>,
    revision: i64,
) -> LocalBoxStream<'static, Result<Bytes, BoxError>> {
    let options = ListOptions { resource_version: Some(revision), ..ListOptions::default() };
    watch_of(world, feeds, "configmaps", options).await
}

async fn watch_of(
    world: &World,
    feeds: &Rc<Feeds>,
    resource: &str,
    options: ListOptions,
) -> LocalBoxStream<'static, Result<Bytes, BoxError>> {
    let request = WatchRequest {
        target: world.target("", resource, ""),
        options,
        representation: Default::default(),
        include: Default::default(),
        seconds: 60,
        phase: 0,
        held: None,
    };
    let starting = start(world.0.reader.clone(), feeds.clone(), request, None, <_>::default());
    starting.await.unwrap().0.boxed_local()
}

/// Resumes a watch with a backlog while the bulk class is in debt.
async fn check_backlog(has_feed: bool) {
    let world = World::new();
    let feeds = Rc::<Feeds>::default();
    let revision = world.stored_map("first").1.revision;
    let watch = || watch_after(&world, &feeds, revision);
    let mut current = watch().await;
    // Its first poll starts the feed.
    assert!(!has_feed || current.next().now_or_never().is_none());
    world.stored_map("second");
    assert!(!has_feed || current.next().await.is_some());
    assert_eq!(feeds.running(&world.target("", "configmaps", "").entry).is_some(), has_feed);

    let mut resumed = watch().await;
    pace().await;
    std::thread::sleep(Duration::from_millis(50));
    assert!(resumed.next().now_or_never().is_none(), "it has not waited");
    assert!(str::from_utf8(&resumed.next().await.unwrap().unwrap()).unwrap().contains("second"));
}

#[test]
fn a_backlog_in_the_feed_is_bulk_work() {
    run_standalone(|| check_backlog(true)).unwrap();
}

#[test]
fn a_backlog_in_the_store_is_bulk_work() {
    run_standalone(|| check_backlog(false)).unwrap();
}

#[test]
fn the_backlog_of_a_kubelets_pods_is_no_bulk_work() {
    let check = || async {
        let world = World::new();
        let feeds = Rc::<Feeds>::default();
        let revision = world.stored_map("first").1.revision;
        let spec = json!({"nodeName": "a", "containers": [{"name": "c", "image": "i"}]});
        world.create("", "pods", json!({"metadata": {"name": "p"}, "spec": spec})).unwrap();
        for (selector, bulk_waiters) in [("spec.nodeName=a", 0), ("spec.nodeName!=b", 1)] {
            let options = ListOptions {
                resource_version: Some(revision),
                fields: FieldSelector::parse(selector).unwrap(),
                ..ListOptions::default()
            };
            let mut resumed = watch_of(&world, &feeds, "pods", options).await;
            pace().await;
            std::thread::sleep(Duration::from_millis(50));
            let first = resumed.next().now_or_never();
            assert_eq!(Class::Bulk.waiting(), bulk_waiters, "{selector}");
            let event = match first {
                Some(event) => event,
                None => resumed.next().await,
            };
            assert!(str::from_utf8(&event.unwrap().unwrap()).unwrap().contains("ADDED"));
        }
    };
    run_standalone(check).unwrap();
}

#[test]
fn a_watch_that_resumes_joins_its_group_while_that_is_behind() {
    let check = || async {
        let world = World::new();
        let feeds = Rc::<Feeds>::default();
        let revision = world.stored_map("first").1.revision;
        let mut watches = Vec::new();
        for _ in 0..GROUP_WATCHES_MIN {
            watches.push(watch_after(&world, &feeds, revision).await);
        }
        assert!(watches.iter_mut().all(|watch| watch.next().now_or_never().is_none()));
        // Two changes fill a batch.
        for number in 0..8 {
            let map = json!({
                "kind": "ConfigMap", "apiVersion": "v1",
                "metadata": {"name": format!("m{number}")}, "data": {"k": "v".repeat(GROUP_BATCH_BYTES / 2)},
            });
            world.create("", "configmaps", map).unwrap();
        }
        watches[0].next().await.unwrap().unwrap();

        let mut resumed = watch_after(&world, &feeds, revision + 2).await;
        let own = resumed.next().await.unwrap().unwrap();
        let of_member = watches[0].next().await.unwrap().unwrap();
        assert!(str::from_utf8(&own).unwrap().contains(r#""m2""#));
        assert_eq!(own.as_ptr(), of_member.as_ptr(), "it has encoded a batch of its own");
    };
    run_standalone(check).unwrap();
}
