//! Random tokens held in memory, which expire when unused. Other members' tokens are recognized by
//! their HMAC.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use mainstay_request::{Lock, LockGuard, SharedLock};

use super::TokenClaims;
use super::logins::Logins;
use super::sealed::{Seal, SealedClaims};

/// The random letters in a token: 91 bits.
pub(super) const LETTERS: usize = 16;

/// Begins the part of a token that names its batch of logins. Base64 does not have this character.
const BATCH_MARK: char = '~';

const ALPHABET: &[u8; 52] = b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

/// The tokens of all cores. A new token is valid on every core at once.
#[derive(Debug)]
pub(in crate::auth) struct SimpleTokens {
    ttl_ms: u64,
    most: usize,
    table: SharedLock<HashMap<String, Entry>>,
    /// Counts issued tokens, which makes each one unique.
    made: AtomicU64,
    /// Signs this member's tokens and verifies those of others.
    seal: Seal,
    logins: Box<Lock<Logins>>,
}

#[derive(Debug)]
struct Entry {
    user: Arc<str>,
    made_at: u64,
    /// Extended by each use.
    expires_ms: AtomicU64,
}

impl SimpleTokens {
    /// Each token is valid for `ttl` after its last use. At most `most` are stored.
    pub(super) fn new(ttl: Duration, most: usize) -> SimpleTokens {
        let ttl_ms = u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX).max(1);
        let table = SharedLock::default();
        let made = AtomicU64::new(0);
        let seal = Seal::default();
        SimpleTokens {
            ttl_ms,
            most,
            table,
            made,
            seal,
            logins: Box::new(Lock::new(Logins::new(ttl_ms))),
        }
    }

    pub(super) fn seal(&self) -> &Seal {
        &self.seal
    }

    pub(super) fn logins(&self) -> LockGuard<'_, Logins> {
        self.logins.lock()
    }

    pub(super) fn find(&self, token: &str, now_ms: u64) -> Option<TokenClaims> {
        let table = self.table.read();
        let entry = table.get(token)?;
        if entry.expires_ms.load(Ordering::Relaxed) <= now_ms {
            return None;
        }
        entry.expires_ms.store(now_ms.saturating_add(self.ttl_ms), Ordering::Relaxed);
        Some(TokenClaims {
            user: entry.user.clone(),
            made_at: entry.made_at,
            tracks_permissions: true,
        })
    }

    /// Like [`find`](SimpleTokens::find), for a token from another member. It is accepted for one
    /// TTL after issuance, because its uses elsewhere are unknown. The wall clock decides only if the log
    /// does not tell when that was.
    pub(super) fn adopt(&self, token: &str, now_ms: u64, now_s: u64) -> Option<TokenClaims> {
        let SealedClaims { user, made_at, issued_s } = self.seal.open(token)?;
        let batch =
            token.split('.').nth(2).and_then(|part| part.strip_prefix(BATCH_MARK)?.parse().ok());
        let is_recent = batch.and_then(|batch| self.logins().is_recent(batch, now_ms));
        if !is_recent.unwrap_or(now_s.abs_diff(issued_s).saturating_mul(1_000) < self.ttl_ms) {
            return None;
        }
        self.remember(token.to_owned(), user.clone(), made_at, now_ms);
        Some(TokenClaims { user, made_at, tracks_permissions: true })
    }

    pub(super) fn make(
        &self,
        user: &str,
        revision: u64,
        batch: Option<u64>,
        random: [u8; LETTERS],
        (now_ms, now_s): (u64, u64),
    ) -> String {
        // The modulo bias costs a fraction of a bit.
        let letters = random.map(|byte| ALPHABET[usize::from(byte) % ALPHABET.len()]);
        let number = self.made.fetch_add(1, Ordering::Relaxed);
        let batch = batch.map(|batch| format!(".{BATCH_MARK}{batch}")).unwrap_or_default();
        let token = format!("{}.{number}{batch}", String::from_utf8_lossy(&letters));
        let sealed_claims = SealedClaims { user: user.into(), made_at: revision, issued_s: now_s };
        let token = self.seal.seal(&token, &sealed_claims).unwrap_or(token);
        self.remember(token.clone(), sealed_claims.user, revision, now_ms);
        token
    }

    fn remember(&self, token: String, user: Arc<str>, made_at: u64, now_ms: u64) {
        let expires_ms = AtomicU64::new(now_ms.saturating_add(self.ttl_ms));
        let entry = Entry { user, made_at, expires_ms };
        let mut table = self.table.write();
        if table.len() >= self.most {
            evict(&mut table, now_ms);
        }
        table.insert(token, entry);
    }
}

