//! What a restore needs in its current state, and no WAL archive supplies: the cluster's keys, and the
//! addresses at which it checks that no former member still runs. A change leads to a backup at once.

use std::fmt::Write as _;

use aws_lc_rs::digest::{Context, SHA256};
use mainstay_bbolt::keys::Keys;
use mainstay_engine::Store;
use mainstay_engine::runtime::blocking;

use super::Backups;

/// Text that is equal at members whose backups would have the same of both. It holds no secret.
pub(super) async fn read(backups: &Backups, store: &Store) -> String {
    let members = store.members(false).await.unwrap_or_default();
    let mut urls = Vec::from_iter(members.into_iter().flat_map(|member| member.peer_urls));
    // Only members with TLS can have joined with a token.
    urls.retain(|url| url.starts_with("https://"));
    urls.sort_unstable();
    let mut text = urls.concat();
    if let Some(data_dir) = backups.keys_of.clone() {
        // The backup itself reports keys that cannot be read.
        let keys = blocking(move || Keys::of_data_directory(&data_dir)).await.unwrap_or_default();
        let mut digest = Context::new(&SHA256);
        let sources = keys.files().filter(|(name, _)| !name.ends_with(".pub"));
        sources.for_each(|(_, content)| digest.update(content.as_bytes()));
        let _infallible = write!(text, " {:?}", digest.finish());
    }
    text
}
