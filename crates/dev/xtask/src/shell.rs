//! Running other programs, with what was run in the message when it fails.

use std::path::Path;
use std::process::{Command, Stdio};

/// What a task answers: nothing, or a message for a person.
pub(crate) type Outcome = Result<(), String>;

/// What `cargo run` tells this task about its own crate, by how the names begin.
const ABOUT_THIS_CRATE: [&str; 2] = ["CARGO_PKG_", "CARGO_MANIFEST_"];

const INCREMENTAL: &str = "CARGO_PROFILE_DEV_INCREMENTAL";

/// Options of rustc's allocator. Transparent huge pages save it about a tenth of its CPU time.
const JEMALLOC: &str = "MALLOC_CONF";

/// The cargo that runs this task, so that a pinned toolchain stays pinned.
pub(crate) fn cargo(directory: &Path) -> Command {
    let program = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = Command::new(program);
    command.current_dir(directory).stdin(Stdio::null());
    set_build_environment(&mut command);
    command
}

/// Gives all builds of all tasks one environment, so that they reuse each other's artifacts.
///
/// They do not see the variables about this crate: `ring` and all that needs it would be built again whenever a build by
/// a task follows one by hand. They are not incremental unless the user asks, because that slows a first build.
pub(crate) fn set_build_environment(command: &mut Command) {
    if std::env::var_os(INCREMENTAL).is_none() {
        command.env(INCREMENTAL, "false");
    }
    if cfg!(target_os = "linux") && std::env::var_os(JEMALLOC).is_none() {
        command.env(JEMALLOC, "thp:always,metadata_thp:always");
    }
    for (name, _) in std::env::vars_os() {
        let name = name.to_string_lossy();
        if ABOUT_THIS_CRATE.iter().any(|beginning| name.starts_with(beginning)) {
            command.env_remove(name.as_ref());
        }
    }
}

/// The same command under `nice`, without input: it gets the CPU time that other processes leave idle.
pub(crate) fn at_low_priority(command: &Command) -> Command {
    let mut nice = Command::new("nice");
    nice.args(["-n", "19"]).arg(command.get_program()).args(command.get_args());
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => nice.env(name, value),
            None => nice.env_remove(name),
        };
    }
    nice.current_dir(command.get_current_dir().unwrap_or(Path::new("."))).stdin(Stdio::null());
    nice
}

/// Runs two functions on two threads, and waits for both.
pub(crate) fn concurrently<A: Send, B>(
    one: impl FnOnce() -> A + Send,
    other: impl FnOnce() -> B,
) -> (A, B) {
    std::thread::scope(|scope| {
        let (one, other) = (scope.spawn(one), other());
        (one.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)), other)
    })
}

/// Runs `work` on one thread per item, and returns the results in order. `name` describes it after a panic.
pub(crate) fn in_parallel<I: Send, T: Send>(
    name: &str,
    items: impl Iterator<Item = I>,
    work: impl Fn(I) -> Result<T, String> + Sync,
) -> Result<Vec<T>, String> {
    let work = &work;
    std::thread::scope(|scope| {
        let threads: Vec<_> = items.map(|item| scope.spawn(move || work(item))).collect();
        let panicked = |_| Err(format!("{name} panicked"));
        threads.into_iter().map(|it| it.join().unwrap_or_else(panicked)).collect()
    })
}

/// The command as a person would type it.
pub(crate) fn shown(command: &Command) -> String {
    let program = Path::new(command.get_program()).file_name().unwrap_or(command.get_program());
    let mut text = program.to_string_lossy().into_owned();
    for argument in command.get_args() {
        text.push(' ');
        text.push_str(&argument.to_string_lossy());
    }
    text
}

/// Runs the command with its output shown, and fails when it does.
pub(crate) fn run(command: &mut Command) -> Outcome {
    let text = shown(command);
    let status = command.status().map_err(|error| format!("cannot start `{text}`: {error}"))?;
    if status.success() { Ok(()) } else { Err(format!("`{text}` failed ({status})")) }
}

/// Runs the command and returns what it wrote to its standard output.
pub(crate) fn output(command: &mut Command) -> Result<String, String> {
    let text = shown(command);
    let output = command
        .stderr(Stdio::inherit())
        .output()
        .map_err(|error| format!("cannot start `{text}`: {error}"))?;
    if !output.status.success() {
        return Err(format!("`{text}` failed ({})", output.status));
    }
    String::from_utf8(output.stdout)
        .map_err(|_| format!("`{text}` printed something that is not text"))
}

/// Whether a program can be found and started.
pub(crate) fn is_installed(program: &str, version_argument: &str) -> bool {
    succeeds(Command::new(program).arg(version_argument))
}

/// Whether the command starts and succeeds. Its output is discarded.
pub(crate) fn succeeds(command: &mut Command) -> bool {
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    command.status().is_ok_and(|status| status.success())
}

/// Whether this is a CI run, in which a missing program is a failure.
pub(crate) fn is_ci() -> bool {
    std::env::var("CI").is_ok_and(|ci| ci == "true")
}

/// Reports a check that cannot run because a program is missing; an error in CI.
pub(crate) fn skip_missing(check: &str, reason: &str) -> Outcome {
    if is_ci() {
        return Err(format!("{check}: {reason}, and CI=true"));
    }
    println!("SKIPPED {check}: {reason}");
    Ok(())
}

/// Runs a command without showing its output, which is in the message when it fails.
pub(crate) fn run_quietly(command: &mut Command) -> Outcome {
    let text = shown(command);
    let output = command
        .stdin(Stdio::null())
        .output()
        .map_err(|error| format!("cannot start `{text}`: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    let (out, err) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    Err(format!("`{text}` failed ({}):\n{out}{err}", output.status))
}

/// The message for a failed file operation, for `map_err`.
pub(crate) fn cannot(verb: &str, path: &Path) -> impl Fn(std::io::Error) -> String {
    move |error| format!("cannot {verb} {}: {error}", path.display())
}
