//! Which deliveries of a watch wait for the bulk class.

use std::rc::Rc;
use std::time::Duration;

use futures_util::{FutureExt as _, StreamExt as _};
use mainstay_engine::runtime::pacer::pace;
use mainstay_engine::runtime::run_standalone;
use mainstay_machinery::request::options::ListOptions;

use super::{Feeds, WatchRequest, start};
use crate::registry::tests::World;

/// Resumes a watch with a backlog while the bulk class is in debt.
async fn check_backlog(has_feed: bool) {
    let (world, feeds) = (World::new(), Rc::<Feeds>::default());
    let resource_version = Some(world.stored_map("first").1.revision);
    let watch = async || {
        let request = WatchRequest {
            target: world.target("", "configmaps", ""),
            options: ListOptions { resource_version, ..ListOptions::default() },
            representation: Default::default(),
            include: Default::default(),
            seconds: 60,
            phase: 0,
            held: None,
        };
        let starting = start(world.0.reader.clone(), feeds.clone(), request, false, <_>::default());
        starting.await.unwrap().0.boxed_local()
    };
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
