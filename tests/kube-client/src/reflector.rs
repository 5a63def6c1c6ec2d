//! A reflector cache across broken connections and compacted history.

use std::cell::Cell;
use std::rc::Rc;

use futures_util::StreamExt;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{DeleteParams, ListParams, ObjectMeta, Patch, PatchParams, PostParams};
use kube::runtime::{WatchStreamExt, reflector, watcher};
use kube::{Api, Client, Config, ResourceExt};
use serde_json::json;
use tokio::task::LocalSet;

use crate::relay::{self, Relay};
use crate::until;

pub async fn lists_then_watches(config: &Config, etcd: &str) {
    // The small page size makes the list take two requests.
    run_reflector(config, etcd, "listed", watcher::Config::default().page_size(2)).await;
}

pub async fn watches_with_a_list_inside(config: &Config, etcd: &str) {
    run_reflector(config, etcd, "streamed", watcher::Config::default().streaming_lists()).await;
}

async fn run_reflector(config: &Config, etcd: &str, set: &str, how: watcher::Config) {
    let tasks = LocalSet::new();
    tasks.run_until(run_reflector_in(&tasks, config, etcd, set, how)).await;
}

async fn run_reflector_in(tasks: &LocalSet, config: &Config, etcd: &str, set: &str, how: watcher::Config) {
    let maps: Api<ConfigMap> =
        Api::default_namespaced(Client::try_from(config.clone()).expect("a client"));
    let create = async |name: &str| {
        let metadata = ObjectMeta {
            name: Some(format!("{set}-{name}")),
            labels: Some([("set".to_owned(), set.to_owned())].into()),
            ..ObjectMeta::default()
        };
        let map = ConfigMap { metadata, ..ConfigMap::default() };
        maps.create(&PostParams::default(), &map).await.expect("a new object");
    };
    let change = async |name: &str, value: &str| {
        let patch = Patch::Merge(json!({"data": {"value": value}}));
        let name = format!("{set}-{name}");
        maps.patch(&name, &PatchParams::default(), &patch).await.expect("a change");
    };
    for name in ["a", "b", "c"] {
        create(name).await;
    }

    let server = config.cluster_url.authority().expect("an address").to_string();
    let relay = Relay::start(tasks, server).await;
    let mut through_relay = config.clone();
    through_relay.cluster_url = format!("https://127.0.0.1:{}", relay.port).parse().expect("a URL");
    let watched: Api<ConfigMap> =
        Api::default_namespaced(Client::try_from(through_relay).expect("a client"));
    let (store, writer) = reflector::store();
    let lists = Rc::new(Cell::new(0));
    let began = lists.clone();
    let mut events = watcher(watched, how.labels(&format!("set={set}")))
        .default_backoff()
        .reflect(writer)
        .boxed();
    let following = tokio::task::spawn_local(async move {
        while let Some(event) = events.next().await {
            if matches!(event, Ok(watcher::Event::Init)) {
                began.set(began.get() + 1);
            }
        }
    });

    // The cache's names, without the set prefix, and values.
    let cached = || {
        let mut cached: Vec<(String, String)> = store
            .state()
            .iter()
            .map(|map| {
                let name = map.name_any().split_off(set.len() + 1);
                let value = map.data.as_ref().and_then(|data| data.get("value"));
                (name, value.cloned().unwrap_or_default())
            })
            .collect();
        cached.sort();
        cached
    };
    let wait_for_cache = async |what: &str, expected: &[(&str, &str)]| {
        until(what, async || {
            let cached = cached();
            let cached = cached.iter().map(|(name, value)| (name.as_str(), value.as_str()));
            cached.eq(expected.iter().copied())
        })
        .await;
    };
    let delete = async |name: &str| {
        let name = format!("{set}-{name}");
        maps.delete(&name, &DeleteParams::default()).await.expect("an end");
    };

    wait_for_cache("the list", &[("a", ""), ("b", ""), ("c", "")]).await;
    change("a", "1").await;
    delete("b").await;
    wait_for_cache("changes", &[("a", "1"), ("c", "")]).await;

    // The watch resumes from its last resource version.
    relay.cut().await;
    change("a", "2").await;
    relay.restore(tasks).await;
    wait_for_cache("a change while the connection was broken", &[("a", "2"), ("c", "")]).await;
    assert_eq!(lists.get(), 1, "nothing was listed again");

    // After a compaction, the watch cannot resume and relists.
    relay.cut().await;
    delete("a").await;
    create("d").await;
    let now = maps.list(&ListParams::default().limit(1)).await.expect("a list");
    relay::compact(etcd, &now.metadata.resource_version.expect("a revision")).await;
    relay.restore(tasks).await;
    wait_for_cache("changes that are compacted", &[("c", ""), ("d", "")]).await;
    assert_eq!(lists.get(), 2, "listed once more");
    following.abort();
}
