//! Overdue rows of a table of due dates, grouped by process, so that a burst does not hide the rows behind it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, ControlFlow};

use skep_protocol::Key;

use super::first_rows;
use crate::limits::{DUE_BACKLOG_MAX, DUE_COMMANDS_MAX, DUE_SCAN_MAX};
use crate::state::{Rows, TableValue, TenantName};

/// Due date and key.
type Id = (i64, Key);

/// An index that exists only while more is due than one call returns. It may list rows that are gone.
#[derive(Default)]
pub(super) struct Backlog {
    lanes: BTreeMap<TenantName, BTreeSet<Id>>,
    indexed: BTreeSet<Id>,
    /// The last row that the scan has seen.
    cursor: Option<Id>,
    /// The lane that was served last.
    last_lane: TenantName,
}

impl Backlog {
    /// The oldest due rows of each lane, by due date.
    pub(super) fn due<V: TableValue>(
        &mut self,
        table: &impl Rows<Id, V>,
        now_ms: i64,
        lane_of: impl Fn(Key, &V) -> Option<TenantName>,
    ) -> Vec<(Id, V)> {
        // The head is read each time: a row with a date in the past may appear behind the cursor.
        let mut rows = first_rows(table, |(due_ms, _)| *due_ms <= now_ms);
        let Some(&(last, _)) = rows.get(DUE_COMMANDS_MAX - 1) else {
            *self = Self::default();
            return rows;
        };
        if self.cursor.is_some_and(|(due_ms, _)| due_ms > now_ms) {
            // The clock was set back.
            *self = Self::default();
        }
        table.scan(&self.cursor.unwrap_or(last), Some(&(now_ms, Key::MAX)), &mut |id, value| {
            self.cursor = Some(*id);
            rows.push((*id, value.clone()));
            if rows.len() < DUE_COMMANDS_MAX + DUE_SCAN_MAX {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        });
        for (id, value) in rows {
            if self.indexed.insert(id) {
                self.lanes.entry(lane_of(id.1, &value).unwrap_or_default()).or_default().insert(id);
            }
        }
        self.heads(table)
    }

    /// Serves the lanes round robin.
    fn heads<V: TableValue>(&mut self, table: &impl Rows<Id, V>) -> Vec<(Id, V)> {
        let share = (DUE_BACKLOG_MAX / self.lanes.len().max(1)).max(1);
        let mut rows = Vec::new();
        for _ in 0..self.lanes.len() {
            let later = self.lanes.range((Bound::Excluded(&self.last_lane), Bound::Unbounded));
            let next = later.chain(&self.lanes).next().filter(|_| rows.len() < DUE_BACKLOG_MAX);
            let Some((name, _)) = next else { break };
            self.last_lane.clone_from(name);
            let Some(lane) = self.lanes.get_mut(&self.last_lane) else { break };
            let mut gone = Vec::new();
            let live = lane.iter().filter_map(|id| {
                let value = table.get(id);
                gone.extend(value.is_none().then_some(*id));
                Some((*id, value?))
            });
            rows.extend(live.take(share));
            for id in gone {
                lane.remove(&id);
                self.indexed.remove(&id);
            }
            if lane.is_empty() {
                self.lanes.remove(&self.last_lane);
            }
        }
        rows.sort_by_key(|(id, _)| *id);
        rows
    }
}
