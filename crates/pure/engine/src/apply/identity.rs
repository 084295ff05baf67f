//! USER, GROUP, ROLE, MAPPING_RULE, TENANT, AUTHORIZATION, IDENTITY_SETUP and IDENTITY_INDEX.

use skep_protocol::access::{ADMIN_ROLE, is_revocable};
use skep_protocol::{
    EntityType, IdentityIndexRecord, IdentityIntent, IdentityKey, IdentityRecord,
    IdentitySetupRecord, Record, fnv,
};

use crate::limits::IDENTITY_CHANGES_KEPT;
use crate::state::{
    IDENTITY_INDEX_ROW, IDENTITY_SUMMARY_ROW, IdentityChange, IdentityIndexProgress, State,
    initialization_key,
};

pub(crate) fn apply(state: &mut State, record: &Record) {
    use IdentityIntent::*;
    let Some((intent, row)) = record.payload.identity() else { return };
    let (key, mut summary) = (row.row_key(), state.identity_summary());
    let (was_there, is_there) = match intent {
        // The row of a built-in membership is a tombstone.
        EntityRemoved if is_revocable(row) => (false, true),
        EntityAdded if is_revocable(row) => (true, false),
        Created | EntityAdded => (false, true),
        Updated => (true, true),
        Deleted | EntityRemoved => (true, false),
        Create | Update | Delete | AddEntity | RemoveEntity => return,
    };
    if was_there {
        if let Some(index) = state.identities.take(&key, by_member) {
            state.identities_by_member.remove(&index);
        }
        summary.rows -= 1;
    }
    if is_there {
        assert!(!state.identities.contains(&key), "{key:?} exists already");
        state.identities.insert(key.clone(), row.clone());
        if let Some(index) = by_member(row) {
            state.identities_by_member.insert(index, ());
        }
        summary.rows += 1;
    }
    summary.is_set_up |= row.entity_type() == EntityType::Role && row.id == ADMIN_ROLE;

    let version = &mut summary.version;
    version.number += 1;
    let event = [record.position.to_le_bytes(), record.timestamp_ms.to_le_bytes()].concat();
    version.checksum = fnv::add(fnv::add(version.checksum, &event), row.id.as_bytes());
    let change =
        IdentityChange { checksum: version.checksum, row: IdentityRecord::of_row_key(key) };
    state.identity_changes.insert_new(version.number, change);
    if version.number > IDENTITY_CHANGES_KEPT {
        state.identity_changes.remove_if_there(&(version.number - IDENTITY_CHANGES_KEPT));
    }
    state.identity_summary.insert(IDENTITY_SUMMARY_ROW, summary);
}

/// The index key of a membership or an authorization.
fn by_member(row: &IdentityRecord) -> Option<IdentityKey> {
    let (member_type, entity_type) = (row.member_type() as u8, row.entity_type() as u8);
    (member_type != 0).then(|| (member_type, row.member_id.clone(), entity_type, row.id.clone()))
}

/// INITIALIZED is the only event of IDENTITY_SETUP.
pub(crate) fn apply_setup(state: &mut State, value: &IdentitySetupRecord) {
    for row in &value.rows {
        state.identities_initialized.insert(initialization_key(row), ());
    }
}

/// UPDATED is the only event of IDENTITY_INDEX.
pub(crate) fn apply_index(state: &mut State, value: &IdentityIndexRecord) {
    for entry in &value.entries {
        let key = (entry.entity_type() as u8, entry.id.clone());
        if let Some(old) = state.identity_index.get(&key) {
            if old == *entry {
                continue;
            }
            state.identity_index.remove(&key);
            state.groups_by_name.remove_if_there(&(old.name, old.id));
        }
        if !entry.is_deleted {
            state.identity_index.insert(key, entry.clone());
            if entry.entity_type() == EntityType::Group {
                state.groups_by_name.insert((entry.name.clone(), entry.id.clone()), ());
            }
        }
    }
    if value.cursor.is_some() || value.is_complete {
        let was_complete = state.identity_index_progress().is_some_and(|it| it.is_complete);
        let progress = IdentityIndexProgress {
            cursor: value.cursor.clone(),
            is_complete: was_complete || value.is_complete,
        };
        state.identity_index_progress.insert(IDENTITY_INDEX_ROW, progress);
    }
}
