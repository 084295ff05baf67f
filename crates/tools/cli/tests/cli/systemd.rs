//! A server with the environment that systemd gives it. `tests/runtimes` has the real one.

use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixDatagram;
use std::process::Command;
use std::time::Duration;

use tempfile::NamedTempFile;

const SKEP: &str = env!("CARGO_BIN_EXE_skep");

/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(120);

/// `skep serve`, with a file in the place of the journal.
fn service(arguments: &[&str]) -> (Command, NamedTempFile) {
    let journal = NamedTempFile::new().unwrap();
    let (file, mut command) = (journal.as_file(), Command::new(SKEP));
    let metadata = file.metadata().unwrap();
    command.args(["serve", "--in-memory", "--rest-port", "0", "--management-port", "0"]);
    command.args(arguments).env("JOURNAL_STREAM", format!("{}:{}", metadata.dev(), metadata.ino()));
    command.stdout(file.try_clone().unwrap()).stderr(file.try_clone().unwrap());
    (command, journal)
}

#[test]
fn it_serves_once_it_has_notified_and_survives_sighup() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("notify");
    let socket = UnixDatagram::bind(&path).unwrap();
    socket.set_read_timeout(Some(TIMEOUT)).unwrap();
    let grpc = skep_ports::address().unwrap();
    let (mut command, journal) = service(&["--grpc-port", &grpc.port().to_string()]);
    let mut process = command.env("NOTIFY_SOCKET", path).spawn().unwrap();
    let signal =
        |name: &str| Command::new("kill").args([name, &process.id().to_string()]).status().unwrap();

    let mut message = [0; 64];
    let received = socket.recv(&mut message);
    signal("-HUP");
    let status = Command::new(SKEP).args(["status", "--address", &grpc.to_string()]).output();
    signal("-TERM");
    assert!(process.wait().unwrap().success());
    assert_eq!(&message[..received.unwrap()], b"READY=1\n");
    assert!(status.unwrap().status.success());
    let log = std::fs::read_to_string(journal).unwrap();
    assert!(log.lines().any(|it| it.starts_with("<6>") && it.ends_with("stopped")), "{log}");
    assert!(log.contains("started as a broker") && !log.contains("Ctrl-C"), "{log}");
}

#[test]
fn invalid_settings_exit_with_2_at_priority_err() {
    for arguments in [["--partitions", "many"], ["--partitons", "3"]] {
        let (mut command, journal) = service(&arguments);
        assert_eq!(command.status().unwrap().code(), Some(2));
        let log = std::fs::read_to_string(journal).unwrap();
        assert!(log.contains(arguments[0]) && log.lines().all(|it| it.starts_with("<3>")), "{log}");

        let redirected = command.stderr(std::process::Stdio::piped()).output().unwrap();
        assert!(redirected.stderr.starts_with(b"error: "), "{redirected:?}");
    }
}
