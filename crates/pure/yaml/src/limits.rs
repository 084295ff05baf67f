//! Limits of the YAML reader, with unit and reason.

/// Maximum nesting depth, levels: real documents have about eight, and the reader recurses.
pub(crate) const DEPTH_MAX: usize = 128;

/// Maximum expansion of aliases, values: a few hundred bytes of nested aliases could otherwise exhaust memory.
pub(crate) const ALIASED_NODES_MAX: usize = 200_000;
