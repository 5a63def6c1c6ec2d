//! Allocation and repair on in-memory storage.

use std::collections::BTreeSet;

use bytes::Bytes;
use mainstay_admission::allocator::node_ports::{KEY, StoredBitmap};
use mainstay_admission::allocator::repair::{Unused, round};
use mainstay_admission::allocator::scan;
use mainstay_json::{Value, json};
use mainstay_kube_base::lister::View;
use mainstay_kube_base::storage::Write;
use mainstay_machinery::object;
use mainstay_machinery::status::ApiError;
use mainstay_test_support::wait::done;

use crate::registry::tests::World;

fn service(name: &str, address: &str, port: i64) -> Value {
    json!({"metadata": {"name": name}, "spec": {
        "type": "NodePort", "clusterIP": address, "ports": [{"port": 80, "nodePort": port}],
    }})
}

/// Writes or deletes a key behind the registry's back.
fn overwrite(world: &World, key: &str, value: Option<Bytes>) {
    let (found, _) = done(world.0.storage.get(key.as_bytes())).unwrap();
    let expected_revision = found.map_or(0, |found| found.revision);
    let write = Write { key: key.to_owned().into(), expected_revision, value, ttl_seconds: 0 };
    done(world.0.storage.write(write)).unwrap();
}

fn allocated(world: &World) -> (Vec<String>, Vec<i64>) {
    let addresses = done(world.0.allocator.taken_addresses()).unwrap();
    let ports = done(StoredBitmap::load(&world.0.allocator, View::QUORUM))
        .unwrap()
        .bitmap
        .ports()
        .collect();
    (addresses.iter().map(ToString::to_string).collect(), ports)
}

#[test]
fn repair_restores_at_once_and_frees_in_the_second_round() {
    let world = World::new();
    world.create("", "services", service("kept", "10.0.0.5", 30_005)).unwrap();
    overwrite(&world, "/registry/ipaddresses/10.0.0.5", None);
    overwrite(&world, KEY, None);
    world.create("", "services", service("gone", "10.0.0.6", 30_006)).unwrap();
    overwrite(&world, "/registry/services/specs/ns/gone", None);
    let parent = json!({"group": "example.com", "resource": "gateways", "name": "g"});
    let foreign = json!({"metadata": {"name": "10.0.0.7"}, "spec": {"parentRef": parent}});
    world.create("networking.k8s.io", "ipaddresses", foreign).unwrap();

    let suspects = done(round(&world.0.allocator, &*world.0, &Unused::default())).unwrap();
    let (addresses, ports) = allocated(&world);
    assert_eq!(addresses, ["10.0.0.5", "10.0.0.6", "10.0.0.7"]);
    assert_eq!(ports, [30_005, 30_006]);

    assert_eq!(done(round(&world.0.allocator, &*world.0, &suspects)).unwrap(), Unused::default());
    let (addresses, ports) = allocated(&world);
    assert_eq!(addresses, ["10.0.0.5", "10.0.0.7"]);
    assert_eq!(ports, [30_005]);
    assert_eq!(events(&world), ["ClusterIPNotAllocated kept", "PortNotAllocated kept"]);
}

/// The reason and the object of each Event in the Services' namespace.
fn events(world: &World) -> Vec<String> {
    let mut found = Vec::new();
    done(scan(&world.0.allocator, "events/ns", |event, _| {
        let name = object::text_at(&event, &["involvedObject", "name"]);
        found.push(format!("{} {name}", object::text(&event, "reason")));
    }))
    .unwrap();
    found.sort();
    found
}

#[test]
fn services_that_share_an_address_or_a_port_get_one_event_each() {
    let world = World::new();
    for name in ["a", "b"] {
        overwrite(&world, "/registry/ipaddresses/10.0.0.5", None);
        overwrite(&world, KEY, None);
        world.create("", "services", service(name, "10.0.0.5", 30_005)).unwrap();
    }
    for _round in 0..2 {
        done(round(&world.0.allocator, &*world.0, &Unused::default())).unwrap();
    }
    let expected = ["ClusterIP", "Port"]
        .map(|what| ["a", "b"].map(|name| format!("{what}AlreadyAllocated {name}")));
    assert_eq!(events(&world), expected.concat());
}

#[test]
fn service_takes_over_the_address_that_its_interrupted_creation_left() {
    let world = World::new();
    let create = |name: &str| world.create("", "services", service(name, "10.0.0.1", 0));
    create("a").unwrap();
    assert_eq!(create("a").unwrap_err().code(), 422);
    overwrite(&world, "/registry/services/specs/ns/a", None);
    assert_eq!(create("b").unwrap_err().code(), 422);
    create("a").unwrap();
}

#[test]
fn static_band_is_used_last_and_a_full_range_is_reported() {
    let world = World::new();
    let create = |number: usize| {
        let service =
            json!({"metadata": {"name": format!("s{number}")}, "spec": {"ports": [{"port": 80}]}});
        let created = world.create("", "services", service)?;
        let address = object::text_at(&created, &["spec", "clusterIP"]);
        Ok::<u8, ApiError>(address.rsplit('.').next().unwrap().parse().unwrap())
    };
    let dynamic: BTreeSet<u8> = (0..238).map(|number| create(number).unwrap()).collect();
    assert_eq!(dynamic, (17..=254).collect());
    let rest: BTreeSet<u8> = (238..253).map(|number| create(number).unwrap()).collect();
    assert_eq!(rest, (2..=16).collect());
    assert!(create(253).unwrap_err().to_string().ends_with("range is full"));
}

#[test]
fn bitmap_that_kube_apiserver_stored_as_protobuf_is_read() {
    let world = World::new();
    let stored = b"k8s\0\x0a\x15\x0a\x02v1\x12\x0fRangeAllocation\x12\x13\x0a\x00\x12\x0b30000-32767\x1a\x02\x02\x01";
    overwrite(&world, KEY, Some(Bytes::from_static(stored)));
    let taken = world.create("", "services", service("a", "", 30_009)).unwrap_err();
    assert!(taken.to_string().contains("already allocated"), "{taken}");
    world.create("", "services", service("a", "", 30_001)).unwrap();
    assert_eq!(allocated(&world).1, [30_000, 30_001, 30_009]);
}
