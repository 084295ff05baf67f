//! The reader's terminals: a temporary directory and a clean environment.

use std::ffi::OsString;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use tokio::process::Command;

use crate::manual::facts;
use crate::manual::server::Server;

/// Turns a hanging command into a failure.
const TIMEOUT: Duration = Duration::from_secs(180);

/// The variables by which clients find the server's gRPC, REST and management ports.
const ADDRESS_VARIABLES: [&str; 3] = ["SKEP_ADDRESS", "SKEP_REST_ADDRESS", "SKEP_MANAGEMENT"];

/// Without a server of the test, clients must not reach a developer's server on the default ports.
const NO_ADDRESS: &str = "127.0.0.1:0";

/// Subcommands that exist only on Linux.
const LINUX_ONLY: &str = "skep cluster ";

pub(crate) struct Terminal {
    directory: PathBuf,
    path: OsString,
    server: Option<Server>,
}

impl Terminal {
    /// Links each of `files` into an empty directory. `skep` is not on the `PATH` until the page puts it there.
    pub(crate) fn new(name: &str, files: &[(PathBuf, &str)]) -> Self {
        let directory =
            std::env::temp_dir().join(format!("skep-manual-{name}-{}", std::process::id()));
        for (original, link) in files {
            let link = directory.join(link);
            let parent = link.parent().expect("the link is in the directory");
            std::fs::create_dir_all(parent).expect("a temporary directory");
            let original = original.canonicalize().expect("the binary and the models exist");
            symlink(original, link).expect("the directory is writable");
        }
        Self { directory, path: "/usr/bin:/bin:/usr/sbin:/sbin".into(), server: None }
    }

    /// Runs a command of an `sh` block and returns its standard output.
    pub(crate) async fn run(&mut self, line: &str) -> String {
        println!("$ {line}");
        if line.starts_with("export PATH=") {
            self.path = self.execute(line, &format!("{line}; printf %s \"$PATH\"")).await.into();
            String::new()
        } else if line.starts_with("cat > ") {
            self.execute(line, line).await
        } else if line.starts_with("skep serve") {
            self.serve(line).await;
            String::new()
        } else if line.starts_with(LINUX_ONLY) && !cfg!(target_os = "linux") {
            println!("SKIPPED: `{line}` needs Linux");
            String::new()
        } else {
            assert_known(line);
            let output = self.execute(line, &format!("exec {line}")).await;
            assert_eq!(facts::warning(&output), None, "`{line}` printed a warning:\n{output}");
            print!("{output}");
            output
        }
    }

    /// Checks that the subcommand and the flags of a command exist, without running it.
    pub(crate) async fn check_usage(&self, line: &str) {
        assert_known(line);
        let is_help = line.starts_with("skep help");
        self.execute(line, &format!("exec {line}{}", if is_help { "" } else { " --help" })).await;
    }

    pub(crate) async fn close(mut self) {
        assert!(!self.has_cluster(), "the page leaves its cluster behind");
        let server = self.server.take().expect("the page starts a server");
        within_timeout("Ctrl-C", server.stop()).await;
    }

    async fn serve(&mut self, line: &str) {
        assert!(self.server.is_none(), "`{line}` would find its ports in use");
        let start = Server::start(self.shell(&format!("exec {line}")), &self.directory);
        let server = within_timeout(line, start).await;
        if std::env::var_os("SKEP_MANUAL_CONSOLE").is_some() {
            within_timeout("GET /console", server.assert_serves_console()).await;
        }
        self.server = Some(server);
    }

    async fn execute(&self, line: &str, script: &str) -> String {
        let mut command = self.shell(&self.with_actual_ports(script));
        for (index, variable) in ADDRESS_VARIABLES.into_iter().enumerate() {
            let address = self.server.as_ref().map(|server| server.addresses[index].as_str());
            command.env(variable, address.unwrap_or(NO_ADDRESS));
        }
        let output = within_timeout(line, command.output()).await.expect("sh starts");
        let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "`{line}` failed ({}):\n{stdout}{stderr}", output.status);
        assert_eq!(facts::warning(&stderr), None, "`{line}` printed a warning:\n{stderr}");
        stdout
    }

    /// Replaces the default REST and management ports, also in the files that a page writes.
    fn with_actual_ports(&self, script: &str) -> String {
        let actual = |index: usize| {
            let address = self.server.as_ref().map(|server| server.addresses[index].as_str());
            address.unwrap_or(NO_ADDRESS).replace("127.0.0.1", "localhost")
        };
        script.replace("localhost:8080", &actual(1)).replace("localhost:9600", &actual(2))
    }

    fn shell(&self, script: &str) -> Command {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]).current_dir(&self.directory);
        command.env_clear().env("PATH", &self.path).stdin(Stdio::null()).kill_on_drop(true);
        command
    }

    fn has_cluster(&self) -> bool {
        self.directory.join("skep-cluster/cluster.json").exists()
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        self.server = None;
        // The nodes of a local cluster outlive the command that started them.
        if self.has_cluster() {
            let _ = self.shell("skep cluster stop --wipe").as_std_mut().status();
        }
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

fn assert_known(line: &str) {
    assert!(
        ["skep ", "curl ", "sh "].into_iter().any(|program| line.starts_with(program)),
        "`{line}` is not tested: teach this test to run it, or add it to RUN_ELSEWHERE"
    );
}

async fn within_timeout<T>(line: &str, work: impl Future<Output = T>) -> T {
    let result = tokio::time::timeout(TIMEOUT, work).await;
    result.unwrap_or_else(|_| panic!("`{line}` did not finish within {TIMEOUT:?}"))
}
