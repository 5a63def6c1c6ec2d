//! Flow-control windows of a stream or connection (RFC 9113, section 5.2).

use super::settings::LARGEST_WINDOW;

/// A window limit was exceeded.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Overflow;

/// The send window. Negative after the client lowers its initial window size.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SendWindow(i64);

impl SendWindow {
    pub(super) fn new(bytes: u32) -> SendWindow {
        SendWindow(i64::from(bytes))
    }

    /// Bytes that may be sent now.
    pub(super) fn available(self) -> usize {
        usize::try_from(self.0).unwrap_or(0)
    }

    pub(super) fn spend(&mut self, bytes: usize) {
        assert!(bytes <= self.available(), "more sent than the window allows");
        self.0 -= bytes as i64;
    }

    /// Applies a WINDOW_UPDATE, or a possibly negative change of the initial window size.
    pub(super) fn change(&mut self, bytes: i64) -> Result<(), Overflow> {
        let sum = self.0 + bytes;
        if sum > i64::from(LARGEST_WINDOW) {
            return Err(Overflow);
        }
        self.0 = sum;
        Ok(())
    }
}

/// The receive window. Credit is returned in one step once half of it is consumed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ReceiveWindow {
    size: u32,
    available: u32,
    /// Bytes consumed but not yet credited to the client.
    consumed: u32,
}

impl ReceiveWindow {
    pub(super) fn new(size: u32) -> ReceiveWindow {
        ReceiveWindow { size, available: size, consumed: 0 }
    }

    /// Charges a received frame; fails if it exceeds the window.
    pub(super) fn receive(&mut self, bytes: u32) -> Result<(), Overflow> {
        self.available = self.available.checked_sub(bytes).ok_or(Overflow)?;
        Ok(())
    }

    /// The credit that the client lacks to send `bytes`.
    pub(super) fn lacks(&self, bytes: u64) -> u64 {
        bytes.saturating_sub(self.available.into())
    }

    /// Enlarges the window to `size`, and returns the credit that this adds.
    pub(super) fn grow(&mut self, size: u32) -> u32 {
        let more = size.saturating_sub(self.size);
        self.size += more;
        self.available += more;
        more
    }

    /// Bytes received but not yet consumed.
    pub(super) fn unconsumed(&self) -> usize {
        (self.size - self.available - self.consumed) as usize
    }

    /// Records consumed bytes, and returns the WINDOW_UPDATE increment if one is due.
    pub(super) fn consume(&mut self, bytes: u32) -> Option<u32> {
        self.consumed += bytes;
        assert!(self.available + self.consumed <= self.size, "consumed what was not received");
        if self.consumed < self.size / 2 {
            return None;
        }
        self.available += self.consumed;
        Some(std::mem::take(&mut self.consumed))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_send_window_may_be_negative_and_never_too_large() {
        let mut window = SendWindow::new(100);
        window.spend(60);
        assert_eq!(window.change(-80), Ok(()));
        assert_eq!(window.available(), 0);
        assert_eq!(window.change(41), Ok(()));
        assert_eq!(window.available(), 1);
        assert_eq!(window.change(i64::from(LARGEST_WINDOW)), Err(Overflow));
        assert_eq!(window.change(i64::from(LARGEST_WINDOW) - 1), Ok(()));
    }

    proptest! {
        /// A client that uses its whole window never stalls against a server that consumes it.
        #[test]
        fn a_receive_window_is_given_back(size in 2u32..1000, steps in prop::collection::vec(1u32..300, 1..200)) {
            let mut window = ReceiveWindow::new(size);
            let mut allowed = size;
            for step in steps {
                let sent = step.min(allowed);
                prop_assert_eq!(window.receive(sent), Ok(()));
                prop_assert_eq!(window.receive(size + 1), Err(Overflow));
                allowed = allowed - sent + window.consume(sent).unwrap_or(0);
                prop_assert!(allowed > size / 2 || allowed >= size - size / 2);
            }
        }
    }
}
