//! Reads that are lent to the driver, on four cores.

use std::cell::RefCell;
use std::collections::BTreeMap;

use mainstay_raft::{Config, Node};

use crate::lease::LeaseTable;
use crate::replica::*;
use crate::request::{KeyRange, RangeRequest, RangeResponse};
use crate::sequencer::Sequencer;

const CORES: usize = 4;
const KEYS: usize = 10_000;
const READER: usize = 1;

fn key(number: usize) -> Vec<u8> {
    format!("/pods/{number:05}").into_bytes()
}

fn cores_with_keys() -> Vec<Replica> {
    let shared = Arc::new(Shared::new(CORES, 2, 0, 0));
    let replica = |core| {
        let controller = (core == 0).then(|| {
            let node = Node::new(Config { id: 1, voters: vec![1], ..Config::default() });
            StoreController::new(
                CORES,
                Sequencer::after(node, 2),
                LeaseTable::default(),
                BTreeMap::new(),
                0,
            )
        });
        let shared = Arc::clone(&shared);
        let hub = WatchHub::new(2, 0);
        let mut replica = Replica::new(core, CORES, shared, Shard::default(), hub, controller, 0);
        replica.lend_reads();
        replica
    };
    let mut cores: Vec<Replica> = (0..CORES).map(replica).collect();
    for key in (0..KEYS).map(key) {
        let owner = shared.placement().owner_of(&key);
        cores[owner].shard.install(Record::new(&key, b"", 2, 2, 1, 0));
    }
    cores
}

/// Returns the response, the number of turns that it took, and the cores that got messages.
fn read(limit: usize, busy: Option<usize>) -> (RangeResponse, usize, Vec<usize>) {
    let mut cores = cores_with_keys();
    let mut out = Output::default();
    let request = RangeRequest { limit, ..RangeRequest::new(KeyRange::prefix(b"/pods/")) };
    cores[READER].request(7, Request::Range(request), 0, &mut out);
    assert!(cores[READER].take_read_of(8).is_none());
    let mut turns = 0;
    let mut queried = Vec::new();
    while let Some(mut read) = cores[READER].take_next_read() {
        turns += 1;
        read.run(&mut 1024, |core| (Some(core) != busy).then(|| &cores[core]));
        cores[READER].return_read(read, 0, &mut out);
        for (owner, message) in std::mem::take(&mut out.messages) {
            queried.push(owner);
            cores[owner].receive(READER, message, 0, &mut out);
            let (_, slice) = out.messages.pop().expect("the owner responds");
            cores[READER].receive(owner, slice, 0, &mut out);
        }
    }
    assert!(cores[READER].is_quiet());
    let [(7, Ok(Response::Range(response)))] = out.responses() else { panic!("{out:?}") };
    assert_eq!(response.count, KEYS);
    assert!(response.records.iter().map(Record::key).eq((0..response.records.len()).map(key)));
    queried.dedup();
    (response.clone(), turns, queried)
}

#[test]
fn a_page_takes_one_turn_and_no_message() {
    for limit in [10, 500] {
        let (response, turns, queried) = read(limit, None);
        assert_eq!((response.records.len(), turns, queried), (limit, 1, vec![]));
    }
}

#[test]
fn only_a_busy_shard_gets_messages() {
    let (response, _, queried) = read(500, Some(2));
    assert_eq!((response.records.len(), queried), (500, vec![2]));
}

#[test]
fn a_long_read_pauses() {
    let (response, turns, queried) = read(0, None);
    assert_eq!((response.records.len(), queried), (KEYS, vec![]));
    assert!(turns >= KEYS / 2048, "{turns}");
}

#[test]
fn a_list_locks_only_the_shards_that_have_had_keys_in_its_directory() {
    let mut cores = cores_with_keys();
    let mut out = Output::default();
    let quota = Record::new(b"/quotas/test/cpu", b"", 2, 2, 1, 0);
    let owner = cores[0].placement.owner_of(quota.key());
    cores[owner].shard.install(quota);
    for (prefix, expected) in [("/quotas/test/", vec![owner]), ("/quotas/other/", vec![])] {
        for count_only in [false, true] {
            let range = KeyRange::prefix(prefix.as_bytes());
            let request = RangeRequest { count_only, ..RangeRequest::new(range) };
            cores[READER].request(7, Request::Range(request), 0, &mut out);
            let mut read = cores[READER].take_read_of(7).unwrap();
            let locked = RefCell::new(vec![]);
            read.run(&mut 1024, |core| {
                locked.borrow_mut().push(core);
                Some(&cores[core])
            });
            cores[READER].return_read(read, 0, &mut out);
            let Some((7, Ok(Response::Range(response)))) = out.answers.pop() else { panic!() };
            assert_eq!((response.count, &locked.into_inner()), (expected.len(), &expected));
        }
    }
}

#[test]
fn concurrent_reads_share_the_room_for_their_records() {
    const READS: usize = 200;
    let mut cores = cores_with_keys();
    let mut out = Output::default();
    cores[READER].shared.set_memory_room_bytes(0);
    for id in 0..READS {
        let request = RangeRequest::new(KeyRange::prefix(b"/pods/"));
        cores[READER].request(id as u64, Request::Range(request), 0, &mut out);
    }
    while let Some(mut read) = cores[READER].take_next_read() {
        read.run(&mut 1024, |core| Some(&cores[core]));
        cores[READER].return_read(read, 0, &mut out);
    }
    let served = out.responses().iter().filter(|(_, outcome)| match outcome {
        Ok(Response::Range(response)) => response.records.len() == KEYS,
        Err(StoreError::NoRoom(_)) => false,
        other => panic!("{other:?}"),
    });
    assert!((READS / 8..READS / 2).contains(&served.count()));
    assert_eq!(out.responses().len(), READS);
    assert_eq!(cores[READER].shared.gathered_bytes().load(std::sync::atomic::Ordering::Relaxed), 0);
}
