//! The binary under test, for every test that starts processes of it.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::Value;

/// The binary that the variable names, or a debug build of this source.
pub fn binary(variable: &str) -> PathBuf {
    if let Some(binary) = std::env::var_os(variable) {
        return PathBuf::from(binary);
    }
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut build = Command::new(cargo);
    // Build scripts watch these variables, and would run again.
    let inherited = std::env::vars_os().map(|(name, _)| name);
    for name in inherited.filter(|name| {
        ["CARGO_PKG_", "CARGO_MANIFEST_"].iter().any(|it| name.to_string_lossy().starts_with(it))
    }) {
        build.env_remove(name);
    }
    // The features of the whole workspace, so that the artifacts of the tests are reused.
    let built = build
        .args(["build", "--quiet", "--locked", "--workspace", "--bin", "skep"])
        .arg("--message-format=json-render-diagnostics")
        .stderr(Stdio::inherit())
        .output()
        .expect("cargo can be started");
    assert!(built.status.success(), "the binary does not build");
    // The layout of the target folder changes between releases of cargo.
    let messages = serde_json::Deserializer::from_slice(&built.stdout).into_iter::<Value>();
    let binary = messages.flatten().find_map(|it| it["executable"].as_str().map(PathBuf::from));
    binary.expect("cargo names the binary")
}
