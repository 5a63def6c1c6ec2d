//! IDs that members derive without communicating, computed as in etcd.

use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};

use super::MemberInfo;

/// The ID of the cluster that starts with these members.
pub fn cluster_id(members: &[MemberInfo]) -> u64 {
    let mut ids: Vec<u64> = members.iter().map(|member| member.id).collect();
    ids.sort_unstable();
    let bytes: Vec<u8> = ids.into_iter().flat_map(u64::to_be_bytes).collect();
    hash_prefix(&bytes)
}

/// The first eight bytes of the SHA-1 hash. Not used for security.
pub fn hash_prefix(bytes: &[u8]) -> u64 {
    let hash = digest(&SHA1_FOR_LEGACY_USE_ONLY, bytes);
    let first = hash.as_ref().first_chunk().expect("a hash has 20 bytes");
    u64::from_be_bytes(*first)
}
