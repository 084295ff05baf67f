//! `skep backup` against a running server.

use crate::server::{Server, task};

#[test]
fn a_good_backup_is_verified_with_and_without_its_server() {
    let store = tempfile::tempdir().unwrap();
    let folder = store.path().to_str().unwrap();
    let server = Server::start(&["--partitions", "2", "--backup-dir", folder]);
    server.deploy("order", &task("start", "pay"));
    let keys = [(); 3].map(|()| server.create(&["order"]));
    server.json(&["cancel", "instance", &keys[0]]);
    assert_eq!(server.json(&["backup", "create", "7"])["state"], "COMPLETED");

    let verified = server.json(&["backup", "verify", "7"]);
    let partitions = verified["partitions"].as_array().unwrap();
    assert_eq!((verified["backupId"].as_u64(), partitions.len()), (Some(7), 2));
    assert!(partitions.iter().all(|partition| partition["historyComplete"] == true), "{verified}");
    let instances = partitions.iter().map(|it| it["processInstances"].as_u64().unwrap());
    assert_eq!(instances.sum::<u64>(), 3);
    assert_eq!(server.exit_code(&["backup", "verify", "8", "--backup-dir", folder]), 4);

    let other = tempfile::tempdir().unwrap();
    let file = other.path().join("other.yaml");
    std::fs::write(&file, format!("backup-dir: {}", other.path().display())).unwrap();
    let delete = ["backup", "delete", "7", "--config", file.to_str().unwrap()];
    assert_eq!(server.exit_code(&delete), 4, "the file names the store, not the server");

    assert_eq!(server.exit_code(&["backup", "list", "--backup-dir", &format!("{folder}/typo")]), 4);
    let both = ["backup", "list", "--backup-dir", folder, "--management", "127.0.0.1:1"];
    assert_eq!(server.exit_code(&both), 2);

    let scratch = tempfile::tempdir().unwrap();
    let mut offline = server.command(&["backup", "verify", "7", "--backup-dir", folder]);
    offline.arg("--scratch-dir").arg(scratch.path()).current_dir(folder);
    server.stop();
    let output = offline.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(std::fs::read_dir(scratch.path()).unwrap().count(), 0, "the trial is removed");
}