/// Evicts expired tokens. If there are none, evicts the least recently used sixteenth, to amortize
/// the cost.
fn evict(table: &mut HashMap<String, Entry>, now_ms: u64) {
    let before = table.len();
    table.retain(|_, entry| *entry.expires_ms.get_mut() > now_ms);
    if table.len() < before {
        return;
    }
    let expires = |entry: &Entry| entry.expires_ms.load(Ordering::Relaxed);
    let mut oldest: Vec<(u64, String)> =
        table.iter().map(|(token, entry)| (expires(entry), token.clone())).collect();
    oldest.sort_unstable();
    for (_, token) in oldest.into_iter().take(before / 16 + 1) {
        table.remove(&token);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn random(seed: u8) -> [u8; LETTERS] {
        std::array::from_fn(|index| seed.wrapping_mul(31).wrapping_add(index as u8))
    }

    #[test]
    fn use_keeps_a_token_alive() {
        let tokens = SimpleTokens::new(Duration::from_millis(100), 10);
        let token = tokens.make("u", 7, None, random(1), (0, 0));
        assert!(token.ends_with(".0") && token.len() == LETTERS + 2, "{token}");
        let claims = TokenClaims { user: "u".into(), made_at: 7, tracks_permissions: true };
        for now_ms in [0, 99, 198, 297] {
            assert_eq!(tokens.find(&token, now_ms), Some(claims.clone()), "at {now_ms}");
        }
        assert_eq!(tokens.find(&token, 397), None);
        assert_eq!(tokens.find("", 0), None);
        assert_eq!(tokens.find("abcdefghijklmnop.0", 0), None);
    }

    #[test]
    fn the_same_chance_makes_another_token() {
        let tokens = SimpleTokens::new(Duration::from_millis(100), 10);
        let first = tokens.make("a", 1, None, random(1), (0, 0));
        let second = tokens.make("b", 1, None, random(1), (0, 0));
        assert_ne!(first, second);
        assert_eq!(&*tokens.find(&first, 1).expect("good").user, "a");
    }

    #[test]
    fn members_know_each_others_tokens() {
        let member = || {
            let tokens = SimpleTokens::new(Duration::from_secs(300), 10);
            tokens.seal().set(&[7; 32]);
            tokens
        };
        let one = member();
        let two = member();
        let token = one.make("u", 7, None, random(1), (5, 1_000));
        let claims = TokenClaims { user: "u".into(), made_at: 7, tracks_permissions: true };
        assert_eq!(two.find(&token, 9), None, "never seen");
        assert_eq!(two.adopt(&token, 9, 1_300), None, "too old to be known by its seal");
        // Members' clocks differ.
        for now_s in [1_299, 1_000, 900] {
            assert_eq!(two.adopt(&token, 9, now_s), Some(claims.clone()), "at {now_s}");
        }
        assert_eq!(two.find(&token, 300_000), Some(claims), "remembered, and used");
        assert_eq!(two.find(&token, 600_000), None, "not used for long");
    }

    #[test]
    fn a_logged_token_lasts_one_ttl_whatever_the_clocks_say() {
        let [one, two] = [(); 2].map(|()| SimpleTokens::new(Duration::from_secs(300), 10));
        [&one, &two].into_iter().for_each(|tokens| tokens.seal().set(&[7; 32]));
        let token = one.make("u", 7, Some(42), random(1), (0, 50_000));
        two.logins().set_current(1_000);
        two.logins().observe(&[42], 1_000);
        for now_s in [0, 50_000, 100_000] {
            assert!(two.adopt(&token, 300_999, now_s).is_some(), "at {now_s}");
            assert!(two.adopt(&token, 301_000, now_s).is_none(), "at {now_s}");
        }
    }

    #[test]
    fn the_table_is_bounded() {
        let tokens = SimpleTokens::new(Duration::from_millis(100), 32);
        let made: Vec<String> = (0..32)
            .map(|number| tokens.make("u", 1, None, random(number), (u64::from(number), 0)))
            .collect();
        assert!(tokens.find(&made[0], 40).is_some(), "used: not the oldest any more");
        let newest = tokens.make("u", 1, None, random(99), (50, 0));
        let good = |token: &String| tokens.find(token, 60).is_some();
        assert!(good(&newest) && good(&made[0]) && good(&made[31]));
        assert!(!good(&made[1]), "made room");
        // All but the newest have expired.
        for number in 0..100 {
            tokens.make("u", 1, None, random(number), (500, 0));
        }
        assert!(tokens.table.read().len() <= 32);
    }
}
