//! A server as a container runtime runs it: probed and stopped during its start, and on a read-only root.

use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::process::{Command, Stdio};
use std::time::Duration;

use skep_terminal::http;

use crate::server::{Server, task};

const SKEP: &str = env!("CARGO_BIN_EXE_skep");

/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(60);

#[test]
fn a_long_recovery_is_live_but_not_ready_and_ends_on_sigterm() {
    let folder = tempfile::tempdir().unwrap();
    // Opening a FIFO blocks the recovery for good.
    let version = folder.path().join("skep.version");
    assert!(Command::new("mkfifo").arg(version).status().unwrap().success());
    let management = SocketAddr::from(skep_ports::address().unwrap());
    let mut process = Command::new(SKEP)
        .args(["serve", "--grpc-port", "0", "--rest-port", "0", "--data-dir"])
        .arg(folder.path())
        .args(["--management-port", &management.port().to_string()])
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut log = BufReader::new(process.stderr.take().unwrap()).lines().map_while(Result::ok);
    let is_bound = log.any(|line| line.contains("resource limits"));
    let probe = |path| http::request(management, "GET", path, None, TIMEOUT).map(|it| it.0);
    let statuses = ["/actuator/health/liveness", "/startup", "/ready"].map(probe);
    Command::new("kill").args(["-TERM", &process.id().to_string()]).status().unwrap();
    assert!(process.wait().unwrap().success() && is_bound);
    assert_eq!(statuses, [Some(200), Some(503), Some(503)]);
    assert!(log.any(|line| line.contains("stopped during startup")));
}

/// Runs a program in a mount namespace where `data` is writable, but no temporary folder and not the working one.
fn on_read_only_root(data: &std::path::Path, program: &str) -> Command {
    let script = r#"set -e; mount --bind "$0" "$0"
        for it in /tmp /var/tmp /usr/tmp; do
            if [ -d $it ]; then mount --rbind $it $it; mount -o remount,bind,ro $it; fi
        done
        cd /tmp; exec "$@""#;
    let mut command = Command::new("unshare");
    command.args(["--map-root-user", "--mount", "sh", "-c", script]).arg(data).arg(program);
    command
        .env("SKEP_DATA_DIR", data.join("data"))
        .env_remove("TMPDIR")
        .env_remove("SQLITE_TMPDIR");
    command
}

#[test]
fn a_large_sort_and_a_trial_restore_need_only_the_data_volume() {
    let folder = tempfile::tempdir().unwrap();
    let volume = folder.path().to_owned();
    if !on_read_only_root(&volume, "true").status().is_ok_and(|status| status.success()) {
        return skep_testing::skip("needs mount namespaces");
    }
    let backups = volume.join("backups");
    let backups = ["--backup-dir", backups.to_str().unwrap()];
    let server = Server::start_by(on_read_only_root(&volume, SKEP), folder, &backups);
    server.deploy("order", &task("start", "pay"));
    let post =
        |path, body: &str| http::request(server.rest, "POST", path, Some(body), TIMEOUT).unwrap();
    // Together they exceed SQLite's sort buffer of 2 MB.
    let text = "x".repeat(100_000);
    let instance =
        format!(r#"{{"processDefinitionId": "order", "variables": {{"text": "{text}"}}}}"#);
    for _ in 0..60 {
        assert_eq!(post("/v2/process-instances", &instance).0, 200);
    }
    let (status, body) = post("/v2/variables/search", r#"{"sort": [{"field": "value"}]}"#);
    assert_eq!(status, 200, "{body}");

    server.json(&["backup", "create", "1"]);
    let verified = on_read_only_root(&volume, SKEP)
        .args(["backup", "verify", "1"])
        .args(backups)
        .output()
        .unwrap();
    assert!(verified.status.success(), "{verified:?}");
}

#[test]
fn a_read_only_backup_folder_is_reported_with_its_remedy() {
    let (folder, backups) = (tempfile::tempdir().unwrap(), tempfile::tempdir_in("/tmp").unwrap());
    let volume = folder.path().to_owned();
    if !on_read_only_root(&volume, "true").status().is_ok_and(|status| status.success()) {
        return skep_testing::skip("needs mount namespaces");
    }
    let flags = ["--backup-dir", backups.path().to_str().unwrap()];
    let checked =
        on_read_only_root(&volume, SKEP).args(["config", "check"]).args(flags).output().unwrap();
    assert_eq!(checked.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&checked.stdout).contains("ReadWritePaths"), "{checked:?}");

    let server = Server::start_by(on_read_only_root(&volume, SKEP), folder, &flags);
    let error = String::from_utf8(server.skep(&["backup", "create", "1"]).stderr).unwrap();
    assert!(error.contains("ReadWritePaths") && !error.contains("Retry"), "{error}");
}

#[test]
fn the_demo_needs_only_the_data_volume_and_leaves_it_empty() {
    let volume = tempfile::tempdir().unwrap();
    if !on_read_only_root(volume.path(), "true").status().is_ok_and(|status| status.success()) {
        return skep_testing::skip("needs mount namespaces");
    }
    let data = volume.path().join("data");
    std::fs::create_dir(&data).unwrap();
    let demo = ["demo", "--seconds", "1", "--orders", "1"];
    let output = on_read_only_root(volume.path(), SKEP).args(demo).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(std::fs::read_dir(data).unwrap().count(), 0);
}
