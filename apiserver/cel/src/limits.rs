//! Limits on expressions. The costs are Kubernetes', whose unit is about 100 ns on a slow machine.

/// What one evaluation may cost.
pub const COST_PER_CALL: u64 = 1_000_000;
/// What all rules together may cost for one object, or all validations of one policy binding.
pub const COST_PER_OBJECT: u64 = 10_000_000;
/// What all match conditions of one webhook or binding may cost for one object.
pub const COST_OF_MATCH_CONDITIONS: u64 = 2_500_000;
/// The cost of an authorization check, which limits their number and does not reflect their time.
pub(crate) const AUTHORIZATION_COST: u64 = 350_000;

/// The maximum object size assumed by cost estimation.
pub const REQUEST_BYTES: u64 = 3 * 1024 * 1024;

/// Characters of an expression.
pub(crate) const SOURCE_CHARACTERS: usize = 100_000;
/// The nesting depth of brackets, which the parser handles recursively.
pub(crate) const NESTING: u32 = 100;
/// The depth of the syntax tree, including operator chains and macros. The checker and evaluator
/// recurse on a 2 MiB stack. Kubernetes allows a chain of 250 operands such as `self.a`.
pub(crate) const DEPTH: u16 = 251;
/// The nodes of an expression. Chained macros can double the tree at each step.
pub(crate) const NODES: u32 = 200_000;
/// The errors reported for one expression.
pub(crate) const ERRORS: usize = 100;
/// The components of one type. Nested types can double at each level.
pub(crate) const TYPE_PARTS: u32 = 1_000;

/// The size of one string or byte string built by an evaluation. Cost alone would allow hundreds of
/// megabytes, at ten characters per unit.
pub(crate) const TEXT_BYTES: usize = 16 * 1024 * 1024;
/// The elements of one list built by an evaluation.
pub(crate) const LIST_ELEMENTS: usize = 1_000_000;
/// Memory of one compiled pattern.
pub(crate) const PATTERN_BYTES: usize = 1024 * 1024;
/// Memory of a pattern that is compiled once, for a schema or a rule. Go accepts patterns such as
/// `^\p{L}{1,1000}$`, which need tens of megabytes here.
pub(crate) const STORED_PATTERN_BYTES: usize = 64 * 1024 * 1024;
/// The nesting depth of values that are compared, copied or formatted.
pub(crate) const VALUE_NESTING: u32 = 200;
