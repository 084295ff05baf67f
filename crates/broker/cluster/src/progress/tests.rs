//! Three brokers, one of which is rolled back.

use futures::FutureExt;
use skep_env::{FaultyDisk, MemoryDisk, SeededRandom, read_file};

use super::*;
use crate::incarnation::Incarnation;

struct Broker {
    disk: Arc<dyn Disk>,
    record: Arc<ProgressRecord>,
    starts: u64,
}

const FOLDER: &str = "/data";

impl Broker {
    fn new(node: u32) -> Self {
        Self::on_empty_disk(node, 0)
    }

    fn on_empty_disk(node: u32, starts: u64) -> Self {
        Self::on(Arc::new(MemoryDisk::new()), node, starts)
    }

    fn on(disk: Arc<dyn Disk>, node: u32, starts: u64) -> Self {
        disk.create_dir(Path::new(FOLDER)).unwrap();
        Self { record: open(node, &disk, starts), disk, starts }
    }

    fn copy(&self) -> Vec<u8> {
        read_file(&*self.disk, &Path::new(FOLDER).join(PROGRESS_FILE)).unwrap().unwrap()
    }

    fn restart(&mut self, from: Option<&[u8]>) {
        if let Some(copy) = from {
            replace_file(&*self.disk, Path::new(FOLDER), PROGRESS_FILE, copy).unwrap();
        }
        self.starts += 1;
        self.record = open(self.record.node, &self.disk, self.starts);
    }

    fn check(&self, peer: &Self) -> Result<(), Obstacle> {
        self.record.check(peer.record.node, &peer.record.announced())
    }

    /// Links, and lets the replicas of both vote.
    fn link(&self, peer: &Self) {
        self.connect(peer);
        self.vote();
        peer.vote();
        self.work_with(peer);
    }

    fn vote(&self) {
        let mut replica = Box::pin(self.record.until_witnessed());
        if (&mut replica).now_or_never().is_none() {
            self.record.disclose(|| async {}).now_or_never().unwrap().unwrap();
            replica.now_or_never().unwrap();
        }
    }

    /// Restarts, and returns whether a handshake with the witness shows a rollback.
    fn returns_outdated(&mut self, witness: &Self) -> bool {
        self.restart(None);
        let is_outdated = self.check(witness).is_err();
        assert!(self.record.is_rolled_back() || !is_outdated);
        self.record.restarted();
        self.connect(witness);
        is_outdated
    }

    fn connect(&self, peer: &Self) {
        assert_eq!((self.check(peer), peer.check(self)), (Ok(()), Ok(())));
        self.record.linked_to(peer.record.node, &peer.record.announced(), false);
        peer.record.linked_to(self.record.node, &self.record.announced(), false);
        self.work_with(peer);
    }

    fn work_with(&self, peer: &Self) {
        for (one, other) in [(self, peer), (peer, self)] {
            one.record.flush(true).unwrap();
            one.record.own().inspect(|it| other.record.witness(one.record.node, it));
            other.record.flush(false).unwrap();
        }
    }
}

fn open(node: u32, disk: &Arc<dyn Disk>, start: u64) -> Arc<ProgressRecord> {
    let random = Arc::new(SeededRandom::new(100 * u64::from(node) + start));
    let local = LocalIncarnation::open(disk, Path::new(FOLDER), false, &*random).unwrap();
    let record =
        ProgressRecord::open(node, (disk, Path::new(FOLDER)), local.clone(), random).unwrap();
    if local.id().is_none() {
        record.store_empty().unwrap();
        local.enter(&local.stored(), Incarnation::default()).unwrap();
    }
    record
}

/// All have run together. Then `a` and `b` went on without `c`, and `b` is put back to before that.
fn after_rollback() -> [Broker; 3] {
    let [mut a, mut b, mut c] = [0, 1, 2].map(Broker::new);
    a.link(&b);
    a.link(&c);
    b.link(&c);
    let copy = b.copy();
    a.work_with(&b);
    a.restart(None);
    b.restart(Some(&copy));
    c.restart(None);
    [a, b, c]
}

#[test]
fn a_broker_that_meets_a_witness_first_catches_up() {
    let [a, mut b, c] = after_rollback();
    assert!(matches!(a.check(&b), Err(Obstacle::Wait(_))));
    assert!(matches!(b.check(&a), Err(Obstacle::Wait(_))));
    assert!(matches!(b.check(&c), Err(Obstacle::Wait(_))), "its replicas would still vote");
    b.restart(None);
    assert!(b.record.is_rolled_back());
    b.link(&a);
    b.link(&c);
    a.link(&c);
    b.record.caught_up().unwrap();
    b.restart(None);
    assert!(!b.record.is_rolled_back());
    b.link(&a);
}

