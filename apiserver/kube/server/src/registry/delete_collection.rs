//! Deleting all objects that match selectors.

use std::cell::Cell;

use futures_util::{StreamExt as _, stream};
use http::StatusCode;
use mainstay_admission::Admission;
use mainstay_controllers::limits;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::storage::PageItem;
use mainstay_kube_base::write_context::Deletion;
use mainstay_machinery::clock::Now;
use mainstay_machinery::request::options::{DeleteOptions, ListOptions};
use mainstay_machinery::status::ApiError;

use super::Registry;
use crate::limits::ORDERED_DELETIONS;
use crate::reader::list::ListReader;

impl Registry {
    /// Deletes the objects of an unread list, which then still yields them for the response.
    ///
    /// An external etcd is read again. The embedded store would have to find each deleted object in
    /// its WAL, so the list keeps them instead, which only delays the release of their memory.
    pub(crate) async fn delete_and_keep_listed(
        &self,
        target: &Target,
        list: &mut ListReader,
        options: &DeleteOptions,
        deletion: Deletion<'_>,
        now: Now,
    ) -> Result<(), ApiError> {
        let mut reader = list.clone();
        let mut deleted = self.storage.properties().has_local_reads.then(Vec::new);
        while let Some(chunk) = reader.next_chunk().await? {
            self.delete_chunk(target, &chunk, options, deletion, now).await?;
            if let Some(deleted) = &mut deleted {
                deleted.extend(chunk);
            }
        }
        if let Some(deleted) = deleted {
            list.continue_from(deleted);
        }
        Ok(())
    }

    /// Deletes all objects of a collection, a chunk at a time.
    pub(super) async fn delete_all(
        &self,
        target: &Target,
        options: &DeleteOptions,
        deletion: Deletion<'_>,
        now: Now,
    ) -> Result<(), ApiError> {
        let mut reader =
            ListReader::start(self.reader.clone(), target.clone(), ListOptions::default()).await?;
        while let Some(chunk) = reader.next_chunk().await? {
            self.delete_chunk(target, &chunk, options, deletion, now).await?;
        }
        Ok(())
    }

    async fn delete_chunk(
        &self,
        target: &Target,
        chunk: &[PageItem],
        options: &DeleteOptions,
        deletion: Deletion<'_>,
        now: Now,
    ) -> Result<(), ApiError> {
        let directory = target.entry.directory("");
        let delete = |item: &PageItem| {
            let path = String::from_utf8_lossy(&item.key()[directory.len()..]);
            let (namespace, name) = path.split_once('/').unwrap_or(("", &path));
            let one = Target { name: name.into(), namespace: namespace.into(), ..target.clone() };
            async move {
                if Admission::is_permanent(&one) {
                    return Ok(());
                }
                match self.delete_placed(&one, options, now, Some(deletion)).await {
                    Err(error) if error.code() != StatusCode::NOT_FOUND => Err(error),
                    _ => Ok(()),
                }
            }
        };
        let in_flight = deletions_in_flight(chunk);
        // After an error no deletion begins, but those in flight end, since some make two writes.
        let has_failed = Cell::new(false);
        let begun = chunk.iter().take_while(|_| !has_failed.get());
        let mut deletions = stream::iter(begun).map(delete).buffer_unordered(in_flight);
        let mut result = Ok(());
        while let Some(deleted) = deletions.next().await {
            result = result.and(deleted);
            has_failed.set(result.is_err());
        }
        result
    }
}

fn deletions_in_flight(chunk: &[PageItem]) -> usize {
    if chunk.len() <= ORDERED_DELETIONS
        || chunk.iter().any(|one| mainstay_kube_base::interruption::is_large(&one.load().value))
    {
        return 1;
    }
    limits::deletions_in_flight(chunk.iter().map(PageItem::value_length).fold(0, usize::max))
}

#[cfg(test)]
mod tests {
    use mainstay_kube_base::storage::Stored;

    use super::*;

    #[test]
    fn fewer_large_objects_are_deleted_at_once() {
        for (count, bytes, expected) in
            [(64, 100, 1), (500, 5000, 128), (500, 500_000, 8), (500, 5 << 20, 1)]
        {
            let value = format!("{{{}", " ".repeat(bytes - 1)).into();
            let stored = Stored { key: "k".into(), value, revision: 1, stale: false, first: false };
            assert_eq!(
                deletions_in_flight(&vec![stored.into(); count]),
                expected,
                "{count} of {bytes}"
            );
        }
    }
}
