//! The registry as the [`Client`] of controllers.

use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::{Client, Reply};
use mainstay_kube_base::lister::Records;
use mainstay_kube_base::storage::{Attempts, Write, Written, storage_error};
use mainstay_kube_base::write_context::{Deletion, WriteContext};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_net::request::Purpose;

use super::Registry;

impl Client for Registry {
    fn records(&self) -> &dyn Records {
        &*self.reader
    }

    fn create<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> Reply<'a> {
        Box::pin(self.run_placed(
            Purpose::Update,
            target,
            context,
            async move |own, target, context| {
                own.create(target, object.clone(), context).await.map(drop)
            },
        ))
    }

    fn update<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> Reply<'a> {
        Box::pin(self.run_placed(
            Purpose::Update,
            target,
            context,
            async move |own, target, context| {
                own.update(target, object.clone(), context).await.map(drop)
            },
        ))
    }

    fn apply<'a>(
        &'a self,
        target: &'a Target,
        body: &'a [u8],
        context: &'a WriteContext,
    ) -> Reply<'a> {
        let body = body.to_vec();
        Box::pin(self.run_placed(
            Purpose::Update,
            target,
            context,
            async move |own, target, context| own.apply(target, &body, context).await.map(drop),
        ))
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
        Box::pin(self.delete_placed(target, options, now, deletion))
    }

    fn write(&self, write: Write) -> Reply<'_, Written> {
        Box::pin(async move { self.storage.write(write).await.map_err(storage_error) })
    }

    fn attempts(&self) -> Attempts<'_> {
        Attempts::new(&*self.storage)
    }

    fn shares_authorities(&self) -> bool {
        self.storage.properties().shares_authorities
    }
}
