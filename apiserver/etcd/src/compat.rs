//! Released names of items that were renamed or moved. New code must not use them.

impl crate::alarm::Alarms {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `sync`")]
    pub async fn follow(
        &self,
        store: &mainstay_engine::Store,
        shutdown: &mainstay_engine::runtime::signal::Shutdown,
    ) {
        self.sync(store, shutdown).await
    }
}
