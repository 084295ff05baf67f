use std::collections::BTreeSet;

use skep_env::SeededRandom;
use skep_protocol::key;

use super::*;

const NOW_MS: i64 = 1_800_000_000_000;

fn backup(id: u64) -> BackupRef {
    BackupRef { id, fingerprint: id, at_ms: NOW_MS, started_ms: NOW_MS - 1_000 }
}

fn empty(folder: FolderId) -> Claim {
    Claim { folder, status: ClaimStatus::Empty }
}

fn restored(folder: FolderId) -> Claim {
    Claim { folder, status: ClaimStatus::Restored(backup(1)) }
}

fn member(folder: FolderId, incarnation: &Incarnation) -> Claim {
    Claim { folder, status: ClaimStatus::Member(incarnation.clone()) }
}

fn founded(claim: &Claim, founders: &[(u32, FolderId)], now_ms: i64) -> Incarnation {
    let random = SeededRandom::new(founders.iter().map(|(_, folder)| folder).sum());
    Incarnation::found(claim, founders.iter().copied().collect(), FeatureLevel::V3, now_ms, &random)
}

fn of_three(node: u32, claims: &[(u32, Claim)]) -> Formation {
    let claims: BTreeMap<_, _> = claims.iter().cloned().collect();
    formation(node, &claims[&node], &BTreeSet::from([0, 1, 2]), &claims)
}

#[test]
fn empty_brokers_need_all_and_restored_ones_a_majority() {
    let Formation::Wait(reason) = of_three(0, &[(0, empty(1)), (1, empty(2))]) else { panic!() };
    assert!(reason.contains("broker 2 is not reachable"), "{reason}");
    let all = [(0, empty(1)), (1, empty(2)), (2, empty(3))];
    assert_eq!(of_three(0, &all), Formation::Found([(0, 1), (1, 2), (2, 3)].into()));
    assert!(matches!(of_three(1, &all), Formation::Wait(_)), "only the first decides");

    let two = [(0, Claim::legacy()), (1, restored(2)), (2, restored(3))];
    assert_eq!(of_three(1, &two), Formation::Found([(1, 2), (2, 3)].into()));
    let other = Claim { folder: 3, status: ClaimStatus::Restored(backup(2)) };
    assert!(matches!(of_three(1, &[(1, restored(2)), (2, other)]), Formation::Wait(_)));
}

#[test]
fn a_broker_may_be_restored_late_but_not_twice() {
    let first = founded(&restored(1), &[(0, 1), (1, 2)], NOW_MS);
    let admitted = first.with_latecomer(2, &restored(3)).unwrap();
    let with = |third: Claim| {
        of_three(2, &[(0, member(1, &admitted)), (1, member(2, &admitted)), (2, third)])
    };
    assert_eq!(with(restored(3)), Formation::Adopt(admitted.clone()));
    assert_eq!(admitted.with_latecomer(2, &restored(4)), None);
    assert!(matches!(with(restored(4)), Formation::Wait(_)));
    assert_eq!(judge((0, &restored(5)), (1, &member(2, &admitted))), FencingDecision::Wait);
}

#[test]
fn only_a_restore_or_a_forced_reconfiguration_supersedes() {
    let old = founded(&empty(1), &[(0, 1), (1, 2), (2, 3)], NOW_MS - 1_000);
    let between = |a: &Incarnation, b: &Incarnation| judge((2, &member(3, a)), (0, &member(9, b)));
    let restored = founded(&restored(4), &[(0, 4), (1, 5)], NOW_MS);
    assert!(matches!(between(&old, &restored), FencingDecision::Superseded(_)));
    assert!(matches!(between(&Incarnation::default(), &restored), FencingDecision::Superseded(_)));
    assert!(matches!(between(&restored, &old), FencingDecision::Refuse(_)));
    let recreated = founded(&empty(6), &[(0, 6), (1, 7)], NOW_MS);
    assert!(matches!(between(&old, &recreated), FencingDecision::Conflict(_)));
    assert!(matches!(between(&recreated, &old), FencingDecision::Conflict(_)));

    let forced = old.forced([(0, 1), (1, 2)].into(), 1_001, NOW_MS, &SeededRandom::new(1));
    assert!(matches!(between(&old, &forced), FencingDecision::Fenced(_)));
    assert_eq!(
        judge((1, &member(2, &old)), (0, &member(1, &forced))),
        FencingDecision::Adopt(forced.clone())
    );
    assert_eq!(judge((0, &member(1, &forced)), (1, &member(2, &old))), FencingDecision::Wait);
    let rival = old.forced([(2, 3)].into(), 1_001, NOW_MS, &SeededRandom::new(2));
    assert!(matches!(between(&rival, &forced), FencingDecision::Conflict(_)));
}

#[test]
fn concurrent_founders_converge() {
    let one = founded(&restored(1), &[(0, 1), (1, 2)], NOW_MS);
    let other = founded(&restored(2), &[(1, 2), (2, 3)], NOW_MS + 1);
    assert_eq!(
        judge((0, &member(1, &one)), (2, &member(3, &other))),
        FencingDecision::Adopt(other.clone())
    );
    assert_eq!(judge((2, &member(3, &other)), (0, &member(1, &one))), FencingDecision::Wait);
}

#[test]
fn key_floors_differ_and_stay_exact_whatever_the_clock_says() {
    assert_eq!(founded(&empty(1), &[(0, 1)], NOW_MS).key_floor(), 0);
    let floor = |folder, now_ms| founded(&restored(folder), &[(0, folder)], now_ms).key_floor();
    assert!(floor(2, NOW_MS + 1_000) >= floor(1, NOW_MS) + 1_000_000);
    let (behind, again) = (floor(1, 0), floor(2, 0));
    assert!(behind.min(again) > floor(1, NOW_MS) + (1 << 39) && behind.abs_diff(again) > 1 << 20);
    assert_eq!(floor(1, i64::MAX), behind);
    assert!(key::compose(3, floor(1, CLOCK_MS_MAX - 1) + (1 << 46)) < 1 << 53);
}
