//! The build commands of the README that `cargo xtask install-test` runs. The `manual` test includes this file and
//! fails if the README shows others.

pub(crate) const DEMO: &str = "cargo xtask demo";
pub(crate) const RELEASE: &str = "cargo build --release --locked -p skep-cli";
pub(crate) const INSTALL: &str = "cargo install --locked --git URL skep-cli";
pub(crate) const DIST: &str = "cargo xtask dist";
