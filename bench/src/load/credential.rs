//! A token that accompanies every request, refreshed in the background before it expires.

use crate::limits;
use http::{HeaderMap, HeaderName, HeaderValue};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

/// A header value and how long it may be used; `None` for ever.
pub(crate) type Issued = (String, Option<Duration>);

/// A credential header. `Debug` does not print its value.
#[derive(Clone, Debug)]
pub(crate) struct Credential {
    name: HeaderName,
    value: Arc<RwLock<HeaderValue>>,
}

impl Credential {
    /// A credential that never changes.
    pub(crate) fn fixed(name: HeaderName, value: &str) -> Result<Self, String> {
        Ok(Self { name, value: Arc::new(RwLock::new(secret(value)?)) })
    }

    /// A credential that `issue` replaces after half of its lifetime, for as long as it is in use.
    pub(crate) fn refreshed(
        name: HeaderName,
        (first, lifetime): Issued,
        issue: impl Fn() -> Result<Issued, String> + Send + 'static,
    ) -> Result<Self, String> {
        let credential = Self::fixed(name, &first)?;
        let (shared, mut lifetime) = (Arc::downgrade(&credential.value), lifetime);
        std::thread::spawn(move || {
            while let Some(left) = lifetime {
                std::thread::sleep((left / 2).max(limits::CREDENTIAL_REFRESH_MIN));
                let Some(shared) = shared.upgrade() else { return };
                match issue().and_then(|(text, lifetime)| Ok((secret(&text)?, lifetime))) {
                    Ok((value, next)) => {
                        *shared.write().unwrap_or_else(PoisonError::into_inner) = value;
                        lifetime = next;
                    }
                    Err(error) => {
                        eprintln!("mainstay-bench: cannot refresh the credential: {error}");
                        lifetime = Some(left / 2);
                    }
                }
            }
        });
        Ok(credential)
    }

    /// Adds the current value to a request's headers.
    pub(crate) fn add_to(&self, headers: &mut HeaderMap) {
        let value = self.value.read().unwrap_or_else(PoisonError::into_inner).clone();
        headers.insert(self.name.clone(), value);
    }
}

fn secret(text: &str) -> Result<HeaderValue, String> {
    let mut value = HeaderValue::from_str(text)
        .map_err(|_| "the token has characters that a header cannot hold".to_owned())?;
    value.set_sensitive(true);
    Ok(value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use http::header::AUTHORIZATION;
    use std::time::Instant;

    #[test]
    fn an_expiring_token_is_replaced_and_never_printed() {
        let first = ("first".to_owned(), Some(Duration::ZERO));
        let credential =
            Credential::refreshed(AUTHORIZATION, first, || Ok(("second".to_owned(), None)))
                .unwrap();
        assert!(!format!("{credential:?}").contains("first"));
        let (mut headers, started) = (HeaderMap::new(), Instant::now());
        while headers.get(AUTHORIZATION).is_none_or(|value| value != "second") {
            assert!(started.elapsed() < Duration::from_secs(30), "not refreshed");
            std::thread::sleep(Duration::from_millis(20));
            credential.add_to(&mut headers);
        }
        assert!(Credential::fixed(AUTHORIZATION, "a\r\nb: c").is_err());
    }
}
