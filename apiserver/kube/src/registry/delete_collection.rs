//! Deleting all objects that match selectors.

use std::rc::Rc;

use mainstay_machinery::clock::Now;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::{DeleteOptions, ListOptions};
use mainstay_machinery::status::ApiError;

use super::list::ListReader;
use super::{Registry, Target};
use crate::admission;
use crate::admission::Deletion;

impl Registry {
    /// Deletes the objects that `list` selects and passes each one's last state to `deleted`, since
    /// a collection may not fit in memory. Returns the list's revision.
    pub async fn delete_collection(
        self: &Rc<Self>,
        target: &Target,
        list: ListOptions,
        options: &DeleteOptions,
        deletion: Deletion<'_>,
        now: Now,
        deleted: &mut dyn FnMut(Object),
    ) -> Result<i64, ApiError> {
        let mut reader = ListReader::open(self.clone(), target.clone(), list).await?;
        let revision = reader.revision();
        while let Some(chunk) = reader.next_chunk().await? {
            for stored in chunk {
                let found = self.decode(&target.entry, &stored)?;
                let one = Target {
                    name: object::name(&found).into(),
                    namespace: object::namespace(&found).into(),
                    ..target.clone()
                };
                admission::delete(self, &one, deletion.user).await?;
                match self.delete_with_admission(&one, options, now, Some(deletion)).await {
                    Err(error) if error.code() != http::StatusCode::NOT_FOUND => return Err(error),
                    _ => deleted(found),
                }
            }
        }
        Ok(revision)
    }
}