#[test]
fn a_witness_that_comes_late_links_with_nobody_who_went_on() {
    let [mut a, mut b, mut c] = after_rollback();
    b.link(&c);
    for _ in 0..2 {
        for (one, other) in [(&a, &b), (&b, &a), (&a, &c), (&c, &a)] {
            assert!(
                matches!(one.check(other), Err(Obstacle::Conflict(it)) if it.contains("broker 1 was started"))
            );
        }
        assert!(!b.record.is_rolled_back());
        [&mut a, &mut b, &mut c].into_iter().for_each(|it| it.restart(None));
    }
    // An emptied broker has another folder, and remembers nothing.
    let a = Broker::on_empty_disk(0, 9);
    b.link(&c);
    assert_eq!(a.check(&b), Ok(()));
}

#[test]
fn a_run_that_a_handshake_reveals_survives_a_crash_of_the_witness() {
    let [a, mut b, mut c] = [0, 1, 2].map(Broker::new);
    a.link(&b);
    b.link(&c);
    let copy = b.copy();
    b.restart(None);
    a.link(&b);
    assert_eq!(c.check(&b), Ok(()));
    c.record.linked(false);

    c.restart(None);
    b.restart(Some(&copy));
    assert!(matches!(b.check(&c), Err(Obstacle::Wait(_))));
    assert!(b.record.is_rolled_back());
}

/// Snapshots of `a`, `b` and `c` were taken in this order, and put back. `a` and `b` have met.
fn after_snapshots() -> [Broker; 3] {
    let mut all = [0, 1, 2].map(Broker::new);
    let copies = [0, 1, 2].map(|node| {
        for (one, other) in [(0, 1), (0, 2), (1, 2)] {
            all[one].link(&all[other]);
        }
        all[node].copy()
    });
    all.iter_mut().zip(&copies).for_each(|(broker, copy)| broker.restart(Some(copy)));
    let [mut a, b, c] = all;
    assert!(a.returns_outdated(&b));
    [a, b, c]
}

#[test]
fn snapshots_of_different_moments_are_older_copies_and_no_split() {
    let [a, b, c] = after_snapshots();
    assert!(matches!(b.check(&c), Err(Obstacle::Wait(_))));
    assert!(b.record.is_rolled_back());
    b.record.restarted();
    b.connect(&c);
    a.connect(&c);
    assert!(!c.record.is_rolled_back());
}

#[test]
fn a_folder_has_gone_on_once_its_withheld_peer_votes() {
    let [a, b, c] = after_snapshots();
    a.vote();
    a.work_with(&b);
    assert!(matches!(b.check(&c), Err(Obstacle::Conflict(_))));
}

#[test]
fn a_witness_passes_on_what_it_knows() {
    let [a, b, c] = after_rollback();
    a.link(&c);
    assert!(matches!(b.check(&c), Err(Obstacle::Wait(_))));
    assert!(b.record.is_rolled_back());
}

#[test]
fn a_folder_that_returns_after_its_replacement_catches_up() {
    let [a, mut old] = [0, 1].map(Broker::new);
    a.link(&old);
    let new = Broker::on_empty_disk(1, 50);
    a.link(&new);
    assert!(!new.record.is_rolled_back());

    old.restart(None);
    assert!(matches!(
        (a.check(&old), old.check(&a)),
        (Err(Obstacle::Wait(_)), Err(Obstacle::Wait(_)))
    ));
    old.restart(None);
    assert!(old.record.is_rolled_back());
    a.link(&old);
}

#[test]
fn a_frozen_founder_that_resumes_after_its_replacement_catches_up() {
    let [a, old] = [0, 1].map(Broker::new);
    assert!(!old.record.is_catching_up(), "it has met no witness yet");
    a.link(&old);
    assert!(old.record.is_catching_up());
    old.record.caught_up().unwrap();
    assert!(!old.record.is_catching_up());
    a.link(&Broker::on_empty_disk(1, 50));

    old.record.isolated();
    assert!(matches!(old.check(&a), Err(Obstacle::Wait(_))));
    assert!(old.record.is_rolled_back());
}

#[test]
fn a_run_that_a_full_disk_prevents_begins_with_the_next_tick() {
    let disk = Arc::new(MemoryDisk::new());
    let broker = Broker::on(disk.clone(), 1, 0);
    Broker::new(0).link(&broker);
    let before = broker.record.own().unwrap().run();
    disk.set_capacity(Some(0));
    broker.record.linked(true);
    assert_eq!(broker.record.own().unwrap().run(), before);

    disk.set_capacity(None);
    broker.record.flush(true).unwrap();
    let begun = broker.record.own().unwrap().run();
    broker.record.flush(true).unwrap();
    assert!(begun > before && broker.record.own().unwrap().run() == begun);
}

