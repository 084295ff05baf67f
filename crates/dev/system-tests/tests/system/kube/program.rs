//! Runs other programs.

use crate::kube::Outcome;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// The absolute path of a program on `PATH`.
pub(crate) fn find(name: &str) -> Outcome<PathBuf> {
    let hint = "see \"Test the chart\" in docs/operating/kubernetes.md";
    Ok(which::which(name).map_err(|_| format!("{name} is not on PATH; {hint}"))?)
}

/// The standard output of a command that must succeed.
pub(crate) fn output(command: &mut Command) -> Outcome<String> {
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    let line = words.map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ");
    let output = command.output().map_err(|error| format!("cannot run {line}: {error}"))?;
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        return Err(format!("{line}: {}\n{errors}", output.status).into());
    }
    Ok(String::from_utf8(output.stdout)?)
}

/// Checks that a command has failed, with this text in the lines after its command line.
pub(crate) fn rejected<T>(outcome: Outcome<T>, text: &str) -> Outcome {
    let Err(error) = outcome else {
        return Err(format!("a command succeeded that must fail with `{text}`").into());
    };
    let error = error.to_string();
    if error.lines().skip(1).any(|line| line.contains(text)) {
        return Ok(());
    }
    Err(format!("expected `{text}` from {error}").into())
}

/// Sends both outputs of a command to the end of a file.
pub(crate) fn log_to(command: &mut Command, file: &Path) -> Outcome {
    let log = File::options().create(true).append(true).open(file)?;
    command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
    Ok(())
}

/// A process that is killed when this is dropped.
pub(crate) struct Daemon(pub(crate) Child);

impl Daemon {
    /// Starts a program that logs to `NAME.log` in the folder, and ends with this thread.
    pub(crate) fn start(name: &str, arguments: &[String], folder: &Path) -> Outcome<Self> {
        let mut command = Command::new(find("setpriv")?);
        command.args(["--pdeathsig", "KILL"]).arg(find(name)?).args(arguments);
        log_to(&mut command, &folder.join(format!("{name}.log")))?;
        Ok(Self(command.current_dir(folder).env_clear().spawn()?))
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
