//! A token that accompanies every request. It is replaced in the background before it expires, and
//! when a server refuses it.

use crate::limits;
use http::{HeaderMap, HeaderName, HeaderValue};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// A header value and how long it may be used; `None` for ever.
pub(crate) type Issued = (String, Option<Duration>);

/// A credential header. `Debug` does not print its value.
#[derive(Clone, Debug)]
pub struct Credential {
    name: HeaderName,
    token: watch::Receiver<Token>,
    /// The generations of refused tokens: at most one for each request in flight.
    refusals: mpsc::Sender<u64>,
}

#[derive(Debug)]
struct Token {
    value: HeaderValue,
    /// The attempts to replace it so far, successful or not.
    generation: u64,
}

impl Credential {
    /// A credential that never changes.
    pub(crate) fn fixed(name: HeaderName, value: &str) -> Result<Self, String> {
        let (_, token) = watch::channel(Token { value: secret(value)?, generation: 0 });
        Ok(Self { name, token, refusals: mpsc::channel().0 })
    }

    /// A credential that `issue` replaces after half of its lifetime or a refusal, for as long as it
    /// is in use.
    pub(crate) fn refreshed(
        name: HeaderName,
        (first, lifetime): Issued,
        issue: impl Fn() -> Result<Issued, String> + Send + 'static,
    ) -> Result<Self, String> {
        let (current, token) = watch::channel(Token { value: secret(&first)?, generation: 0 });
        let (refusals, refused) = mpsc::channel();
        std::thread::spawn(move || refresh(&current, &refused, lifetime, issue));
        Ok(Self { name, token, refusals })
    }

    /// Adds the current value to a request's headers.
    pub(crate) fn add_to(&self, headers: &mut HeaderMap) {
        headers.insert(self.name.clone(), self.token.borrow().value.clone());
    }

    /// Names the current token for [`Credential::renew`].
    pub(crate) fn generation(&self) -> u64 {
        self.token.borrow().generation
    }

    /// Waits for an attempt to replace a refused token. All requests that carried it share one.
    pub(crate) async fn renew(&self, refused: u64) {
        // Both fail at once if the credential is fixed.
        let _ = self.refusals.send(refused);
        drop(self.token.clone().wait_for(|token| token.generation != refused).await);
    }
}

fn refresh(
    current: &watch::Sender<Token>,
    refusals: &mpsc::Receiver<u64>,
    mut lifetime: Option<Duration>,
    issue: impl Fn() -> Result<Issued, String>,
) {
    let mut issued_at = Instant::now();
    while let Some(left) = lifetime {
        let period = (left / 2).max(limits::CREDENTIAL_REFRESH_MIN);
        match refusals.recv_timeout(period.saturating_sub(issued_at.elapsed())) {
            Ok(generation) if generation != current.borrow().generation => continue,
            Ok(_) | Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
        let issued = issue().and_then(|(text, lifetime)| Ok((secret(&text)?, lifetime)));
        if let Err(error) = &issued {
            eprintln!("mainstay-bench: cannot refresh the credential: {error}");
        }
        current.send_modify(|token| {
            token.generation += 1;
            match issued {
                Ok(new) => (token.value, lifetime) = new,
                Err(_) => lifetime = Some(left / 2),
            }
        });
        issued_at = Instant::now();
    }
}

fn secret(text: &str) -> Result<HeaderValue, String> {
    let mut value = HeaderValue::from_bytes(text.as_bytes())
        .map_err(|_| "the token has characters that a header cannot hold".to_owned())?;
    value.set_sensitive(true);
    Ok(value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use http::header::AUTHORIZATION;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};

    #[test]
    fn an_expiring_token_is_replaced_and_never_printed() {
        let first = ("first".to_owned(), Some(Duration::ZERO));
        let credential =
            Credential::refreshed(AUTHORIZATION, first, || Ok(("second".to_owned(), None)))
                .unwrap();
        assert!(!format!("{credential:?}").contains("first"));
        let mut headers = HeaderMap::new();
        let started = Instant::now();
        while headers.get(AUTHORIZATION).is_none_or(|value| value != "second") {
            assert!(started.elapsed() < Duration::from_secs(30), "not refreshed");
            std::thread::sleep(Duration::from_millis(20));
            credential.add_to(&mut headers);
        }
        assert!(Credential::fixed(AUTHORIZATION, "a\r\nb: c").is_err());
    }

    #[tokio::test]
    async fn the_refusals_of_one_token_share_one_login() {
        let logins = Arc::new(AtomicU32::new(0));
        let lifetime = Some(Duration::from_secs(3600));
        let counted = logins.clone();
        let issue = move || Ok((counted.fetch_add(1, Ordering::Relaxed).to_string(), lifetime));
        let credential = Credential::refreshed(AUTHORIZATION, issue().unwrap(), issue).unwrap();
        let first = credential.generation();
        tokio::join!(credential.renew(first), credential.renew(first), credential.renew(first));
        credential.renew(credential.generation()).await;
        assert_eq!(logins.load(Ordering::Relaxed), 3);
    }
}
