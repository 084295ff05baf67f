//! The web console that `build.rs` embeds.

use skep_gateway::console::Console;

/// Empty in a build without the console.
const PACK: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/console.pack"));

/// The embedded console, with its linter.
pub(crate) fn built_in() -> Console {
    embedded().with_linter(crate::lint::lint)
}

/// A corrupt pack is logged and does not keep the server from starting.
fn embedded() -> Console {
    if PACK.is_empty() {
        return Console::default();
    }
    Console::read(PACK).unwrap_or_else(|reason| {
        tracing::error!(%reason, "the embedded console is corrupt; rebuild or reinstall Skep");
        Console::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_embedded_pack_is_readable() {
        assert_eq!(built_in().is_there(), !PACK.is_empty());
    }
}
