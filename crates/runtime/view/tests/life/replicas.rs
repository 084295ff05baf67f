//! Views that get missing history from each other.

use std::sync::atomic::AtomicBool;

use async_trait::async_trait;
use skep_view::PeerViews;

use super::*;

/// The one other replica.
#[derive(Debug)]
struct Peer {
    view: View,
    is_reachable: AtomicBool,
}

#[async_trait]
impl PeerViews for Peer {
    fn nodes(&self, _: PartitionId) -> Vec<u32> {
        vec![1]
    }

    fn is_leader(&self, _: PartitionId) -> bool {
        false
    }

    async fn ask(
        &self,
        _: u32,
        id: PartitionId,
        asked: ViewRequest,
        timeout: Duration,
    ) -> Option<ViewResponse> {
        if !self.is_reachable.load(Ordering::Relaxed) {
            return None;
        }
        Some(self.view.ask(id, asked, 0, timeout).await)
    }
}

fn link(view: &View, other: &Work, is_reachable: bool) -> Arc<Peer> {
    let peer = Arc::new(Peer { view: other.view.clone(), is_reachable: is_reachable.into() });
    view.know(peer.clone());
    peer
}

/// Instance 100 has ended, 200 runs.
fn log() -> (Log, u64) {
    let log = Log::new();
    log.commit(0, [begun(100, 0), begun(200, 0)].concat());
    (log.clone(), log.commit(1, completed(100)))
}

fn purged_log() -> Log {
    let (log, _) = log();
    log.purge(1, begun(200, 0));
    log
}

fn is_incomplete(work: &Work) -> bool {
    work.view.reports()[0].progress.is_incomplete
}

#[tokio::test(start_paused = true)]
async fn a_gap_is_reported_and_repaired_when_a_replica_is_back() {
    for in_memory in [[false, false], [true, false], [false, true], [true, true]] {
        let folder = tempfile::tempdir().unwrap();
        let place = |at: usize| {
            if in_memory[at] {
                DatabaseLocation::Memory
            } else {
                DatabaseLocation::Folder(folder.path().join(at.to_string()))
            }
        };
        let (whole, position) = log();
        let donor = Work::on(place(0), &whole).await;
        let view = View::new(place(1));
        let peer = link(&view, &donor, false);
        let work = Work::begin(view, &purged_log()).await;
        assert_eq!(work.keys("process-instances", position).await, [200]);
        assert!(is_incomplete(&work));
        let obstacle = work.view.erase(1, position, PATIENCE).await.unwrap_err().to_string();
        assert!(obstacle.contains("does not respond"), "{obstacle}");
        peer.is_reachable.store(true, Ordering::Relaxed);
        assert_only(&work, &[100, 200]).await;
        let position = work.log.commit(2, begun(300, 0));
        assert_eq!(work.keys("process-instances", position).await, [100, 200, 300]);
        assert!(!is_incomplete(&work));
    }
}

