//! Embeds the experiments that `experiments/manifest.yml` lists.

use std::path::PathBuf;

fn main() -> std::io::Result<()> {
    let manifest = "../../../experiments/manifest.yml";
    println!("cargo::rerun-if-changed={manifest}");
    let text = std::fs::read_to_string(manifest)?;
    let paths = text.lines().filter_map(|line| line.trim().strip_prefix("- path: "));
    let entries: String = paths.map(|path| format!("experiment!({path:?}),")).collect();
    let folder = PathBuf::from(std::env::var_os("OUT_DIR").unwrap_or_default());
    std::fs::write(folder.join("experiments.rs"), format!("&[{entries}]"))
}
