//! Turns `tracing` events into log records. The server opens no spans.

use std::fmt;

use tracing::field::{Field, Visit};
use tracing::level_filters::LevelFilter;
use tracing::span::{Attributes, Id};
use tracing::subscriber::Interest;
use tracing::{Event, Level, Metadata};

use super::LogLevel;
use super::format::{FieldValue, Record};

pub(super) struct Subscriber;

fn level_of(metadata: &Metadata<'_>) -> LogLevel {
    match *metadata.level() {
        Level::ERROR => LogLevel::Error,
        Level::WARN => LogLevel::Warn,
        Level::INFO => LogLevel::Info,
        _ => LogLevel::Debug,
    }
}

/// Libraries are logged only for warnings and errors.
fn is_of_interest(metadata: &Metadata<'_>) -> bool {
    let is_ours = metadata.target().starts_with("mainstay");
    metadata.is_event() && (is_ours || level_of(metadata) <= LogLevel::Warn)
}

impl tracing::Subscriber for Subscriber {
    fn register_callsite(&self, metadata: &'static Metadata<'static>) -> Interest {
        if is_of_interest(metadata) { Interest::sometimes() } else { Interest::never() }
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::DEBUG)
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        super::is_enabled(level_of(metadata)) && is_of_interest(metadata)
    }

    fn event(&self, event: &Event<'_>) {
        let metadata = event.metadata();
        let site = (metadata.file().unwrap_or_default(), metadata.line().unwrap_or(0));
        super::emit(level_of(metadata), metadata.target(), site, |record| event.record(record));
    }

    fn new_span(&self, _span: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _span: &Id, _values: &tracing::span::Record<'_>) {}

    fn record_follows_from(&self, _span: &Id, _follows: &Id) {}

    fn enter(&self, _span: &Id) {}

    fn exit(&self, _span: &Id) {}
}

impl Record {
    fn add_literal(&mut self, field: &Field, value: impl ToString) {
        self.fields.push((field.name(), FieldValue::Literal(value.to_string())));
    }
}

impl Visit for Record {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.record_str(field, &format!("{value:?}"));
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        match field.name() {
            "message" => value.clone_into(&mut self.message),
            name => self.fields.push((name, FieldValue::Text(value.to_owned()))),
        }
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.add_literal(field, value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.add_literal(field, value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.add_literal(field, value);
    }
}
