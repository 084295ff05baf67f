//! Commands, background processes and temporary folders of the package tests.

use std::cell::RefCell;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use serde_json::Value;

use crate::manual::facts::Facts;
use crate::manual::page::Page;
use skep_system_tests::poll;

/// Turns a server that never becomes ready, or never stops, into a failure.
const TIMEOUT: Duration = Duration::from_secs(120);

pub(crate) fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").canonicalize().unwrap()
}

pub(crate) fn packages() -> PathBuf {
    std::env::var_os("SKEP_PACKAGES").expect("run this with `cargo xtask package-test`").into()
}

pub(crate) fn package(ending: &str) -> PathBuf {
    let mut paths = std::fs::read_dir(packages()).unwrap().map(|it| it.unwrap().path());
    let found = paths.find(|path| path.to_string_lossy().ends_with(ending));
    found.unwrap_or_else(|| panic!("no package ends with {ending}; run `cargo xtask dist`"))
}

/// Reports a skip if one of the programs is missing.
pub(crate) fn has_tools(programs: &[&str]) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_missing = |name: &&&str| !std::env::split_paths(&path).any(|it| it.join(name).is_file());
    let Some(missing) = programs.iter().find(is_missing) else { return true };
    skep_testing::skip_missing(missing);
    false
}

/// The stdout of a command that must succeed.
pub(crate) fn run(command: &mut Command) -> String {
    let output = command.stdin(Stdio::null()).output();
    let output = output.unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let [stdout, stderr] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    assert!(output.status.success(), "{command:?}: {}\n{stdout}{stderr}", output.status);
    stdout.into_owned()
}

pub(crate) fn json(command: &mut Command) -> Value {
    serde_json::from_str(&run(command)).unwrap()
}

/// The items of a JSON array of strings; none for null.
pub(crate) fn strings(array: &Value) -> Vec<String> {
    array.as_array().into_iter().flatten().map(|it| it.as_str().unwrap().to_owned()).collect()
}

/// Runs the client commands of the README's "Run a process" through `shell`, and compares their output with the page.
pub(crate) fn follow_readme(shell: impl Fn(&str) -> Command) {
    let readme = std::fs::read_to_string(repository().join("README.md")).unwrap();
    let section = readme.split("\n## ").find(|it| it.starts_with("Run a process")).unwrap();
    let page = Page::parse(section).unwrap();
    let mut facts = Facts::new(&page, &repository().join("models"));
    let blocks = Vec::from_iter(page.blocks.iter().filter(|block| !block.output.is_empty()));
    assert!(!blocks.is_empty(), "the README's example shows no output");
    for block in blocks {
        let commands = block.commands.iter().map(|line| facts.with_actual_keys(line));
        let output: String = commands.map(|line| run(&mut shell(&line))).collect();
        assert_eq!(facts.compare(&block.output, &output), Ok(()), "line {}: {output}", block.line);
    }
}

/// A temporary folder on a tmpfs of this mount namespace. Creating one also brings up the namespace's loopback.
pub(crate) struct Scratch(pub(crate) PathBuf);

impl Scratch {
    pub(crate) fn new(name: &str) -> Self {
        assert_eq!(std::process::id(), 1, "run this with `cargo xtask package-test`");
        run(Command::new("ip").args(["link", "set", "lo", "up"]));
        let path = tempfile::TempDir::with_prefix(format!("skep-{name}-")).unwrap().keep();
        run(Command::new("mount").args(["-t", "tmpfs", "-o", "mode=755", "tmpfs"]).arg(&path));
        Self(path)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("--lazy").arg(&self.0).status();
        let _ = std::fs::remove_dir(&self.0);
    }
}

/// A background process with a log file. It is killed when dropped.
pub(crate) struct Process {
    child: RefCell<Child>,
    log: PathBuf,
}

impl Process {
    pub(crate) fn start(mut command: Command, log: &Path) -> Self {
        let file = File::create(log).unwrap();
        command.stdin(Stdio::null()).stdout(file.try_clone().unwrap()).stderr(file);
        Self { child: command.spawn().unwrap().into(), log: log.to_owned() }
    }

    pub(crate) fn id(&self) -> u32 {
        self.child.borrow().id()
    }

    /// The ID of the program that a wrapper such as `unshare --fork` has started, once it is named `skep`.
    pub(crate) fn skep_id(&self) -> u32 {
        self.wait_for("skep did not start", || {
            let id = self.id();
            let children =
                std::fs::read_to_string(format!("/proc/{id}/task/{id}/children")).ok()?;
            let child: u32 = children.split_whitespace().next()?.parse().ok()?;
            let name = std::fs::read_to_string(format!("/proc/{child}/comm")).ok()?;
            (name.trim() == "skep").then_some(child)
        })
    }

    pub(crate) fn log(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap()
    }

    /// Waits until a command succeeds.
    pub(crate) fn wait_until(&self, check: impl Fn() -> Command) {
        let passes = || check().output().unwrap().status.success().then_some(());
        self.wait_for(&format!("{:?} keeps failing", check()), passes);
    }

    fn wait_for<T>(&self, failure: &str, condition: impl Fn() -> Option<T>) -> T {
        let result = poll::until(TIMEOUT, poll::PAUSE, || {
            match self.child.borrow_mut().try_wait().unwrap() {
                Some(status) => Err(format!("{failure}, and the process ended with {status}")),
                None => Ok(()),
            }?;
            Ok(condition())
        });
        let result = result.and_then(|it| it.ok_or_else(|| failure.to_owned()));
        result.unwrap_or_else(|error| panic!("{error}:\n{}", self.log()))
    }

    /// Sends a signal to this process or its child, and expects a graceful shutdown.
    pub(crate) fn stop(&self, id: u32, signal: &str) {
        signal_process(id, signal);
        self.wait_for_success();
        assert!(self.log().contains("graceful shutdown"), "{}", self.log());
    }

    pub(crate) fn wait_for_success(&self) {
        let status =
            poll::until(TIMEOUT, poll::PAUSE, || Ok(self.child.borrow_mut().try_wait().unwrap()));
        let (status, log) = (status.unwrap(), self.log());
        assert!(status.is_some_and(|it| it.success()), "{status:?}:\n{log}");
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.get_mut().kill();
        let _ = self.child.get_mut().wait();
    }
}

/// The shell's `kill`, because a minimal system lacks the program.
fn signal_process(id: u32, signal: &str) {
    run(Command::new("sh").args(["-c", "kill -s \"$0\" \"$1\"", signal, &id.to_string()]));
}
