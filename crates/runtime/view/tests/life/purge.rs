//! A purge of the cluster empties the view, whether the view reads its event or misses it.

use skep_protocol::{Key, Payload, PurgeIntent, PurgeRecord};
use skep_view::{
    DatabaseLocation, History, HistoryReplay, VariableHistory, View, ViewConfig, adopt_restored,
    database_name,
};

use super::{Log, Work, assert_only, begun, completed};

fn purged() -> Vec<(Key, Payload)> {
    vec![(0, Payload::Purge(PurgeIntent::Purged, PurgeRecord::default()))]
}

fn erasing_documents(location: DatabaseLocation) -> View {
    let config =
        ViewConfig { erases_documents: true, ..ViewConfig::new(History::default(), &location) };
    View::keeping(location, config)
}

#[tokio::test(start_paused = true)]
async fn a_purge_deletes_what_is_written_and_what_is_about_to_be() {
    let log = Log::new();
    let work = Work::on(DatabaseLocation::Memory, &log).await;
    let position = log.commit(0, [begun(100, 0), begun(200, 0), completed(100)].concat());
    assert_eq!(work.keys("process-instances", position).await, [100, 200]);
    let position = log.commit(1, [begun(300, 0), purged(), begun(400, 0)].concat());
    assert_eq!(work.keys("process-instances", position).await, [400]);
    assert_only(&work, &[400]).await;
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn a_purge_queues_the_documents_of_unwritten_instances_for_erasure() {
    let log = Log::new();
    let work = Work::begin(erasing_documents(DatabaseLocation::Memory), &log).await;
    let position = log.commit(0, [begun(100, 0), purged(), begun(200, 0)].concat());
    assert_eq!(work.keys("process-instances", position).await, [200]);
    let position = log.commit(1, [begun(300, 0), purged(), begun(400, 0)].concat());
    assert_eq!(work.keys("process-instances", position).await, [400]);
    let deleted = work.view.deleted_instances(1).await.unwrap().unwrap();
    assert_eq!(deleted.page(0).await.unwrap().0, [100, 200, 300]);
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn a_purge_that_a_restore_replays_queues_the_documents_for_erasure() {
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    let view = || erasing_documents(DatabaseLocation::Folder(folder.path().to_owned()));
    let work = Work::begin(view(), &log).await;
    let position = log.commit(0, begun(100, 0));
    assert_eq!(work.keys("process-instances", position).await, [100]);
    work.end().await;

    log.commit(1, begun(200, 0));
    let cut = log.commit(2, [begun(300, 0), purged(), begun(400, 0)].concat());
    let (path, entries) = (folder.path().join(database_name(1)), log.entries());
    let mut replay = HistoryReplay::open(&path, cut, VariableHistory::default()).unwrap();
    entries.iter().for_each(|entry| replay.apply(entry.batch.clone()).unwrap());
    replay.flush().unwrap();
    drop(replay);
    adopt_restored(&path, entries.last().unwrap().end()).unwrap();

    let work = Work::begin(view(), &log).await;
    assert_eq!(work.keys("process-instances", cut).await, [400]);
    let deleted = work.view.deleted_instances(1).await.unwrap().unwrap();
    assert_eq!(deleted.page(0).await.unwrap().0, [100, 200, 300]);
    work.end().await;
}

#[tokio::test(start_paused = true)]
async fn a_purge_in_a_gap_deletes_ended_instances_and_a_later_gap_does_not() {
    let (log, folder) = (Log::new(), tempfile::tempdir().unwrap());
    let start = || Work::on(DatabaseLocation::Folder(folder.path().to_owned()), &log);
    let work = start().await;
    let position = log.commit(0, [begun(100, 0), completed(100)].concat());
    assert_eq!(work.keys("process-instances", position).await, [100]);
    work.end().await;

    log.commit(1, [purged(), begun(200, 0)].concat());
    log.purge(1, begun(200, 0));
    let position = log.commit(2, completed(200));
    let work = start().await;
    assert_eq!(work.keys("process-instances", position).await, [200]);
    assert_only(&work, &[200]).await;
    work.end().await;

    let position = log.commit(3, begun(300, 0));
    log.purge(3, begun(300, 0));
    let work = start().await;
    assert_eq!(work.keys("process-instances", position).await, [200, 300]);
    work.end().await;
}