#[tokio::test(start_paused = true)]
async fn a_replica_that_fetches_the_history_has_the_same_analytics() {
    let logs = [Log::new(), Log::new()];
    for log in &logs {
        log.commit(10, [analytics::deployed(), begun(100, 0), begun(200, 0)].concat());
        log.commit(13, completed(100));
    }
    logs[1].purge(10, begun(200, 0));
    let donor = Work::on(DatabaseLocation::Memory, &logs[0]).await;
    let view = View::new(DatabaseLocation::Memory);
    link(&view, &donor, true);
    let work = Work::begin(view, &logs[1]).await;
    let [position, _] = logs.map(|log| log.commit(30, completed(200)));
    for replica in [&donor, &work] {
        assert_eq!(analytics::totals(replica, position).await, [2, 2, 2, 3 + 20]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_copy_that_lacks_local_history_is_not_taken() {
    let folder = tempfile::tempdir().unwrap();
    let view = View::new(DatabaseLocation::Folder(folder.path().to_owned()));
    let (log, position) = log();
    let work = Work::begin(view.clone(), &log).await;
    assert_eq!(work.keys("process-instances", position).await, [100, 200]);
    work.end().await;
    let position = log.commit(2, begun(300, 0));
    log.purge(2, [begun(200, 0), begun(300, 0)].concat());
    let newcomer = Work::on(DatabaseLocation::Memory, &log).await;
    assert_eq!(newcomer.keys("process-instances", position).await, [200, 300]);
    link(&view, &newcomer, true);
    let work = Work::begin(view, &log).await;
    assert_eq!(work.keys("process-instances", position).await, [100, 200, 300]);
}

#[tokio::test(start_paused = true)]
async fn evicted_history_is_not_searched_and_comes_back_with_the_space() {
    let (folder, (log, position)) = (tempfile::tempdir().unwrap(), log());
    let donor = Work::on(DatabaseLocation::Memory, &log).await;
    let (view, free) = on_disk_with(folder.path(), true, 50 * MB);
    link(&view, &donor, true);
    let work = Work::begin(view, &log).await;
    tokio::time::sleep(Duration::from_secs(10)).await;
    let problem = work.ask("process-instances", position).await.problem.unwrap();
    assert!(problem.reason.contains("lacks history"), "{problem:?}");
    free.store(1_000 * MB, Ordering::Relaxed);
    assert_eq!(work.keys("process-instances", position).await, [100, 200]);
}

#[tokio::test(start_paused = true)]
async fn a_database_is_set_aside_and_fetched_or_removed_with_all_its_files() {
    let (folder, (log, position)) = (tempfile::tempdir().unwrap(), log());
    let donor = Work::on(DatabaseLocation::Memory, &log).await;
    let view = View::new(DatabaseLocation::Folder(folder.path().to_owned()));
    link(&view, &donor, true);
    let diverged = Work::begin(view.clone(), &Log::new()).await;
    assert_eq!(
        diverged.keys("process-instances", diverged.log.commit(0, begun(900, 0))).await,
        [900]
    );
    diverged.end().await;
    view.set_aside(1).unwrap();
    assert!(folder.path().join("partition-1.sqlite.diverged").exists());
    let work = Work::begin(view.clone(), &purged_log()).await;
    assert_eq!(work.keys("process-instances", position).await, [100, 200]);
    work.end().await;
    view.remove(|partition| partition == 1).unwrap();
    let left = std::fs::read_dir(folder.path()).unwrap().map(|it| it.unwrap().file_name());
    assert_eq!(left.collect::<Vec<_>>(), ["ballast"]);
}

#[tokio::test(start_paused = true)]
async fn a_folder_that_cannot_be_listed_is_not_empty() {
    let parent = tempfile::tempdir().unwrap();
    let folder = parent.path().join("view");
    let view = View::new(DatabaseLocation::Folder(folder.clone()));
    assert!(view.stored_partitions().unwrap().is_empty());
    std::fs::write(&folder, "").unwrap();
    assert!(view.stored_partitions().is_err());
    assert!(view.remove(|_| true).is_err());
}

#[tokio::test(start_paused = true)]
async fn an_unrecorded_gap_of_an_earlier_release_is_found_by_its_counts() {
    let hole =
        "DELETE FROM process_instance WHERE key = 200; UPDATE usage SET count = 1 WHERE kind = 0";
    let unique = format!("{hole}; INSERT INTO process_instance (key) VALUES (900)");
    for (damage, expected) in [(hole, [100, 200]), (&unique, [100, 900])] {
        let (folder, (log, position)) = (tempfile::tempdir().unwrap(), log());
        let path = schema::unpack(2, folder.path());
        rusqlite::Connection::open(path).unwrap().execute_batch(damage).unwrap();
        let donor = Work::on(DatabaseLocation::Memory, &log).await;
        let view = View::new(DatabaseLocation::Folder(folder.path().to_owned()));
        link(&view, &donor, true);
        let work = Work::begin(view, &log).await;
        tokio::time::sleep(Duration::from_secs(30)).await;
        assert_eq!(work.keys("process-instances", position).await, expected);
    }
}

/// A replica whose snapshot changes after the first chunk, as after a restart.
#[derive(Debug)]
struct Restarting {
    before: View,
    after: View,
    has_restarted: AtomicBool,
    is_earlier_release: bool,
    sizes: std::sync::Mutex<std::collections::BTreeSet<u64>>,
}

#[async_trait]
impl PeerViews for Restarting {
    fn nodes(&self, _: PartitionId) -> Vec<u32> {
        vec![1]
    }

    fn is_leader(&self, _: PartitionId) -> bool {
        false
    }

    async fn ask(
        &self,
        _: u32,
        id: PartitionId,
        asked: ViewRequest,
        timeout: Duration,
    ) -> Option<ViewResponse> {
        let view =
            if self.has_restarted.load(Ordering::Relaxed) { &self.after } else { &self.before };
        // A third replica fetches the same snapshot.
        let first =
            ViewRequest { position: 0, question: Some(ViewQuery::Copy(Default::default())) };
        while view.ask(id, first.clone(), 0, timeout).await.copied?.copy == 0 {
            tokio::task::yield_now().await;
        }
        let mut answer = view.ask(id, asked, 0, timeout).await;
        if let Some(copied) = &mut answer.copied {
            assert!((copied.piece.len() as u64) < copied.bytes, "it has several chunks");
            self.sizes.lock().unwrap().insert(copied.bytes);
            self.has_restarted.store(true, Ordering::Relaxed);
            copied.digest.take_if(|_| self.is_earlier_release);
        }
        Some(answer)
    }
}

#[tokio::test(start_paused = true)]
async fn chunks_of_two_snapshots_of_one_size_are_not_mixed() {
    for is_earlier_release in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        let place = |name: &str| DatabaseLocation::Folder(folder.path().join(name));
        let logs = [Log::new(), Log::new(), Log::new()];
        let start =
            |log: &Log| log.commit(0, (1..=5_000).flat_map(|it| begun(100 * it, 0)).collect());
        let [started, ..] = logs.each_ref().map(start);
        let donors = [Work::on(place("a"), &logs[0]).await, Work::on(place("b"), &logs[1]).await];
        for donor in &donors {
            donor.keys("process-instances", started).await;
        }
        let ended = logs[1].commit(1, completed(500_000));
        donors[1].keys("process-instances", ended).await;
        let [before, after] = donors.each_ref().map(|it| it.view.clone());
        let (has_restarted, sizes) = Default::default();
        let peer = Arc::new(Restarting { before, after, has_restarted, is_earlier_release, sizes });
        let view = View::new(place("c"));
        view.know(peer.clone());
        logs[2].purge(1, Vec::new());
        let work = Work::begin(view, &logs[2]).await;
        work.keys("process-instances", started).await;
        assert_eq!(peer.sizes.lock().unwrap().len(), 1);
        assert_eq!(work.ask("process-instances", started).await.position, ended);
    }
}
