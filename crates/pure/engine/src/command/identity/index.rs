//! IDENTITY_INDEX: copies the names of groups and the ids of tenants from partition 1 to every partition.
//!
//! A change is distributed with its command. A backfill copies all of them in slices: after an upgrade to feature level 3,
//! after a purge, and for new partitions. Both use the ordered distribution queue, so a slice never overwrites a later change.

use std::ops::ControlFlow;

use skep_protocol::{
    Command, EntityType, Feature, IdentityIndexEntry, IdentityIndexIntent as Intent,
    IdentityIndexRecord, IdentityRecord, Key, Payload,
};

use crate::behavior::distribute;
use crate::command::rejection::{Verdict, invalid_state};
use crate::context::Context;
use crate::limits::IDENTITY_BACKFILL_ENTRIES_MAX;
use crate::state::State;

/// The types that are indexed, in the order of their keys.
const INDEXED: [EntityType; 2] = [EntityType::Group, EntityType::Tenant];

pub(crate) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &IdentityIndexRecord,
) -> Verdict {
    match intent {
        Intent::Distribute => distribute::receive(context, command, |context| {
            context.event(command.key, Payload::IdentityIndex(Intent::Updated, value.clone()));
        }),
        Intent::Backfill if backfill(context) => {}
        Intent::Backfill | Intent::Updated => {
            let reason = "Expected a backfill of the identity index to be due, but none is";
            return Err(invalid_state(reason));
        }
    }
    Ok(())
}

/// Copies the next slice, and returns whether one was due.
pub(crate) fn backfill(context: &mut Context<'_>) -> bool {
    let is_due = is_enabled(context) && context.state.needs_identity_backfill();
    if is_due {
        let cursor = context.state.identity_index_progress().and_then(|it| it.cursor);
        copy_slice(context, cursor);
    }
    is_due
}

/// Begins a backfill again, for partitions that may lack entries.
pub(crate) fn restart_backfill(context: &mut Context<'_>) {
    if context.state.identity_index_progress().is_some() {
        copy_slice(context, None);
    }
}

/// Indexes the entities that a command has changed. Responds once the other partitions have them.
pub(super) fn update(context: &mut Context<'_>, response: (Key, Payload)) {
    let rows: Vec<&IdentityRecord> = match &response.1 {
        Payload::IdentitySetup(_, result) => result.rows.iter().collect(),
        other => other.identity().map(|(_, row)| row).into_iter().collect(),
    };
    let state = &context.state;
    let is_indexed =
        |row: &&IdentityRecord| !row.is_membership() && INDEXED.contains(&row.entity_type());
    let is_changed = |entry: &IdentityIndexEntry| {
        let indexed = state.identity_index.get(&(entry.entity_type() as u8, entry.id.clone()));
        indexed.as_ref() != Some(entry)
    };
    let entries =
        rows.into_iter().filter(is_indexed).map(|row| entry(state, row.entity_type(), &row.id));
    let entries: Vec<_> = entries.filter(is_changed).collect();
    if entries.is_empty() || !is_enabled(context) {
        return context.respond_accepted(response.0, response.1);
    }
    if context.state.identity_index_progress().is_none() {
        backfill(context);
    }
    let (key, command) = write(context, IdentityIndexRecord { entries, ..Default::default() });
    distribute::to_all(context, key, &command, response);
}

fn is_enabled(context: &Context<'_>) -> bool {
    context.feature_level >= Feature::IDENTITY_INDEX.level
}

fn entry(state: &State, entity_type: EntityType, id: &str) -> IdentityIndexEntry {
    let key = IdentityRecord::entity(entity_type, id).row_key();
    let name = state.identities.read(&key, |row| row.name.clone());
    IdentityIndexEntry {
        entity_type: entity_type.into(),
        id: id.to_owned(),
        is_deleted: name.is_none(),
        name: name.filter(|_| entity_type == EntityType::Group).unwrap_or_default(),
    }
}

/// The next group or tenant with a row. It seeks past the memberships of the previous one.
fn next_entry(state: &State, after: Option<&IdentityIndexEntry>) -> Option<IdentityIndexEntry> {
    let is_ahead = |kind: &EntityType| after.is_none_or(|it| it.entity_type() <= *kind);
    INDEXED.into_iter().filter(is_ahead).find_map(|kind| {
        let id = after.filter(|it| it.entity_type() == kind).map(|it| it.id.clone());
        let from = (kind as u8, id.unwrap_or_default(), u8::MAX, String::new());
        let mut next = None;
        state.identities.scan(&from, None, &mut |key, _| {
            next = (key.0 == kind as u8).then(|| key.1.clone());
            ControlFlow::Break(())
        });
        Some(entry(state, kind, &next?))
    })
}

fn copy_slice(context: &mut Context<'_>, cursor: Option<IdentityIndexEntry>) {
    let state = &context.state;
    let first = next_entry(state, cursor.as_ref());
    let entries = std::iter::successors(first, |last| next_entry(state, Some(last)));
    let entries: Vec<_> = entries.take(IDENTITY_BACKFILL_ENTRIES_MAX).collect();
    let is_complete = entries.len() < IDENTITY_BACKFILL_ENTRIES_MAX;
    let cursor = entries.last().filter(|_| !is_complete).cloned();
    let (key, command) = write(context, IdentityIndexRecord { entries, cursor, is_complete });
    let others = context.others();
    distribute::start(context, key, &command, &others);
}

/// Updates the index of partition 1. Returns the key and the command for the other partitions.
fn write(context: &mut Context<'_>, record: IdentityIndexRecord) -> (Key, Payload) {
    let key = context.new_event(Payload::IdentityIndex(Intent::Updated, record.clone()));
    (
        key,
        Payload::IdentityIndex(Intent::Distribute, IdentityIndexRecord { cursor: None, ..record }),
    )
}
