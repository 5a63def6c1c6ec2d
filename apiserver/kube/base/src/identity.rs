//! The name of this API server, which its Lease and some metrics carry.

use std::fmt::Write as _;

use aws_lc_rs::digest::{SHA256, digest};
use mainstay_request::Lazy;

pub const COMPONENT: &str = "kube-apiserver";

pub static HOST_NAME: Lazy<String> = Lazy::new(|| {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname");
    name.map_or_else(|_| "localhost".to_owned(), |name| name.trim().to_owned())
});

/// The same as that of a kube-apiserver on this host.
pub static SERVER_ID: Lazy<String> = Lazy::new(|| server_id(&HOST_NAME));

/// The label `apiserver_id_hash`.
pub static SERVER_ID_HASH: Lazy<String> = Lazy::new(|| hash_label(SERVER_ID.as_bytes()));

/// Half of the SHA-256 of the host's and the component's names, each after its length, in base32.
fn server_id(host_name: &str) -> String {
    const ALPHABET: &[u8; 32] = b"abcdefghijklmnopqrstuvwxyz234567";
    let mut names = Vec::new();
    for name in [host_name, COMPONENT] {
        names.extend((name.len() as u16).to_be_bytes());
        names.extend(name.as_bytes());
    }
    let hash = digest(&SHA256, &names);
    let bits = hash.as_ref()[..16].iter().fold(0, |bits, byte| (bits << 8) | u128::from(*byte));
    let letter = |at: u32| char::from(ALPHABET[((bits << at) >> (u128::BITS - 5)) as usize]);
    "apiserver-".chars().chain((0..u128::BITS).step_by(5).map(letter)).collect()
}

/// Stands for `content` in a metric's label, without revealing it.
pub fn hash_label(content: &[u8]) -> String {
    let mut label = "sha256:".to_owned();
    for byte in digest(&SHA256, content).as_ref() {
        let _infallible = write!(label, "{byte:02x}");
    }
    label
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_is_that_of_kube_apiserver() {
        assert_eq!(
            hash_label(server_id("testAPIServerID").as_bytes()),
            "sha256:3c607df3b2bf22c9d9f01d5314b4bbf411c48ef43ff44ff29b1d55b41367c795"
        );
    }
}
