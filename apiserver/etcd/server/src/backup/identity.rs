//! What a restore needs in its current state, and no WAL archive supplies: the cluster's keys, and the
//! addresses at which it checks that no former member still runs. A change leads to a backup at once.

use std::io;

use aws_lc_rs::digest::{Context, SHA256};
use mainstay_bbolt::keys::Keys;
use mainstay_pki::Shared;
use mainstay_runtime::blocking;

use super::task::Task;

impl Task<'_> {
    /// The keys for a backup. A member takes the cluster's, since its own files may be wrong.
    pub(super) async fn keys(&self) -> io::Result<Keys> {
        let Some(data_dir) = self.backups.keys_of.clone() else { return Ok(Keys::default()) };
        if self.options.election.is_some()
            && let Some(document) = self.store.document(Shared::DOCUMENT).await
            && let Some(shared) = Shared::decode(&document)
        {
            let files = shared.files().into_iter();
            return Ok(Keys::of_files(files.filter_map(|(name, text)| Some((name.into(), text?)))));
        }
        blocking(move || Keys::of_data_directory(&data_dir)).await
    }

    /// Text that is equal at members whose backups would have the same keys and members. It holds no secret.
    pub(super) async fn identity(&self) -> String {
        let members = self.store.members(false).await.unwrap_or_default();
        let mut parts = Vec::from_iter(members.into_iter().flat_map(|member| member.peer_urls));
        // Only members with TLS can have joined with a token.
        parts.retain(|url| url.starts_with("https://"));
        parts.sort_unstable();
        if self.backups.keys_of.is_some() {
            // The backup itself reports keys that cannot be read.
            let keys = self.keys().await.unwrap_or_default();
            let mut digest = Context::new(&SHA256);
            let sources = keys.files().filter(|(name, _)| !name.ends_with(".pub"));
            sources.for_each(|(_, content)| digest.update(content.as_bytes()));
            parts.push(format!("{:?}", digest.finish()));
        }
        parts.concat()
    }
}
