//! The result of a write through a version that is not the stored one.

use mainstay_kube_base::catalog::Entry;
use mainstay_machinery::object;
use mainstay_machinery::status::ApiError;

use super::Registry;
use super::update::Saved;

impl Registry {
    /// The written object as the next read returns it: without the fields that the storage version
    /// cannot hold, and with that version's defaults.
    pub(crate) async fn read_back(
        &self,
        entry: &Entry,
        saved: Saved,
        dry_run: bool,
    ) -> Result<Saved, ApiError> {
        let mut value = match &saved.stored {
            Some(stored) => stored.value.clone(),
            None if dry_run => self.reader.encode(entry, &saved.object).await?,
            None => return Ok(saved),
        };
        self.reader.bring_to_version(entry, vec![&mut value]).await?;
        let mut read = self.reader.decode_value(entry, b"", &value, 0)?;
        if let Some(written) = object::metadata(&saved.object) {
            object::copy_field(written, object::metadata_mut(&mut read), "resourceVersion");
        }
        Ok(Saved { object: read, created: saved.created, stored: None })
    }
}
