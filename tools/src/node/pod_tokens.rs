//! Finds the pods of this machine that still have a token of a key, in the kubelet's volumes.

use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use mainstay_credentials::jwt::Unverified;
use mainstay_pki::fingerprints::{self, Fingerprint};

use super::limits::TOKEN_BYTES;

/// The UID of one such pod. `root` is the kubelet's `--root-dir`.
pub(super) fn pod_with_key(root: &Path, key: &Fingerprint) -> Option<String> {
    let has_token = |pod: &PathBuf| {
        let volumes = entries(&pod.join("volumes/kubernetes.io~projected"));
        volumes
            .iter()
            .flat_map(|volume| entries(volume))
            .any(|file| signer_of(&file).as_ref() == Some(key))
    };
    let pod = entries(&root.join("pods")).into_iter().find(has_token)?;
    Some(pod.file_name()?.display().to_string())
}

fn entries(directory: &Path) -> Vec<PathBuf> {
    directory.read_dir().into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

fn signer_of(file: &Path) -> Option<Fingerprint> {
    let text =
        mainstay_text::read_at_most(Some(file).filter(|file| file.is_file())?, TOKEN_BYTES).ok()?;
    let digest = URL_SAFE_NO_PAD.decode(Unverified::read(&text)?.key_id()).ok()?;
    Some(fingerprints::of_digest(&digest))
}
