//! Clusters that share a store, and backup ids that must not block later ones.

use std::path::Path;
use std::process::{Command as Program, Stdio};

use skep_backup::read_manifest;
use skep_broker_api::{BackupStore, Environment, REQUEST};
use skep_env::OsDisk;

use super::*;
use crate::view::{found, in_folder};

async fn start(data: &Path, backups: &Path) -> RunningNode {
    let config = BrokerConfig { partitions: 2, ..in_folder(data, backups) };
    RunningNode::start(config, Environment::system()).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rehearsal_with_the_same_cluster_id_never_shares_a_backup() {
    let folder = tempfile::tempdir().unwrap();
    let [data, copy, backups] = ["data", "copy", "backups"].map(|name| folder.path().join(name));
    let store = FolderStore::new(Arc::new(OsDisk), &backups);
    let original = start(&data, &backups).await;
    original.backups().unwrap().take(1).await.unwrap();
    completed(&original, 1).await;
    restore(&store, &settings(1, &copy), &Environment::system()).await.unwrap();
    let rehearsal = start(&copy, &backups).await;
    let (first, second) = (original.backups().unwrap(), rehearsal.backups().unwrap());
    for tick in [1_000, 2_000, 3_000] {
        let (a, b) = tokio::join!(first.take_next(tick), second.take_next(tick));
        let (a, b) = (a.unwrap(), b.unwrap());
        assert_eq!((a.min(b), a.max(b)), (tick, tick + 1));
        let (own, foreign) = (completed(&original, a).await, completed(&original, b).await);
        assert_eq!((own.state, own.is_own), (BackupState::Completed, Some(true)));
        assert_eq!((foreign.state, foreign.is_own), (BackupState::Completed, Some(false)));
        assert_eq!(own.cluster_id, foreign.cluster_id);
        assert_eq!(completed(&rehearsal, b).await.is_own, Some(true));
    }
    second.take(9_000).await.unwrap();
    completed(&rehearsal, 9_000).await;
    assert!(first.take(9_000).await.unwrap_err().to_string().contains("already has a backup 9000"));
    first.take(4_000).await.unwrap();
    assert_eq!(completed(&original, 4_000).await.state, BackupState::Completed);
    original.shutdown().await;
    rehearsal.shutdown().await;
}

#[test]
fn only_one_of_many_claims_of_an_id_succeeds() {
    let folder = tempfile::tempdir().unwrap();
    let store = &FolderStore::new(Arc::new(OsDisk), folder.path());
    for id in 1..=20 {
        let won: Vec<bool> = std::thread::scope(|scope| {
            let claim =
                |number: u8| scope.spawn(move || store.put_new(id, REQUEST, &[number]).unwrap());
            [0, 1, 2, 3].map(claim).map(|thread| thread.join().unwrap()).into()
        });
        let winner = store.get(id, REQUEST).unwrap().unwrap()[0];
        assert_eq!(won, [0, 1, 2, 3].map(|number| number == winner));
    }
}

/// A store with the backup of a fixture, which is a packed folder in base64.
fn unpack(fixture: &str, backups: &Path) -> FolderStore {
    let packed = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/node/backup").join(fixture);
    let mut decode =
        Program::new("base64").arg("-d").arg(packed).stdout(Stdio::piped()).spawn().unwrap();
    let unpack =
        Program::new("tar").arg("-xzC").arg(backups).stdin(decode.stdout.take().unwrap()).status();
    assert!(unpack.unwrap().success() && decode.wait().unwrap().success());
    FolderStore::new(Arc::new(OsDisk), backups)
}

/// 7789150c wrote `format4.txt` with the id 4, 0.1.4 `format5.txt` with the id 5, and 41fe95fe `format6.txt` with the id
/// 6: six instances in two partitions.
#[tokio::test]
async fn a_backup_of_format_4_to_6_restores_and_the_next_has_format_7() {
    for format in [4, 5, 6] {
        restore_and_back_up(format).await;
    }
}

async fn restore_and_back_up(format: u32) {
    let folder = tempfile::tempdir().unwrap();
    let (data, backups) = (folder.path().join("data"), folder.path());
    let store = unpack(&format!("format{format}.txt"), backups);
    assert_eq!(read_manifest(&store, format.into()).unwrap().format_version, format);
    restore(&store, &settings(format.into(), &data), &Environment::system()).await.unwrap();

    let broker = start(&data, backups).await;
    assert_eq!(found(&broker, "process-instances").await.len(), 6);
    broker.backups().unwrap().take(7).await.unwrap();
    assert_eq!(completed(&broker, 7).await.state, BackupState::Completed);
    assert_eq!(read_manifest(&store, 7).unwrap().format_version, 7);
    assert_eq!(broker.backups().unwrap().list().await.unwrap().len(), 2);
    broker.backups().unwrap().delete(format.into()).await.unwrap();
    broker.shutdown().await;
    assert_eq!(store.list().unwrap(), [7]);
    let again = restore(&store, &settings(7, backups.join("again")), &Environment::system()).await;
    assert_eq!(again.unwrap().histories.values().map(|it| it.instances).sum::<u64>(), 6);
}

/// `format3.txt` is a backup that 393a4a5c wrote with the id `u64::MAX`: six instances in two partitions,
/// one of them completed.
#[tokio::test]
async fn a_backup_of_format_3_restores_and_its_id_blocks_no_later_one() {
    let folder = tempfile::tempdir().unwrap();
    let (data, backups) = (folder.path().join("data"), folder.path());
    let store = unpack("format3.txt", backups);
    assert_eq!(read_manifest(&store, u64::MAX).unwrap().format_version, 3);
    restore(&store, &settings(u64::MAX, &data), &Environment::system()).await.unwrap();

    let broker = start(&data, backups).await;
    assert_eq!(found(&broker, "process-instances").await.len(), 6);
    let mut last = 0;
    for wanted in [0, u64::MAX - 1, 0] {
        last = broker.backups().unwrap().take_next(wanted).await.unwrap();
        assert_eq!(completed(&broker, last).await.state, BackupState::Completed, "{wanted}");
    }
    assert!(last < 1 << 53);
    broker.shutdown().await;
    let again =
        restore(&store, &settings(last, backups.join("again")), &Environment::system()).await;
    assert_eq!(again.unwrap().histories.values().map(|it| it.instances).sum::<u64>(), 6);
}
