//! Moves the decoding and encoding of a large stored object to another thread.

use std::rc::Rc;

use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Schema;
use mainstay_machinery::status::ApiError;

use super::{ObjectCache, ObjectReader};
use crate::catalog::{Catalog, Entry};
use crate::slices::is_wide;
use crate::storage::Stored;
use crate::storage::memory::Memory;

thread_local! {
    /// A pool thread's. Only its schema and gates are used.
    static CATALOG: Catalog = Catalog::new(Schema::builtin());
}

impl ObjectReader {
    /// Calls `work` on another thread. Its reader decodes as this one does and shares the cached
    /// forms, but has no objects of its own.
    pub(crate) async fn compute_elsewhere<T: Send + 'static>(
        &self,
        entry: &Entry,
        work: impl FnOnce(&Rc<ObjectReader>, &Rc<Entry>) -> T + Send + 'static,
    ) -> T {
        let (entry, forms) = (entry.detached(), self.cache.forms.clone());
        let (schema, gates) = (self.catalog.schema, self.catalog.gates);
        let (random, service_addresses) = (self.random.clone(), self.service_addresses);
        let job = move || {
            let mut catalog = CATALOG.with(Catalog::share);
            (catalog.schema, catalog.gates) = (schema, gates);
            let reader = ObjectReader {
                storage: Rc::new(Memory::default()),
                catalog,
                random,
                service_addresses,
                http: Default::default(),
                routes_to_endpoints: false,
                cache: ObjectCache::sharing(forms),
                indexes: None,
                slices: Rc::default(),
            };
            work(&Rc::new(reader), &Rc::new(entry))
        };
        // Boxed to keep the future of a small request small.
        Box::pin(self.slices.offload(job)).await
    }

    /// Like [`recall`](Self::recall), on another thread for a large object.
    pub(crate) async fn decode_for_write(
        &self,
        entry: &Entry,
        stored: &Stored,
    ) -> Result<Object, ApiError> {
        if !is_wide(&stored.value) {
            return self.recall(entry, stored);
        }
        let stored = stored.clone();
        Box::pin(self.compute_elsewhere(entry, move |reader, entry| reader.decode(entry, &stored)))
            .await
    }
}
