//! The only copy of the history is damaged, or only seems to be.

use super::*;

const DATABASE: &str = "partition-1.sqlite";

/// Ended instances: enough for many pages.
const ENDED: u64 = 900;

fn keys() -> Vec<u64> {
    (1..=ENDED).map(|it| it * 10).collect()
}

/// A view that has only ended instances, and its log, which has them no more.
async fn only_copy(folder: &Path) -> (Work, u64) {
    let log = Log::new();
    let work = Work::on(DatabaseLocation::Folder(folder.to_owned()), &log).await;
    let started = keys().into_iter().flat_map(|key| [begun(key, 0), task_completed(key)].concat());
    log.commit(0, started.collect());
    let position = log.commit(1, keys().into_iter().flat_map(completed).collect());
    assert_eq!(work.keys("process-instances", position).await, keys());
    log.purge(1, Vec::new());
    (work, position)
}

/// Stops the view, changes its file, and starts it again.
async fn damaged(
    folder: &Path,
    damage: impl FnOnce(&mut Vec<u8>, &dyn Fn(&str) -> usize),
) -> (Work, u64, Vec<u8>) {
    let (work, position) = only_copy(folder).await;
    let (log, path) = (work.log.clone(), folder.join(DATABASE));
    work.end().await;
    let mut bytes = std::fs::read(&path).unwrap();
    let connection = rusqlite::Connection::open(&path).unwrap();
    let page_bytes: usize =
        connection.pragma_query_value(None, "page_size", |it| it.get(0)).unwrap();
    let original = bytes.clone();
    // The end of the rightmost child of a table's root page.
    let last_leaf = |table: &str| {
        let sql = "SELECT rootpage FROM sqlite_schema WHERE name = ?";
        let root: usize = connection.query_row(sql, [table], |it| it.get(0)).unwrap();
        let header = &original[(root - 1) * page_bytes..];
        assert!(matches!(header[0], 2 | 5), "an interior page");
        u32::from_be_bytes(header[8..12].try_into().unwrap()) as usize * page_bytes - 100
    };
    damage(&mut bytes, &last_leaf);
    drop(connection);
    std::fs::write(&path, &bytes).unwrap();
    (Work::on(DatabaseLocation::Folder(folder.to_owned()), &log).await, position, bytes)
}

#[tokio::test(start_paused = true)]
async fn an_unreadable_database_stays_until_an_operator_moves_it() {
    let folder = tempfile::tempdir().unwrap();
    let (work, position, bytes) =
        damaged(folder.path(), |bytes, _| bytes[..8_000].fill(0xa5)).await;
    while !work
        .ask("process-instances", position)
        .await
        .problem
        .unwrap()
        .reason
        .contains("only copy")
    {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let path = folder.path().join(DATABASE);
    assert!(std::fs::read(&path).unwrap() == bytes, "it is kept as it was");

    std::fs::rename(&path, folder.path().join("kept")).unwrap();
    let position = work.log.commit(2, begun(50_000, 0));
    assert_eq!(work.keys("process-instances", position).await, [50_000]);
    assert!(work.ask("process-instances", position).await.is_incomplete);
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn a_damaged_page_costs_only_its_rows_and_searches_say_so() {
    let folder = tempfile::tempdir().unwrap();
    let (work, position, _) =
        damaged(folder.path(), |bytes, last_leaf| bytes[last_leaf("process_instance")] ^= 1).await;
    let found = work.keys("process-instances", position).await;
    assert!(found.len() > keys().len() / 2 && found.len() < keys().len(), "{}", found.len());
    assert_eq!(found, keys()[..found.len()]);
    assert!(work.ask("process-instances", position).await.is_incomplete);
    assert!(folder.path().join("damaged-1-partition-1.sqlite").exists());
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn a_salvage_applies_the_deletions_before_its_checkpoint_and_blocks_no_erasure() {
    let folder = tempfile::tempdir().unwrap();
    let (work, ..) =
        damaged(folder.path(), |bytes, last_leaf| bytes[last_leaf("process_instance")] ^= 1).await;
    let single = HistoryDeletionRecord {
        resource_type: HistoryType::ProcessInstance as i32,
        ..Default::default()
    };
    let batch = BatchOperationRecord {
        batch_operation_type: BatchOperationType::DeleteProcessInstance as i32,
        item_keys: vec![20],
        ..BatchOperationRecord::default()
    };
    let deletions = vec![
        (10, Payload::HistoryDeletion(HistoryDeletionIntent::Deleted, single)),
        (9, Payload::BatchOperationExecution(BatchOperationExecutionIntent::Executed, batch)),
    ];
    // The new instance belongs on the damaged page, so this entry cannot be written.
    let position = work.log.commit(2, [begun(50_000, 0), deletions].concat());
    work.log.checkpoint(2, begun(50_000, 0));
    let found = work.keys("process-instances", position).await;
    assert_eq!((found.first(), found.last()), (Some(&30), Some(&50_000)));
    assert_eq!(work.keys("variables", position).await[0], 32);

    work.view.erase(1, position, PATIENCE).await.unwrap();
    let question = Some(ViewQuery::Documents(skep_view::DocumentQuery::default()));
    let references = work.view.ask(1, ViewRequest { position, question }, position, PATIENCE).await;
    assert_eq!(references.problem, None);
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn the_index_of_packed_rows_is_rebuilt_without_a_loss() {
    let folder = tempfile::tempdir().unwrap();
    let (work, ..) =
        damaged(folder.path(), |bytes, last_leaf| bytes[last_leaf("packed_by_instance")] ^= 1)
            .await;
    // The next write reads that page.
    let position = work.log.commit(2, [begun(50_000, 0), task_completed(50_000)].concat());
    let all = [keys(), vec![50_000]].concat();
    assert_eq!(work.keys("process-instances", position).await, all);
    assert!(folder.path().join("partition-1.sqlite.damaged").exists());
    assert_only(&work, &all).await;
    assert!(!work.ask("jobs", position).await.is_incomplete);
    work.log.commit(31 * DAY_MS, begun(60_000, 0));
    work.expire(31 * DAY_MS);
    assert_only(&work, &[50_000, 60_000]).await;
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn another_sqlite_may_checkpoint_the_log_that_a_crash_has_left() {
    let (folder, crashed) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (work, position) = only_copy(folder.path()).await;
    for name in [DATABASE, "partition-1.sqlite-wal"] {
        assert!(std::fs::copy(folder.path().join(name), crashed.path().join(name)).unwrap() > 0);
    }
    let log = work.log.clone();
    work.end().await;

    let shell = rusqlite::Connection::open(crashed.path().join(DATABASE)).unwrap();
    let count: u64 =
        shell.query_row("SELECT count(*) FROM process_instance", [], |it| it.get(0)).unwrap();
    assert_eq!(count, ENDED);
    drop(shell);
    let work = Work::on(DatabaseLocation::Folder(crashed.path().to_owned()), &log).await;
    assert_eq!(work.keys("process-instances", position).await, keys());
    assert!(!work.ask("process-instances", position).await.is_incomplete);
    work.end().await;
}
