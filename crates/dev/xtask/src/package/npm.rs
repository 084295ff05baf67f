//! The npm package, from `packages/node`.

use std::path::PathBuf;
use std::process::Command;

use super::{Contents, launcher, source};
use crate::shell::run_quietly;

/// Writes `skep-bpmn-VERSION.tgz`, which also has the binaries of `archives`.
pub(crate) fn make(contents: &Contents, archives: &[PathBuf]) -> Result<PathBuf, String> {
    let stage = launcher::stage(contents, "node", "package.json")?;
    launcher::stage_native(contents, archives, &stage.join("native"))?;
    let npm =
        |arguments: &[&str]| run_quietly(Command::new("npm").args(arguments).current_dir(&stage));
    if let Some(url) = source() {
        npm(&["pkg", "set", &format!("repository.url=git+{url}.git")])?;
    }
    npm(&["ci", "--include=dev"])?;
    npm(&["run", "build"])?;
    npm(&["pack", "--pack-destination", &contents.dist.to_string_lossy()])?;
    Ok(contents.dist.join(format!("skep-bpmn-{}.tgz", contents.version)))
}
