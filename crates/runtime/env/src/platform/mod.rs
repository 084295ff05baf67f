//! The boundary around Linux-only code. Both sides offer the same functions.
//!
//! The feature `portable` selects the POSIX side on Linux, so that `cargo xtask portable` can compile and test the
//! code that macOS runs.

std::cfg_select! {
    all(target_os = "linux", not(feature = "portable")) => {
        mod linux;
        pub use linux::*;
    }
    _ => {
        mod portable;
        pub use portable::*;
    }
}
