//! A database stays usable by the earlier releases that support the feature level.

use std::sync::atomic::AtomicU8;

use super::schema::{has_checksums, unpack};
use super::*;

/// A view in a cluster whose level the test changes.
fn at_level(folder: &Path, level: &Arc<AtomicU8>) -> View {
    let ((view, _), level) = (on_disk_with(folder, false, 1_000 * MB), level.clone());
    view.follow_feature_level(move || {
        FeatureLevel::from_number(level.load(Ordering::Relaxed)).unwrap()
    });
    view
}

/// What such a release checks, and what it would break.
fn is_usable_at_level_1(folder: &Path) -> bool {
    let path = folder.join(skep_view::database_name(1));
    let database = rusqlite::Connection::open(&path).unwrap();
    let version: u32 = database.pragma_query_value(None, "user_version", |it| it.get(0)).unwrap();
    assert_eq!(version == 2, !has_checksums(&path), "version {version}");
    version == 2
}

#[tokio::test(start_paused = true)]
async fn what_an_earlier_release_wrote_after_a_rollback_is_counted() {
    let (log, folder, level) = (Log::new(), tempfile::tempdir().unwrap(), Arc::new(1.into()));
    log.commit(1, [begun(100, 0), begun(200, 0)].concat());
    log.commit(2, completed(100));
    let path = unpack(2, folder.path());
    let work = Work::begin(at_level(folder.path(), &level), &log).await;
    let position = log.commit(3, analytics::deployed());
    assert_eq!(analytics::totals(&work, position).await[..2], [2, 1]);
    work.end().await;
    assert!(is_usable_at_level_1(folder.path()));

    let position = log.commit(4, begun(300, 0));
    let earlier = rusqlite::Connection::open(path).unwrap();
    let written = format!(
        "INSERT INTO process_instance (key, definition, state, started) VALUES (300, 0, 0, 4);
         UPDATE place SET next_entry = next_entry + 1, position = {position};
         DELETE FROM incident;"
    );
    earlier.execute_batch(&written).unwrap();
    let queued = earlier.query_row("SELECT count(*) FROM rollup_deleted", [], |it| it.get(0));
    assert_eq!(queued, Ok(0), "that release would never empty the table");
    drop(earlier);

    let work = Work::begin(at_level(folder.path(), &level), &log).await;
    assert_eq!(analytics::totals(&work, position).await[..3], [3, 1, 0]);
    level.store(2, Ordering::Relaxed);
    tokio::time::sleep(Duration::from_secs(10)).await;
    let position = log.commit(5, completed(200));
    assert_eq!(analytics::totals(&work, position).await[..2], [3, 2]);
    work.end().await;
    assert!(!is_usable_at_level_1(folder.path()));
}

#[tokio::test(start_paused = true)]
async fn a_new_database_follows_a_level_that_is_learned_after_its_creation() {
    let (log, folder, level) = (Log::new(), tempfile::tempdir().unwrap(), Arc::new(2.into()));
    let work = Work::begin(at_level(folder.path(), &level), &log).await;
    level.store(1, Ordering::Relaxed);
    let position = log.commit(1, begun(100, 0));
    assert_eq!(work.keys("process-instances", position).await, [100]);
    work.end().await;
    assert!(is_usable_at_level_1(folder.path()));
}

#[tokio::test(start_paused = true)]
async fn rows_are_packed_only_from_level_4_and_have_zones_from_level_5() {
    // A broker with a new disk acts at the latest level until it learns the cluster's.
    let (log, folder, level) = (Log::new(), tempfile::tempdir().unwrap(), Arc::new(4.into()));
    let mut instances = Vec::new();
    for (cluster_level, expected) in [(3, (5, 0)), (4, (6, 3)), (5, (7, 6))] {
        let work = Work::begin(at_level(folder.path(), &level), &log).await;
        level.store(cluster_level, Ordering::Relaxed);
        let key = 100 * u64::from(cluster_level);
        instances.push(key);
        let position = log.commit(1, [begun(key, 0), task_completed(key)].concat());
        assert_eq!(work.keys("process-instances", position).await, instances);
        assert_only(&work, &instances).await;
        work.end().await;
        let database =
            rusqlite::Connection::open(folder.path().join("partition-1.sqlite")).unwrap();
        let sql = "SELECT user_version, (SELECT count(*) FROM (SELECT 1 FROM variable_block
            UNION ALL SELECT 1 FROM element_block UNION ALL SELECT 1 FROM job_block)) FROM pragma_user_version";
        assert_eq!(database.query_row(sql, [], |row| row.try_into()), Ok(expected));
    }
}
