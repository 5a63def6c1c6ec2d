//! The registry as the [`Client`] of controllers.

use mainstay_machinery::clock::Now;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::DeleteOptions;

use super::GenericRegistry;
use crate::catalog::Target;
use crate::client::{Client, Reply};
use crate::lister::Records;
use crate::storage::{Attempts, Write, Written, storage_error};
use crate::write_context::{Deletion, WriteContext};

impl Client for GenericRegistry {
    fn records(&self) -> &dyn Records {
        &*self.reader
    }

    fn create<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> Reply<'a> {
        Box::pin(
            async move { GenericRegistry::create(self, target, object, context).await.map(drop) },
        )
    }

    fn update<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> Reply<'a> {
        Box::pin(
            async move { GenericRegistry::update(self, target, object, context).await.map(drop) },
        )
    }

    fn apply<'a>(
        &'a self,
        target: &'a Target,
        body: &'a [u8],
        context: &'a WriteContext,
    ) -> Reply<'a> {
        Box::pin(async move { GenericRegistry::apply(self, target, body, context).await.map(drop) })
    }

    fn delete_as<'a>(
        &'a self,
        target: &'a Target,
        options: &'a DeleteOptions,
        now: Now,
        deletion: Option<Deletion<'a>>,
    ) -> Reply<'a> {
        if let Some(deletion) = deletion.filter(|deletion| deletion.of_collection) {
            return Box::pin(self.delete_all(target, options, deletion, now));
        }
        Box::pin(async move {
            if let Some(deletion) = deletion {
                self.admission.permit_delete(target, deletion.user).await?;
            }
            self.delete_with_admission(target, options, now, deletion).await.map(drop)
        })
    }

    fn write(&self, write: Write) -> Reply<'_, Written> {
        Box::pin(async move { self.storage.write(write).await.map_err(storage_error) })
    }

    fn attempts(&self) -> Attempts<'_> {
        Attempts::new(&*self.storage)
    }

    fn is_embedded(&self) -> bool {
        self.storage.is_embedded()
    }
}
