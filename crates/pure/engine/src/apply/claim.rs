//! BUSINESS_ID_CLAIM. Each event replaces the claim's row, and with it the entries that follow from the row.

use skep_protocol::{BusinessIdClaimIntent as Intent, BusinessIdClaimRecord, Key, Record};

use crate::state::{Claim, State};

pub(super) fn apply(
    state: &mut State,
    intent: Intent,
    value: &BusinessIdClaimRecord,
    record: &Record,
) {
    let key = record.key;
    if let Some(old) = state.claims.get(&key) {
        unindex(state, key, &old);
        if matches!(intent, Intent::Released) {
            super::shared_business_id::hand_over(state, &old.id());
        }
    }
    if matches!(intent, Intent::Removed | Intent::Released) {
        return state.claims.remove(&key);
    }
    let claim =
        Claim { record: value.clone(), last_intent: intent as u32, since_ms: record.timestamp_ms };
    index(state, key, &claim);
    state.claims.insert(key, claim);
}

fn index(state: &mut State, key: Key, claim: &Claim) {
    if claim.pending().is_some() {
        state.claims_pending.insert(key, ());
    }
    if let Some(owner) = claim.owner() {
        state.claims_by_owner.insert((owner, key), ());
    }
    if let Some(lock) = claim.lock() {
        let holder = state.message_locks.get(&lock.id());
        assert!(holder.is_none(), "{holder:?} holds the lock of claim {key} already");
        state.message_locks.insert(lock.id(), key);
    }
    let id = claim.id();
    if claim.is(Intent::Queued) {
        state.claims_queued.insert((id.0, id.1, claim.since_ms, key), ());
    } else if let Some(holder) = claim.holder()
        // An instance may have migrated into the process with the same id.
        && !state.business_ids.contains(&id)
    {
        state.business_ids.insert(id, holder);
    }
}

fn unindex(state: &mut State, key: Key, claim: &Claim) {
    if claim.pending().is_some() {
        state.claims_pending.remove(&key);
    }
    if let Some(owner) = claim.owner() {
        state.claims_by_owner.remove(&(owner, key));
    }
    if let Some(lock) = claim.lock() {
        state.message_locks.remove(&lock.id());
    }
    let id = claim.id();
    if claim.is(Intent::Queued) {
        state.claims_queued.remove(&(id.0, id.1, claim.since_ms, key));
    } else if claim.holder().is_some() && state.business_ids.get(&id) == claim.holder() {
        state.business_ids.remove(&id);
    }
}
