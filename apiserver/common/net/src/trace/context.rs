//! The W3C trace context: which span a request continues, in its `traceparent` header.

use http::{HeaderMap, HeaderName, HeaderValue};

use crate::limits::TRACE_STATE_BYTES;

const PARENT: HeaderName = HeaderName::from_static("traceparent");
const STATE: HeaderName = HeaderName::from_static("tracestate");

/// What identifies a span to other processes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SpanContext {
    pub(super) trace_id: u128,
    pub(super) span_id: u64,
    pub(super) is_sampled: bool,
    /// The data of other tracing systems, which is passed on unread.
    pub(super) state: Option<HeaderValue>,
}

impl SpanContext {
    /// `None` without a valid header. The request then begins a new trace.
    pub(super) fn read(headers: &HeaderMap) -> Option<SpanContext> {
        let mut fields = headers.get(PARENT)?.to_str().ok()?.split('-');
        let mut number = |digits: usize| {
            let is_digit = |byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
            let field =
                fields.next().filter(|it| it.len() == digits && it.bytes().all(is_digit))?;
            u128::from_str_radix(field, 16).ok()
        };
        let version = number(2)?;
        let trace_id = number(32)?;
        let span_id = number(16)?;
        let flags = number(2)?;
        // Later versions may add fields.
        let is_well_formed = version != 0xff && (version > 0 || fields.next().is_none());
        (is_well_formed && trace_id != 0 && span_id != 0).then(|| SpanContext {
            trace_id,
            span_id: span_id as u64,
            is_sampled: flags & 1 == 1,
            state: headers.get(STATE).filter(|state| state.len() <= TRACE_STATE_BYTES).cloned(),
        })
    }

    /// Replaces the context that `headers` have.
    pub(super) fn write(&self, headers: &mut HeaderMap) {
        let flags = u8::from(self.is_sampled);
        let parent = format!("00-{:032x}-{:016x}-{flags:02x}", self.trace_id, self.span_id);
        headers.insert(PARENT, HeaderValue::try_from(parent).expect("digits are valid"));
        match &self.state {
            Some(state) => headers.insert(STATE, state.clone()),
            None => headers.remove(STATE),
        };
    }
}

/// Whether a new trace is sampled. OpenTelemetry's Go SDK decides the same for the same ID.
pub(super) fn is_sampled(trace_id: u128, rate_per_million: u32) -> bool {
    u128::from(trace_id as u64 >> 1) < (u128::from(rate_per_million) << 63) / 1_000_000
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRACE: &str = "0af7651916cd43dd8448eb211c80319c";
    const SPAN: &str = "00ad6b7169203331";

    fn read(parent: &str) -> Option<SpanContext> {
        SpanContext::read(&HeaderMap::from_iter([(PARENT, parent.parse().unwrap())]))
    }

    #[test]
    fn only_well_formed_parents_are_continued() {
        for (parent, is_sampled) in [
            (format!("00-{TRACE}-{SPAN}-01"), Some(true)),
            (format!("00-{TRACE}-{SPAN}-02"), Some(false)),
            (format!("01-{TRACE}-{SPAN}-03-more"), Some(true)),
            (format!("00-{TRACE}-{SPAN}-01-more"), None),
            (format!("ff-{TRACE}-{SPAN}-01"), None),
            (format!("00-{}-{SPAN}-01", TRACE.to_uppercase()), None),
            (format!("00-{:032}-{SPAN}-01", 0), None),
            (format!("00-{TRACE}-{:016}-01", 0), None),
            (format!("00-{TRACE}-{SPAN}-+1"), None),
            (format!("00-{TRACE}-{SPAN}"), None),
            (String::new(), None),
        ] {
            assert_eq!(read(&parent).map(|context| context.is_sampled), is_sampled, "{parent}");
        }
    }

    #[test]
    fn a_written_context_replaces_the_clients() {
        let parent = format!("00-{TRACE}-{SPAN}-01");
        let mut headers = HeaderMap::from_iter([(STATE, HeaderValue::from_static("a=b"))]);
        read(&parent).unwrap().write(&mut headers);
        assert_eq!(headers, HeaderMap::from_iter([(PARENT, parent.parse().unwrap())]));
    }

    #[test]
    fn the_rate_is_the_share_of_ids_that_is_sampled() {
        for (rate, expected) in [(0, 0), (250_000, 64), (1_000_000, 256)] {
            let ids = (0..256_u128).map(|high| high << 56 | 0xff_ffff_ffff_ffff);
            assert_eq!(ids.filter(|id| is_sampled(*id, rate)).count(), expected);
        }
        assert!(!is_sampled(0, 0));
    }
}
