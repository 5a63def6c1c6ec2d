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
pub(crate) const REQUEST_BYTES: u64 = 3 * 1024 * 1024;

/// Characters of an expression.
pub(crate) const SOURCE_CHARACTERS: usize = 100_000;
/// The nesting depth of brackets, which the parser handles recursively.
pub(crate) const NESTING: u32 = 100;
/// The depth of the syntax tree, including operator chains and macros. The checker and evaluator
/// recurse on a 2 MiB stack. Kubernetes allows a chain of 250 operands such as `self.a`.
pub(crate) const DEPTH: u16 = 251;
/// The [depth](crate::Program::depth) of a program, together with the policy variables that it reads
/// through each other. Evaluating and freeing recurse on a 2 MiB stack.
pub const PROGRAM_DEPTH: u32 = 500;
/// The nodes of an expression. Chained macros can double the tree at each step.
pub(crate) const NODES: u32 = 200_000;
/// The errors reported for one expression.
pub(crate) const ERRORS: usize = 100;
/// The components of one type. Nested types can double at each level.
pub(crate) const TYPE_PARTS: u32 = 1_000;

/// The size of one string or byte string built by an evaluation. Reading a longer one exceeds
/// [`COST_PER_CALL`], and a single `replace` could ask for terabytes.
pub(crate) const TEXT_BYTES: usize = 16 * 1024 * 1024;
/// The elements of one list built by an evaluation. Visiting more exceeds [`COST_PER_CALL`].
pub(crate) const LIST_ELEMENTS: usize = 1_000_000;
/// The nesting depth of values that are compared, copied or formatted. Objects nest 256 deep.
pub(crate) const VALUE_NESTING: u32 = 300;

/// Go's limit on the size of a pattern: 128 MiB of its instructions, which have 40 bytes.
pub(crate) const PATTERN_INSTRUCTIONS: u64 = (128 << 20) / 40;
/// Go's limit on the depth of a pattern.
pub(crate) const PATTERN_NESTING: usize = 1000;
/// The compiled patterns of a server. A usual one takes less than a kilobyte.
pub(crate) const PATTERN_CACHE_BYTES: usize = 16 << 20;

/// Marks the errors of the limits on depth, which protect the stack. Kubernetes may have a result instead.
pub const OWN_LIMIT: &str = "a limit of this server";
