//! What a replica receives to catch up, and how long the others keep the log for it.

use async_trait::async_trait;
use parking_lot::Mutex;
use prost::Message;
use skep_view::PeerViews;

use super::*;

/// The links of one view to the others. Node numbers are indexes.
#[derive(Debug, Default)]
struct Links {
    /// `None` is unreachable.
    views: Mutex<Vec<Option<View>>>,
    received: AtomicU64,
    /// They break when this many bytes have been received.
    limit: Mutex<Option<u64>>,
}

#[async_trait]
impl PeerViews for Links {
    fn nodes(&self, _: PartitionId) -> Vec<u32> {
        (0..).take(self.views.lock().len()).collect()
    }

    fn is_leader(&self, _: PartitionId) -> bool {
        false
    }

    async fn ask(
        &self,
        node: u32,
        id: PartitionId,
        request: ViewRequest,
        timeout: Duration,
    ) -> Option<ViewResponse> {
        let view = self.views.lock()[node as usize].clone().filter(|_| !self.is_broken())?;
        let response = view.ask(id, request, 0, timeout).await;
        self.received.fetch_add(response.encoded_len() as u64, Ordering::Relaxed);
        Some(response)
    }
}

impl Links {
    fn of(view: &View, others: &[Option<&View>]) -> Arc<Self> {
        let views = Mutex::new(others.iter().map(|it| it.cloned()).collect());
        let links = Arc::new(Self { views, ..Self::default() });
        view.know(links.clone());
        links
    }

    fn received(&self) -> u64 {
        self.received.load(Ordering::Relaxed)
    }

    fn is_broken(&self) -> bool {
        self.limit.lock().is_some_and(|limit| self.received() >= limit)
    }

    async fn until_broken(&self) {
        while !self.is_broken() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }
}

/// Commits instances that end at once, each with 10 KB that do not compress.
fn commit_ended(logs: &[&Log], numbers: std::ops::Range<u64>) -> u64 {
    let instance = |key: Key| {
        let noise = (0..625)
            .map(|it| format!("{:016x}", fnv::add(fnv::EMPTY, &(key * 1_000 + it).to_le_bytes())));
        let value = [&[0xda, 0x27, 0x10], noise.collect::<String>().as_bytes()].concat().into();
        let scan = VariableRecord {
            name: "scan".to_owned(),
            value,
            process_instance_key: key,
            scope_key: key,
            ..Default::default()
        };
        let mut start = element(key, 0, ElementType::StartEvent);
        start.flow_scope_key = key;
        let start =
            (key + 6, Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, start));
        [
            begun(key, 0),
            vec![(key + 5, Payload::Variable(VariableIntent::Created, scan)), start],
            completed(key),
        ]
        .concat()
    };
    let events: Vec<_> = numbers.flat_map(|it| instance(100 * it)).collect();
    logs.iter().map(|log| log.commit(1, events.clone())).max().unwrap()
}

fn hundreds(numbers: std::ops::Range<u64>) -> Vec<Key> {
    numbers.map(|it| 100 * it).collect()
}

fn in_folder(folder: &Path, name: &str) -> View {
    View::new(DatabaseLocation::Folder(folder.join(name)))
}

#[tokio::test(start_paused = true)]
async fn a_replica_receives_what_it_missed_without_room_for_a_copy_and_across_a_restart() {
    let (folder, whole, own) = (tempfile::tempdir().unwrap(), Log::new(), Log::new());
    let position = commit_ended(&[&whole, &own], 1..501);
    let donor = Work::begin(in_folder(folder.path(), "donor"), &whole).await;
    let (view, _) = on_disk_with(&folder.path().join("own"), false, 50 * MB);
    let work = Work::begin(view.clone(), &own).await;
    for replica in [&donor, &work] {
        replica.keys("process-instances", position).await;
    }
    work.end().await;
    let position = commit_ended(&[&whole, &own], 501..901);
    own.purge(1, Vec::new());
    let links = Links::of(&view, &[Some(&donor.view)]);
    *links.limit.lock() = Some(MB);
    let work = Work::begin(view.clone(), &own).await;
    links.until_broken().await;
    // An isolated replica does not give up.
    tokio::time::sleep(2 * PATIENCE).await;
    assert_eq!(
        work.ask("process-instances", position).await.problem.unwrap().kind(),
        ProblemKind::Unavailable
    );
    work.end().await;

    *links.limit.lock() = None;
    let position = commit_ended(&[&whole, &own], 901..902);
    let work = Work::begin(view, &own).await;
    assert_eq!(work.keys("process-instances", position).await, hundreds(1..902));
    for entity in ENTITIES {
        assert_eq!(work.ask(entity, position).await, donor.ask(entity, position).await);
    }
    assert!(
        links.received() < 400 * 7_000,
        "{} bytes for 4 MB of hexadecimal digits",
        links.received()
    );
}

