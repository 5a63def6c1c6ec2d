//! Reads the structured authentication configuration.

use std::sync::Arc;

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_gate::configuration::authentication;
use mainstay_gate::configuration::authentication::Configuration;

use super::Authentication;
use crate::config_file;
use crate::config_file::{Shape, file_reload};

/// Reads an `AuthenticationConfiguration`. `issuers` are those of service accounts.
pub fn read(content: &[u8], issuers: &[String]) -> Result<Configuration, String> {
    let document = config_file::parse(content, Shape::Any)?;
    authentication::read(&document, issuers)
}

/// Reloads the JWT authenticators when the file changes. Anonymous access is fixed at startup.
pub async fn reload(authentication: &Authentication, shutdown: &Shutdown, logs_changes: bool) {
    let settings = &authentication.settings;
    let Some(path) = &settings.configuration else { return };
    file_reload::run(path, shutdown, logs_changes, |content| {
        let read = read(content, settings.issuer.names())?;
        let providers: Vec<_> = read.authenticators.into_iter().map(Arc::new).collect();
        authentication.set_providers(&providers);
        Ok(())
    })
    .await;
}
