//! The state of the start events of an exported cluster, which a deployment does not have.

use std::collections::BTreeMap;

use serde_json::json;
use skep_bpmn::Process;
use skep_protocol::tenant_or_default;
use skep_rest_model::hierarchy::{DefinitionVersion, HierarchyTimer, StartTimer};
use skep_rest_model::imports::DefinitionHold;
use skep_rest_model::search::SearchResult;
use skep_rest_model::timers::Timer;
use skep_terminal::failure::Failure;

use crate::cluster::{Cluster, unexpected};
use crate::limits::START_TIMERS_PAGE_ROWS;

/// A process id and a version.
type Version = (String, i64);

#[derive(Default)]
pub(super) struct StartEvents {
    timers: BTreeMap<Version, Vec<Timer>>,
    /// The cluster has imported these itself, and has not opened their start events.
    holds: BTreeMap<Version, DefinitionHold>,
}

impl StartEvents {
    pub(super) fn read(cluster: &Cluster, tenant_id: &str) -> Result<Self, Failure> {
        let mut found = Self::default();
        for hold in cluster.holds(tenant_id)? {
            let version =
                (hold.process_definition_id.clone(), hold.process_definition_version.into());
            found.holds.insert(version, hold);
        }
        // A timer that fires meanwhile gets a later key, so this order misses none.
        let mut search = json!({
            "filter": {"eventType": "START_EVENT", "tenantId": tenant_or_default(tenant_id)},
            "sort": [{"field": "timerKey"}],
            "page": {"limit": START_TIMERS_PAGE_ROWS},
        });
        loop {
            let page: SearchResult = cluster.post("/v2/timers/search", &search)?;
            for item in &page.items {
                let timer: Timer = skep_rest_model::read(item).map_err(unexpected)?;
                let version =
                    (timer.process_definition_id.clone(), timer.process_definition_version);
                found.timers.entry(version).or_default().push(timer);
            }
            if page.items.len() < START_TIMERS_PAGE_ROWS {
                return Ok(found);
            }
            search["page"]["after"] = json!(page.page.end_cursor);
        }
    }

    /// Adds their state to the latest version of a process.
    pub(super) fn describe(&self, process: &Process, entry: &mut DefinitionVersion) {
        let version = (entry.id.clone(), entry.version.into());
        if let Some(hold) = self.holds.get(&version) {
            entry.suspended = hold.stays_closed;
            return entry.start_timers.clone_from(&hold.start_timers);
        }
        for (id, _) in process.start_timers() {
            let mut timers = self.timers.get(&version).into_iter().flatten();
            let timer = match timers.rfind(|it| it.element_id == id) {
                // Its due date is that of the next attempt, so the target computes the schedule.
                Some(timer) if timer.incident_key.is_some() => continue,
                found => found.map(|it| HierarchyTimer {
                    due_date: Some(it.due_date.clone()),
                    original_due_date: it.original_due_date.clone(),
                    anchor_date: it.anchor_date.clone(),
                    repetitions: i32::try_from(it.repetitions)
                        .ok()
                        .filter(|it| *it != 0)
                        .or(Some(1)),
                    firings: 0,
                }),
            };
            entry.start_timers.push(StartTimer {
                element_id: id.to_owned(),
                closed: timer.is_none(),
                timer,
            });
        }
    }
}