#[tokio::test(start_paused = true)]
async fn a_copy_of_a_whole_database_resumes_from_a_later_snapshot() {
    let (folder, whole, own) = (tempfile::tempdir().unwrap(), Log::new(), Log::new());
    let position = commit_ended(&[&whole, &own], 1..901);
    let donor = Work::begin(in_folder(folder.path(), "donor"), &whole).await;
    donor.keys("process-instances", position).await;
    own.purge(1, Vec::new());
    let view = in_folder(folder.path(), "own");
    let links = Links::of(&view, &[Some(&donor.view)]);
    *links.limit.lock() = Some(8 * MB);
    let work = Work::begin(view.clone(), &own).await;
    links.until_broken().await;
    work.end().await;

    let position = commit_ended(&[&whole, &own], 901..902);
    own.purge(1, Vec::new());
    let links = Links::of(&view, &[Some(&donor.view)]);
    let work = Work::begin(view, &own).await;
    assert_eq!(work.keys("process-instances", position).await, hundreds(1..902));
    let size = std::fs::metadata(folder.path().join("own/partition-1.sqlite")).unwrap().len();
    assert!(links.received() < size - 4 * MB, "{} of {size} bytes", links.received());
    assert!(!folder.path().join("own/partition-1.sqlite.fetched").exists());
}

#[tokio::test(start_paused = true)]
async fn replicas_with_different_gaps_complete_each_other() {
    let (folder, logs) = (tempfile::tempdir().unwrap(), [Log::new(), Log::new()]);
    let views = ["a", "b"].map(|name| in_folder(folder.path(), name));
    let mut position = 0;
    for (round, absent) in [None, Some(0), Some(1), None].into_iter().enumerate() {
        position =
            commit_ended(&[&logs[0], &logs[1]], 10 * round as u64 + 1..10 * round as u64 + 11);
        absent.inspect(|it: &usize| logs[*it].purge(1, Vec::new()));
        for (view, log) in views.iter().zip(&logs) {
            let work = Work::begin(view.clone(), log).await;
            work.keys("process-instances", position).await;
            work.end().await;
        }
    }
    Links::of(&views[0], &[Some(&views[1])]);
    Links::of(&views[1], &[Some(&views[0])]);
    let works = [
        Work::begin(views[0].clone(), &logs[0]).await,
        Work::begin(views[1].clone(), &logs[1]).await,
    ];
    for work in &works {
        while work.view.reports().first().is_none_or(|it| it.progress.is_incomplete) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        assert_eq!(work.keys("process-instances", position).await, hundreds(1..41));
        assert_eq!(work.keys("variables", position).await.len(), 80);
    }
}

#[tokio::test(start_paused = true)]
async fn the_log_stays_until_a_quorum_has_its_history_and_is_offered_to_the_rest() {
    let (folder, own, other) = (tempfile::tempdir().unwrap(), Log::new(), Log::new());
    let first = commit_ended(&[&own, &other], 1..2);
    let (view, free) = on_disk_with(folder.path(), false, 1_000 * MB);
    let links = Links::of(&view, &[None, None]);
    let _work = Work::begin(view, &own).await;
    let state = async || {
        tokio::time::sleep(PATIENCE).await;
        (own.acknowledged().position, own.retained_for_replicas())
    };
    assert_eq!(state().await, (0, vec![0, 0]));

    let second = commit_ended(&[&own], 2..3);
    let peer = Work::on(DatabaseLocation::Memory, &other).await;
    links.views.lock()[0] = Some(peer.view.clone());
    assert_eq!(state().await, (first, vec![1, 0]));
    commit_ended(&[&other], 2..3);
    assert_eq!(state().await, (second, vec![2, 0]));
    free.store(200 * MB, Ordering::Relaxed);
    assert_eq!(
        state().await,
        (second, vec![]),
        "the disk's reserve is not spent on an absent replica"
    );
}
