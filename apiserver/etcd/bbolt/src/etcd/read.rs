//! Reads etcd's data from a database.

use bytes::Bytes;
use mainstay_proto::mvcc::KeyValue;
use prost::Message;

use super::Member;
use super::message::{Role, StoredLease, User};
use super::{Auth, FIRST_REVISION, Lease, RevisionKey, bucket, name};
use crate::error::Error;
use crate::reader::{Cursor, Database, Source, Value};

/// Everything in the database except the keys.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct DatabaseMetadata {
    /// The compaction revision, or 0 if there is none.
    pub compacted: i64,
    pub leases: Vec<Lease>,
    pub auth: Auth,
    /// The Raft index and term of the last change, or 0 if not recorded.
    pub consistent_index: u64,
    pub term: u64,
    /// The storage version, recorded by etcd 3.6 and later.
    pub storage_version: Option<String>,
    pub cluster_version: Option<String>,
    /// The number of active alarms.
    pub alarms: usize,
    /// Buckets that are not part of etcd's schema.
    pub unknown_buckets: Vec<String>,
}

/// One version of one key.
#[derive(Debug, Clone, PartialEq)]
pub struct Version {
    pub place: RevisionKey,
    /// For a deletion, only the key is set.
    pub kv: KeyValue,
}

/// Reads everything except the keys. Holds all leases, users and roles in memory.
pub fn metadata<S: Source + ?Sized>(database: &Database<'_, S>) -> Result<DatabaseMetadata, Error> {
    let mut metadata = DatabaseMetadata::default();
    let mut found_key_bucket = false;
    let mut buckets = database.cursor(&database.root())?;
    while let Some((name, value)) = buckets.next()? {
        let Value::Bucket(bucket) = value else { continue };
        let name = String::from_utf8_lossy(name).into_owned();
        let mut entries = Entries { cursor: database.cursor(&bucket)? };
        match name.as_str() {
            bucket::KEY => found_key_bucket = true,
            bucket::META => read_meta(&mut entries, &mut metadata)?,
            bucket::LEASE => read_leases(&mut entries, &mut metadata.leases)?,
            bucket::AUTH => read_auth(&mut entries, &mut metadata.auth)?,
            bucket::AUTH_USERS => {
                while let Some((key, value)) = entries.next()? {
                    metadata.auth.users.push(message::<User>(bucket::AUTH_USERS, key, value)?);
                }
            }
            bucket::AUTH_ROLES => {
                while let Some((key, value)) = entries.next()? {
                    metadata.auth.roles.push(message::<Role>(bucket::AUTH_ROLES, key, value)?);
                }
            }
            bucket::ALARM => {
                while entries.next()?.is_some() {
                    metadata.alarms += 1;
                }
            }
            bucket::CLUSTER => {
                while let Some((key, value)) = entries.next()? {
                    if key == name::CLUSTER_VERSION {
                        metadata.cluster_version = Some(text(value));
                    }
                }
            }
            bucket::MEMBERS | bucket::MEMBERS_REMOVED => {}
            _ => metadata.unknown_buckets.push(name),
        }
    }
    if !found_key_bucket {
        return Err(Error::MissingBucket { name: bucket::KEY });
    }
    Ok(metadata)
}

/// The members of the cluster that the database is from. Entries that are not JSON are left out.
pub fn members<S: Source + ?Sized>(database: &Database<'_, S>) -> Result<Vec<Member>, Error> {
    let Some(bucket) = database.bucket(bucket::MEMBERS.as_bytes())? else { return Ok(Vec::new()) };
    let mut entries = Entries { cursor: database.cursor(&bucket)? };
    let mut members = Vec::new();
    while let Some((_, value)) = entries.next()? {
        let Ok(fields) = serde_json::from_slice::<serde_json::Value>(value) else { continue };
        let urls = |name| serde_json::from_value(fields[name].clone()).unwrap_or_default();
        members.push(Member {
            id: fields["id"].as_u64().unwrap_or(0),
            name: fields["name"].as_str().unwrap_or_default().to_owned(),
            peer_urls: urls("peerURLs"),
            client_urls: urls("clientURLs"),
        });
    }
    Ok(members)
}

/// Iterates over all key versions in revision order.
pub fn versions<'a, S: Source + ?Sized>(
    database: &Database<'a, S>,
) -> Result<Versions<'a, S>, Error> {
    let bucket = database.bucket(bucket::KEY.as_bytes())?;
    let bucket = bucket.ok_or(Error::MissingBucket { name: bucket::KEY })?;
    Ok(Versions {
        entries: Entries { cursor: database.cursor(&bucket)? },
        revision: FIRST_REVISION,
    })
}

/// The iterator returned by [`versions`].
#[derive(Debug)]
pub struct Versions<'a, S: ?Sized> {
    entries: Entries<'a, S>,
    revision: i64,
}

