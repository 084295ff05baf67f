//! The build commands of the README that `cargo xtask install-test` runs. The `manual` test fails if
//! the README shows others.

/// Builds without optimisation and runs the demo.
pub const DEMO: &str = "cargo xtask demo";
/// Builds the release binary.
pub const RELEASE: &str = "cargo build --release --locked -p skep-cli";
/// Installs without a clone.
pub const INSTALL: &str = "cargo install --locked --git URL skep-cli";
/// Builds the packages.
pub const DIST: &str = "cargo xtask dist";
