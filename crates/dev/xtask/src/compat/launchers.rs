//! The sources of the npm package and the jar, as `cargo xtask lint` builds them.

use super::{Suite, workers};

pub(crate) const NODE: Suite = Suite { name: "packages/node", parent: "", ..workers::NODE };
pub(crate) const JAVA: Suite = Suite { parent: "", ..Suite::java("packages/java") };