impl<S: Source + ?Sized> Versions<'_, S> {
    /// The next version, or `None` at the end.
    #[allow(clippy::should_implement_trait)] // it can fail
    pub fn next(&mut self) -> Result<Option<Version>, Error> {
        while let Some((key, value)) = self.entries.next()? {
            let invalid = |reason: &str| content(bucket::KEY, key, reason);
            let place =
                RevisionKey::decode(key).ok_or_else(|| invalid("the key is not a revision"))?;
            if place.main <= FIRST_REVISION {
                return Err(invalid("a store begins at revision 1, its first change is 2"));
            }
            self.revision = self.revision.max(place.main);
            // `etcdutl snapshot restore --bump-revision` records the new revision as an empty
            // entry.
            if value.is_empty() {
                continue;
            }
            let kv: KeyValue = message(bucket::KEY, key, value)?;
            if kv.key.is_empty() {
                return Err(invalid("a version of the empty key"));
            }
            let fits = kv.mod_revision == place.main
                && (1..=kv.mod_revision).contains(&kv.create_revision)
                && kv.version > 0;
            if !place.tombstone && !fits {
                return Err(invalid("its value has a different revision, or no version"));
            }
            return Ok(Some(Version { place, kv }));
        }
        Ok(None)
    }

    /// The revision of the last entry read, including empty entries.
    pub fn revision(&self) -> i64 {
        self.revision
    }

    /// The number of unread pages, for progress reporting.
    pub fn pages_left(&self) -> u64 {
        self.entries.cursor.pages_left()
    }
}

/// A cursor over a bucket without nested buckets.
#[derive(Debug)]
struct Entries<'a, S: ?Sized> {
    cursor: Cursor<'a, S>,
}

/// A key and a value.
type Entry<'a> = (&'a [u8], &'a [u8]);

impl<S: Source + ?Sized> Entries<'_, S> {
    fn next(&mut self) -> Result<Option<Entry<'_>>, Error> {
        match self.cursor.next()? {
            None => Ok(None),
            Some((key, Value::Bytes(value))) => Ok(Some((key, value))),
            Some((key, Value::Bucket(_))) => Err(content("", key, "a bucket within a bucket")),
        }
    }
}

fn read_meta<S: Source + ?Sized>(
    entries: &mut Entries<'_, S>,
    metadata: &mut DatabaseMetadata,
) -> Result<(), Error> {
    while let Some((key, value)) = entries.next()? {
        let invalid = |reason| content(bucket::META, key, reason);
        let number = || {
            let bytes =
                value.try_into().map_err(|_| invalid("the value is not an 8-byte number"))?;
            Ok(u64::from_be_bytes(bytes))
        };
        match key {
            // A scheduled compaction counts too, because etcd resumes it at the next start.
            name::FINISHED_COMPACTION | name::SCHEDULED_COMPACTION => {
                let revision = RevisionKey::decode(value)
                    .ok_or_else(|| invalid("the value is not a revision"))?;
                metadata.compacted = metadata.compacted.max(revision.main);
            }
            name::CONSISTENT_INDEX => metadata.consistent_index = number()?,
            name::TERM => metadata.term = number()?,
            name::STORAGE_VERSION => metadata.storage_version = Some(text(value)),
            _ => {}
        }
    }
    Ok(())
}

fn read_leases<S: Source + ?Sized>(
    entries: &mut Entries<'_, S>,
    leases: &mut Vec<Lease>,
) -> Result<(), Error> {
    while let Some((key, value)) = entries.next()? {
        let StoredLease { id, ttl, remaining_ttl } = message(bucket::LEASE, key, value)?;
        if id == 0 || ttl < 0 {
            return Err(content(
                bucket::LEASE,
                key,
                "a lease without an id, or with a negative TTL",
            ));
        }
        leases.push(Lease { id, ttl, remaining_ttl: remaining_ttl.clamp(0, ttl) });
    }
    Ok(())
}

fn read_auth<S: Source + ?Sized>(
    entries: &mut Entries<'_, S>,
    auth: &mut Auth,
) -> Result<(), Error> {
    while let Some((key, value)) = entries.next()? {
        match key {
            name::AUTH_ENABLED => auth.enabled = value == [1],
            name::AUTH_REVISION => {
                let bytes = value.try_into();
                let bytes =
                    bytes.map_err(|_| content(bucket::AUTH, key, "expected an 8-byte number"))?;
                auth.revision = u64::from_be_bytes(bytes);
            }
            _ => {}
        }
    }
    Ok(())
}

fn message<M: Message + Default>(
    bucket: &'static str,
    key: &[u8],
    value: &[u8],
) -> Result<M, Error> {
    M::decode(Bytes::copy_from_slice(value))
        .map_err(|error| content(bucket, key, &format!("the value can't be decoded: {error}")))
}

fn content(bucket: &'static str, key: &[u8], reason: &str) -> Error {
    let prefix = &key[..key.len().min(64)];
    Error::Content { bucket, key: prefix.escape_ascii().to_string(), reason: reason.to_owned() }
}

fn text(value: &[u8]) -> String {
    String::from_utf8_lossy(&value[..value.len().min(64)]).into_owned()
}
