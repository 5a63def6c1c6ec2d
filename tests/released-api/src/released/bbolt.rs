// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_bbolt as T_;
    const _: () = { use bbolt::{Error, PAGE_BYTES, etcd, reader, writer}; };
    fn PAGE_BYTES() { let _: usize = T_::PAGE_BYTES; }
};

const _: () = { use bbolt::Error as T_;
    fn members_(value: &T_) { members!(value, [T_::Read { offset: u64, length: usize, source: std::io::Error }, T_::NoDatabase { reason: String }, T_::Page { page: u64, reason: String }, T_::Content { bucket: &'static str, key: String, reason: String }, T_::Unwritable { what: String, reason: String }, T_::MissingBucket { name: &'static str }] _) }
    fn traits_() where T_: Debug + Send + Sync + std::error::Error + std::fmt::Display {}
};

const _: () = { use bbolt::etcd as T_;
    const _: () = { use bbolt::etcd::{Auth, FIRST_REVISION, Lease, Member, RevisionKey, document, message, read, write}; };
    fn FIRST_REVISION() { let _: i64 = T_::FIRST_REVISION; }
};

const _: () = { use bbolt::etcd::Auth as T_;
    fn is_empty(_0: &T_) -> bool { T_::is_empty(_0) }
    fn members_(value: &T_) { members!(value, [T_ { enabled: bool, revision: u64, users: Vec<bbolt::etcd::message::User>, roles: Vec<bbolt::etcd::message::Role> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use bbolt::etcd::Lease as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: i64, ttl: i64, remaining_ttl: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bbolt::etcd::Member as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: u64, name: String, peer_urls: Vec<String>, client_urls: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bbolt::etcd::RevisionKey as T_;
    fn decode(_0: &[u8]) -> Option<T_> { T_::decode(_0) }
    fn encode(_0: &T_) -> Vec<u8> { T_::encode(_0) }
    fn members_(value: &T_) { members!(value, [T_ { main: i64, sub: i64, tombstone: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + Send + Sync {}
};

const _: () = { use bbolt::etcd::document as T_;
    const _: () = { use bbolt::etcd::document::{NAME, decode, encode}; };
    fn NAME() { let _: &[u8] = T_::NAME; }
    fn decode(_0: &Bytes) -> Result<bbolt::etcd::Auth, String> { T_::decode(_0) }
    fn encode(_0: &bbolt::etcd::Auth) -> Result<Bytes, String> { T_::encode(_0) }
};

const _: () = { use bbolt::etcd::message as T_;
    const _: () = { use bbolt::etcd::message::{Role, User}; };
};

const _: () = { use bbolt::etcd::message::Role as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: Bytes, permissions: Vec<proto::auth::Permission> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use bbolt::etcd::message::User as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: Bytes, password: Bytes, roles: Vec<String>, options: Option<proto::auth::UserAddOptions> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use bbolt::etcd::read as T_;
    const _: () = { use bbolt::etcd::read::{Facts, Version, Versions, facts, versions}; };
    fn facts<S: bbolt::reader::Source + ?Sized>(_0: &bbolt::reader::Database<'_, S>) -> Result<bbolt::etcd::read::Facts, bbolt::Error> { T_::facts::<S>(_0) }
    fn versions<'a, S: bbolt::reader::Source + ?Sized>(_0: &bbolt::reader::Database<'a, S>) -> Result<bbolt::etcd::read::Versions<'a, S>, bbolt::Error> { T_::versions::<S>(_0) }
};

const _: () = { use bbolt::etcd::read::Facts as T_;
    fn members_(value: &T_) { members!(value, [T_ { compacted: i64, leases: Vec<bbolt::etcd::Lease>, auth: bbolt::etcd::Auth, consistent_index: u64, term: u64, storage_version: Option<String>, cluster_version: Option<String>, alarms: usize, unknown_buckets: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use bbolt::etcd::read::Version as T_;
    fn members_(value: &T_) { members!(value, [T_ { place: bbolt::etcd::RevisionKey, kv: proto::KeyValue }]) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use bbolt::etcd::read::Versions as T_;
    fn next<'own, S: bbolt::reader::Source + ?Sized>(_0: &mut T_<'own, S>) -> Result<Option<bbolt::etcd::read::Version>, bbolt::Error> { <T_<'own, S>>::next(_0) }
    fn pages_left<'own, S: bbolt::reader::Source + ?Sized>(_0: &T_<'own, S>) -> u64 { <T_<'own, S>>::pages_left(_0) }
    fn revision<'own, S: bbolt::reader::Source + ?Sized>(_0: &T_<'own, S>) -> i64 { <T_<'own, S>>::revision(_0) }
};

const _: () = { use bbolt::etcd::write as T_;
    const _: () = { use bbolt::etcd::write::{Chunks, Contents, Facts, KeyVersion, STORAGE_VERSION}; };
    fn STORAGE_VERSION() { let _: &str = T_::STORAGE_VERSION; }
};

const _: () = { use bbolt::etcd::write::Chunks as T_;
    fn new<V: bbolt::etcd::write::KeyVersion>(_0: Arc<bbolt::etcd::write::Contents<V>>, _1: bbolt::writer::Plan) -> T_<V> { <T_<V>>::new(_0, _1) }
    fn next_chunk<V: bbolt::etcd::write::KeyVersion>(_0: &mut T_<V>, _1: usize) -> Option<Vec<u8>> { <T_<V>>::next_chunk(_0, _1) }
};

const _: () = { use bbolt::etcd::write::Contents as T_;
    fn new<V: bbolt::etcd::write::KeyVersion>(_0: &bbolt::etcd::write::Facts, _1: Vec<V>) -> Result<T_<V>, bbolt::Error> { <T_<V>>::new(_0, _1) }
    fn plan<V: bbolt::etcd::write::KeyVersion>(_0: &T_<V>) -> bbolt::writer::Plan { <T_<V>>::plan(_0) }
    fn version_count<V: bbolt::etcd::write::KeyVersion>(_0: &T_<V>) -> usize { <T_<V>>::version_count(_0) }
};

const _: () = { use bbolt::etcd::write::Facts as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, compacted: i64, raft_index: u64, raft_term: u64, leases: Vec<bbolt::etcd::Lease>, auth: bbolt::etcd::Auth, members: Vec<bbolt::etcd::Member> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use bbolt::etcd::write::KeyVersion as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn key(self: &Self) -> &[u8] { panic!() } fn value(self: &Self) -> &[u8] { panic!() } fn create_revision(self: &Self) -> i64 { panic!() } fn mod_revision(self: &Self) -> i64 { panic!() } fn version(self: &Self) -> i64 { panic!() } fn lease(self: &Self) -> i64 { panic!() } } };
};

const _: () = { use bbolt::reader as T_;
    const _: () = { use bbolt::reader::{Bucket, Cursor, Database, FileSource, Source, Value}; };
};

const _: () = { use bbolt::reader::Bucket as T_;
    fn traits_() where T_: Clone + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bbolt::reader::Cursor as T_;
    fn next<'this, 'own, S: bbolt::reader::Source + ?Sized>(_0: &'this mut T_<'own, S>) -> Result<Option<(&'this [u8], bbolt::reader::Value<'this>)>, bbolt::Error> { <T_<'own, S>>::next(_0) }
    fn pages_left<'own, S: bbolt::reader::Source + ?Sized>(_0: &T_<'own, S>) -> u64 { <T_<'own, S>>::pages_left(_0) }
};

const _: () = { use bbolt::reader::Database as T_;
    fn bucket<'a, S: bbolt::reader::Source + ?Sized>(_0: &T_<'a, S>, _1: &[u8]) -> Result<Option<bbolt::reader::Bucket>, bbolt::Error> { <T_<'a, S>>::bucket(_0, _1) }
    fn bytes<'a, S: bbolt::reader::Source + ?Sized>(_0: &T_<'a, S>) -> u64 { <T_<'a, S>>::bytes(_0) }
    fn check<'a, S: bbolt::reader::Source + ?Sized>(_0: &T_<'a, S>) -> Result<u64, bbolt::Error> { <T_<'a, S>>::check(_0) }
    fn cursor<'a, S: bbolt::reader::Source + ?Sized>(_0: &T_<'a, S>, _1: &bbolt::reader::Bucket) -> Result<bbolt::reader::Cursor<'a, S>, bbolt::Error> { <T_<'a, S>>::cursor(_0, _1) }
    fn open<'a, S: bbolt::reader::Source + ?Sized>(_0: &'a S) -> Result<T_<'a, S>, bbolt::Error> { <T_<'a, S>>::open(_0) }
    fn root<'a, S: bbolt::reader::Source + ?Sized>(_0: &T_<'a, S>) -> bbolt::reader::Bucket { <T_<'a, S>>::root(_0) }
};

const _: () = { use bbolt::reader::FileSource as T_;
    fn new(_0: std::fs::File) -> std::io::Result<T_> { T_::new(_0) }
    fn traits_() where T_: Debug + Send + Sync + bbolt::reader::Source {}
};

const _: () = { use bbolt::reader::Source as T_;
    const _: () = { struct Own_<T>(T); impl<Any_> T_ for Own_<(Any_,)> { fn length(self: &Self) -> u64 { panic!() } fn read(self: &Self, _: u64, _: &mut [u8]) -> std::io::Result<()> { panic!() } } };
};

const _: () = { use bbolt::reader::Value as T_;
    fn members_<'a>(value: &T_<'a>) { members!(value, [T_::Bytes { 0: &'a [u8] }, T_::Bucket { 0: bbolt::reader::Bucket }]) }
};

const _: () = { use bbolt::writer as T_;
    const _: () = { use bbolt::writer::{KEY_BYTES_MAX, Plan, Writer}; };
    fn KEY_BYTES_MAX() { let _: usize = T_::KEY_BYTES_MAX; }
};

const _: () = { use bbolt::writer::Plan as T_;
    fn file_bytes(_0: &T_) -> u64 { T_::file_bytes(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bbolt::writer::Writer as T_;
    fn begin_bucket(_0: &mut T_, _1: &[u8]) { T_::begin_bucket(_0, _1) }
    fn bytes_waiting(_0: &T_) -> usize { T_::bytes_waiting(_0) }
    fn finish(_0: T_) -> (bbolt::writer::Plan, Vec<u8>) { T_::finish(_0) }
    fn measure() -> T_ { T_::measure() }
    fn put(_0: &mut T_, _1: &[u8], _2: usize, _3: impl FnOnce(&mut Vec<u8>)) { T_::put(_0, _1, _2, _3) }
    fn take_bytes(_0: &mut T_) -> Vec<u8> { T_::take_bytes(_0) }
    fn traits_() where T_: Debug + Send + Sync {}
    fn write(_0: bbolt::writer::Plan) -> T_ { T_::write(_0) }
};

const _: () = { use mainstay_bbolt as T_;
    const _: () = { use bbolt::{Error, PAGE_BYTES, etcd, keys, reader, writer}; };
};

const _: () = { use bbolt::keys as T_;
    const _: () = { use bbolt::keys::{DIRECTORY, Keys}; };
    fn DIRECTORY() { let _: &str = T_::DIRECTORY; }
};

const _: () = { use bbolt::keys::Keys as T_;
    fn decode(_0: &(impl bbolt::reader::Source + ?Sized), _1: u64) -> std::io::Result<T_> { T_::decode(_0, _1) }
    fn encode(_0: &T_) -> Vec<u8> { T_::encode(_0) }
    fn files<'this>(_0: &'this T_) -> impl Iterator<Item = (&'this str, &'this str)> { T_::files(_0) }
    fn of_data_directory(_0: &Path) -> std::io::Result<T_> { T_::of_data_directory(_0) }
    fn traits_() where T_: Clone + Default + Eq + PartialEq + Send + Sync {}
};

const _: () = { use bbolt::etcd::read as T_;
    const _: () = { use bbolt::etcd::read::{DatabaseMetadata, Version, Versions, metadata, versions}; };
    fn metadata<S: bbolt::reader::Source + ?Sized>(_0: &bbolt::reader::Database<'_, S>) -> Result<bbolt::etcd::read::DatabaseMetadata, bbolt::Error> { T_::metadata::<S>(_0) }
};

const _: () = { use bbolt::etcd::read::DatabaseMetadata as T_;
    fn members_(value: &T_) { members!(value, [T_ { compacted: i64, leases: Vec<bbolt::etcd::Lease>, auth: bbolt::etcd::Auth, consistent_index: u64, term: u64, storage_version: Option<String>, cluster_version: Option<String>, alarms: usize, unknown_buckets: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync {}
};

const _: () = { use bbolt::etcd::write as T_;
    const _: () = { use bbolt::etcd::write::{Chunks, Contents, DatabaseMetadata, KeyVersion, STORAGE_VERSION}; };
};

const _: () = { use bbolt::etcd::write::Contents as T_;
    fn new<V: bbolt::etcd::write::KeyVersion>(_0: &bbolt::etcd::write::DatabaseMetadata, _1: Vec<V>) -> Result<T_<V>, bbolt::Error> { <T_<V>>::new(_0, _1) }
};

const _: () = { use bbolt::etcd::write::DatabaseMetadata as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, compacted: i64, raft_index: u64, raft_term: u64, leases: Vec<bbolt::etcd::Lease>, auth: bbolt::etcd::Auth, members: Vec<bbolt::etcd::Member> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync {}
};
