//! Data that has run protected is not served openly because a flag is missing.

use std::process::{Command, Output};

use crate::server::Server;

const PASSWORD: (&str, &str) = ("SKEP_ADMIN_PASSWORD", "a long password");

fn skep(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_skep")).args(arguments).output().unwrap()
}

/// Starts a server that has to refuse, and to name this remedy.
fn assert_refused(options: &[&str], remedy: &str) {
    let serve = ["serve", "--grpc-port", "0", "--rest-port", "0", "--management-port", "0"];
    let output = skep(&[&serve, options].concat());
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(2) && errors.contains(remedy), "{output:?}");
}

/// How often a command is run before a state counts as not reached. Other processes do not signal it.
const ATTEMPTS_MAX: usize = 5_000;

fn until(what: &str, is_reached: impl Fn() -> bool) {
    assert!((0..ATTEMPTS_MAX).any(|_| is_reached()), "{what}");
}

#[test]
fn a_folder_and_its_backups_need_an_explicit_setting() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let (data, backups) = (path("data"), path("backups"));
    let places = ["--data-dir", &data, "--backup-dir", &backups];
    let options = [&places[..], &["--auth", "basic", "--multi-tenancy"]].concat();
    let server = Server::start_as("serve", &options, &[PASSWORD]);
    let mut create = server.command(&["backup", "create", "1", "--username", "admin"]);
    assert!(create.env("SKEP_PASSWORD", PASSWORD.1).status().unwrap().success());
    server.stop();
    let offline = skep(&[&["backup", "create", "2"], &places[..]].concat());
    assert!(offline.status.success(), "{offline:?}");

    for id in ["1", "2"] {
        let output = skep(&[
            "restore",
            "--backup-dir",
            &backups,
            "--backup-id",
            id,
            "--data-dir",
            &path(id),
        ]);
        assert!(String::from_utf8_lossy(&output.stdout).contains("--auth"), "{output:?}");
    }
    for name in ["data", "1", "2"] {
        assert_refused(&["--data-dir", &path(name)], "--auth none");
        assert_refused(&["--data-dir", &path(name), "--auth", "basic"], "--multi-tenancy false");
    }
    let open = Server::start(&["--data-dir", &data, "--auth", "none"]);
    open.deploy("served", "");
    open.stop();
    assert_refused(&["--data-dir", &data], "--auth none");

    // As release 393a4a5c left it.
    std::fs::remove_file(folder.path().join("data/protection")).unwrap();
    assert_refused(&["--data-dir", &data], "--auth none");
}

#[test]
fn running_nodes_refuse_requests_once_another_is_protected() {
    let address = skep_ports::address().unwrap().to_string();
    let broker = Server::start(&["--data-dir", "data", "--peers", &format!("0={address}")]);
    let gateway = |options: &[&str]| {
        Server::start_as("gateway", &[&["--brokers", &address], options].concat(), &[])
    };
    let (early, explicit) = (gateway(&[]), gateway(&["--auth", "none"]));
    until("the cluster serves", || early.exit_code(&["status"]) == 0);

    let _protected = gateway(&["--auth", "basic"]);
    for node in [&broker, &early] {
        until("the node refuses", || {
            let output = node.command(&["status"]).output().unwrap();
            String::from_utf8_lossy(&output.stderr).contains("--auth none")
        });
        let port = node.management.port().to_string();
        let health = |probe| {
            let mut command = node.command(&["health", "--probe", probe]);
            command.env("SKEP_MANAGEMENT_PORT", &port).status().unwrap().success()
        };
        assert_eq!(["liveness", "readiness", "health"].map(health), [true, false, false]);
    }
    until("the explicit one serves", || explicit.exit_code(&["status"]) == 0);
    assert!(broker.folder().join("data/protection").exists());
}
