//! Minimum and maximum of a size or cost, with saturating arithmetic.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Range {
    pub(super) min: u64,
    pub(super) max: u64,
}

/// Reading ten characters costs one unit.
pub(super) const PER_CHARACTER: f64 = 0.1;
/// Four pattern characters cost one unit per ten characters of input.
pub(super) const PER_PATTERN_CHARACTER: f64 = 0.25;

impl Range {
    pub(super) const UNKNOWN: Range = Range { min: 0, max: u64::MAX };
    pub(super) const NONE: Range = Range::exactly(0);
    pub(super) const ONE: Range = Range::exactly(1);

    pub(super) const fn exactly(number: u64) -> Range {
        Range { min: number, max: number }
    }

    pub(super) const fn up_to(max: u64) -> Range {
        Range { min: 0, max }
    }

    pub(super) fn plus(self, other: Range) -> Range {
        Range { min: self.min.saturating_add(other.min), max: self.max.saturating_add(other.max) }
    }

    pub(super) fn times(self, other: Range) -> Range {
        Range { min: self.min.saturating_mul(other.min), max: self.max.saturating_mul(other.max) }
    }

    pub(super) fn by(self, factor: f64) -> Range {
        // The conversion saturates.
        let scaled = |number: u64| (number as f64 * factor).ceil() as u64;
        Range { min: scaled(self.min), max: scaled(self.max) }
    }

    /// The smallest range that covers both.
    pub(super) fn or(self, other: Range) -> Range {
        Range { min: self.min.min(other.min), max: self.max.max(other.max) }
    }
}