#[test]
fn a_replaced_folder_that_has_gone_on_without_a_witness_is_a_conflict() {
    let [a, mut old, c] = [0, 1, 2].map(Broker::new);
    a.link(&old);
    c.link(&old);
    a.link(&Broker::on_empty_disk(1, 50));
    old.restart(None);
    c.link(&old);
    assert!(matches!(old.check(&a), Err(Obstacle::Conflict(_))));
}

#[test]
fn a_late_announcement_of_the_last_incarnation_is_no_rollback() {
    let [mut a, mut b] = [0, 1].map(Broker::new);
    a.link(&b);
    let late = b.record.own().unwrap();
    for broker in [&mut a, &mut b] {
        let stored: Stored = serde_json::from_slice(&broker.copy()).unwrap();
        let of_another = Stored { incarnation: Some(7), ..stored };
        broker.restart(Some(&serde_json::to_vec(&of_another).unwrap()));
    }
    a.record.witness(1, &late);
    b.record.linked(true);
    a.link(&b);
    assert!(!b.record.is_rolled_back());
}

#[test]
fn empty_folders_that_never_vote_supersede_nothing() {
    let [a, mut intact] = [0, 1].map(Broker::new);
    a.link(&intact);
    let mut earlier = Broker::on_empty_disk(1, 50);
    for round in 0..3 {
        earlier.restart(None);
        a.connect(&earlier);
        a.connect(&Broker::on_empty_disk(1, 60 + round));
        assert!(!intact.returns_outdated(&a));
    }
    // Its first vote outdates the other folder.
    earlier.restart(None);
    a.link(&earlier);
    assert!(intact.returns_outdated(&a));
}

#[test]
fn an_outdated_folder_supersedes_the_current_one_only_when_it_votes() {
    for is_copy in [false, true] {
        let [a, mut outdated] = [0, 1].map(Broker::new);
        a.link(&outdated);
        let mut current = Broker::on_empty_disk(1, 50);
        if is_copy {
            let claim = outdated.record.local.stored().claim.clone();
            let local = &current.record.local;
            local.replace(&local.stored(), crate::StoredIncarnation::of(claim)).unwrap();
            current.restart(Some(&outdated.copy()));
        }
        a.link(&current);
        assert!(outdated.returns_outdated(&a));
        for _ in 0..2 {
            assert!(!current.returns_outdated(&a));
            outdated.returns_outdated(&a);
            assert!(outdated.record.is_rolled_back());
        }
        a.link(&outdated);
        assert!(current.returns_outdated(&a));
    }
}

#[test]
fn the_first_vote_waits_for_the_disk_and_the_witnesses() {
    let disk = Arc::new(MemoryDisk::new());
    let broker = Broker::on(disk.clone(), 1, 0);
    Broker::new(0).connect(&broker);
    let mut replica = Box::pin(broker.record.until_witnessed());
    assert!((&mut replica).now_or_never().is_none());

    disk.set_capacity(Some(0));
    assert!(broker.record.disclose(|| async {}).now_or_never().unwrap().is_err());
    assert_eq!(broker.record.own(), None);

    disk.set_capacity(None);
    assert!(broker.record.disclose(std::future::pending::<()>).now_or_never().is_none());
    assert!(broker.record.own().is_some() && (&mut replica).now_or_never().is_none());
    assert!(broker.record.until_witnessed().now_or_never().is_none(), "nor may another replica");

    broker.record.disclose(|| async {}).now_or_never().unwrap().unwrap();
    assert!(replica.now_or_never().is_some());
}

#[test]
fn a_folder_of_an_earlier_release_is_not_withheld() {
    let [a, mut b] = [0, 1].map(Broker::new);
    a.link(&b);
    let earlier = String::from_utf8(b.copy()).unwrap().replace(r#","isWithheld":false"#, "");
    assert!(!earlier.contains("isWithheld"));
    b.restart(Some(earlier.as_bytes()));
    assert!(b.record.own().is_some());
}

#[test]
fn replicas_from_before_a_rollback_have_not_caught_up() {
    let [a, b, _] = after_rollback();
    assert!(b.check(&a).is_err());
    b.record.caught_up().unwrap();
    assert!(b.record.is_rolled_back());
}

#[test]
fn a_handshake_during_a_write_neither_waits_nor_is_lost() {
    let disk = FaultyDisk::new(Arc::new(MemoryDisk::new()));
    let (faults, [b, c]) = (disk.faults(), [1, 2].map(Broker::new));
    let mut a = Broker::on(Arc::new(disk), 0, 0);
    a.link(&b);
    b.link(&c);
    let (record, before, theirs) = (a.record.clone(), a.record.own(), c.record.announced());
    faults.before_sync(move || {
        assert_eq!(record.own(), before, "the tick is not durable yet");
        assert_eq!(record.check(2, &theirs), Ok(()));
    });
    a.record.flush(true).unwrap();
    faults.clear();
    a.record.flush(false).unwrap();
    a.restart(None);
    assert_eq!(a.record.announced().get(&2), c.record.own().as_ref());
}
