//! Limits of the crate, each with its unit and reason.

/// Levels of nesting in the text of an expression. Models stay below ten; each level costs stack in
/// the parser, the evaluator and the drop of the tree.
pub const EXPRESSION_DEPTH_MAX: u32 = 200;

/// Bytes of expression text: no hand-written expression comes near, and it bounds the parse.
pub const EXPRESSION_BYTES_MAX: usize = 1024 * 1024;

/// Steps (evaluated nodes, visited elements) of one evaluation, unless the caller says otherwise. It admits what
/// feel-scala does in two seconds; `docs/reference/feel.md` has the measurements.
pub const STEPS_MAX: u64 = 25_000_000;

/// Bytes of values that one evaluation may hold, unless the caller says otherwise: ten million list elements.
pub const BYTES_MAX: u64 = 256 * 1024 * 1024;

/// Bytes of temporary values that are built and freed in about the time of a step.
pub(crate) const RELEASED_STEP_BYTES: u64 = 128;

/// Steps of calling a function, besides those of its arguments.
pub(crate) const CALL_STEPS: u64 = 2;

/// Steps of calling a function that parses a time zone, approximates a number or formats a UUID.
pub(crate) const SLOW_CALL_STEPS: u64 = 12;

/// Steps of a division, which takes as long as so many additions.
pub(crate) const DIVISION_STEPS: u64 = 3;

/// Steps of a power, which takes a multiplication or two for each bit of the exponent.
pub(crate) const POWER_STEPS: u64 = 24;

/// Steps of finding the place of one value among many, in an ordered set or by sorting.
pub(crate) const ORDERING_STEPS: u64 = 8;

/// Comparisons of simple values in a list that take about the time of a step.
pub(crate) const COMPARISONS_PER_STEP: u64 = 4;

/// Bytes of a text that compares as quickly as a number.
pub(crate) const SHORT_TEXT_BYTES_MAX: u64 = 128;

/// Steps of formatting a warning.
pub(crate) const WARNING_STEPS: u32 = 50;

/// Bytes of MessagePack that are scanned in about the time of a step.
pub(crate) const PACKED_STEP_BYTES: usize = 128;

/// Bytes of a small list or context in MessagePack: a scan is cheaper than decoding it, and is always charged.
pub(crate) const PACKED_SMALL_BYTES_MAX: usize = 512;

/// Scans of a large list or context in MessagePack after which decoding it is cheaper.
pub(crate) const PACKED_SCANS_MAX: u32 = 4;

/// The same for a small one. Reading each field of a record once or twice stays below it.
pub(crate) const PACKED_SMALL_SCANS_MAX: u32 = 32;

/// Levels of a document whose decoding is not charged. Each level is a pass over the bytes below it, so every access
/// to a deeper document is charged as a scan.
pub(crate) const PACKED_FREE_DEPTH_MAX: u16 = 32;

/// Numbers of a counted list (`for i in 1..count return i`) from which on it is made in the bytes that variables have,
/// a tenth of the work: short ones are looked into more often than they are stored.
pub const COUNT_PACKED_MIN: u64 = 1_000;

/// Nested evaluations (text nesting plus function invocations) of one evaluation. Must fit into a
/// 2 MiB thread stack in a debug build.
pub const EVALUATION_DEPTH_MAX: u32 = 600;

/// Levels of nesting of a value. Bounds every recursion over values (compare, print, drop).
pub const VALUE_DEPTH_MAX: u16 = 500;

/// Warnings that one evaluation reports; further ones are dropped.
pub const WARNINGS_MAX: usize = 32;

/// Characters of a value shown in a warning.
pub const WARNING_VALUE_CHARACTERS_MAX: usize = 200;

/// Bytes of a regular expression: bounds the time of the compilation.
pub const REGEX_BYTES_MAX: usize = 4 * 1024;

/// Character ranges, of 8 bytes each, that a constant pattern may keep for each byte of its text. It bounds the memory
/// of a model by its size. A pattern with more, such as `\p{L}`, is compiled by each evaluation.
pub(crate) const REGEX_KEPT_RANGES_PER_BYTE_MAX: u64 = 64;

/// Patterns that an evaluation keeps after compiling them, so that a loop compiles each only once.
pub(crate) const REGEX_RECENT_MAX: usize = 16;

/// Bytes of memory of each automaton of one regular expression. A larger one is matched by backtracking.
pub const REGEX_MEMORY_BYTES_MAX: usize = 1024 * 1024;

/// Groups and classes inside one another in a regular expression. Patterns stay below five; each
/// level costs stack where they are read and compiled.
pub const REGEX_DEPTH_MAX: u32 = 50;

/// Steps of one search by backtracking, which can need exponential time. It is less than [`STEPS_MAX`], so that the
/// error names the pattern.
pub const REGEX_STEPS_MAX: u64 = 20_000_000;

/// Open choices and saved registers of one search by backtracking, of at most 48 bytes each.
pub const REGEX_STACK_MAX: usize = 1_000_000;

/// Bytes of text that are compared or passed over in about the time of a step: longer texts cost
/// more steps, so that comparing megabytes again and again exceeds the budget and not the patience.
pub(crate) const TEXT_STEP_BYTES: usize = 1024;
