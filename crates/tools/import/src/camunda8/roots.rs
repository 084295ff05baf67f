//! Lists the running process instances in the order of their keys, a page at a time.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use skep_protocol::tenant_or_default;

use super::api::{Api, Cursor, INSTANCES, Read, paging};
use super::rows::{Key, ProcessInstance};
use crate::limits::CAMUNDA8_GROUP_INSTANCES;
use crate::remote::Selection;

pub(super) struct Roots {
    cursor: Cursor,
    /// The keys of the last page that had any. A source may repeat some of them.
    previous: BTreeSet<Key>,
    count: usize,
    /// The lowest total that the source has stated. Instances may end meanwhile.
    total: Option<usize>,
}

pub(super) struct Listed {
    pub(super) roots: Vec<ProcessInstance>,
    /// Called instances that no running instance leads to.
    pub(super) orphans: Vec<ProcessInstance>,
}

fn filter(state: Value, selection: &Selection) -> Value {
    let mut filter = json!({"state": state});
    if !selection.process_ids.is_empty() {
        filter["processDefinitionId"] = json!({"$in": selection.process_ids});
    }
    if !selection.tenant_ids.is_empty() {
        let ids: Vec<&str> = selection.tenant_ids.iter().map(|id| tenant_or_default(id)).collect();
        filter["tenantId"] = json!({"$in": ids});
    }
    filter
}

pub(super) fn are_most_suspended(api: &Api, selection: &Selection) -> Read<bool> {
    let count = |state: &str| -> Read<Option<usize>> {
        let page = Cursor::new(INSTANCES, json!({"filter": filter(json!(state), selection)}), 1)
            .advance(api)?;
        Ok(page.and_then(|it| it.page.total_items))
    };
    Ok(api.features.has_suspension && count("SUSPENDED")? > count("ACTIVE")?)
}

impl Roots {
    pub(super) fn new(api: &Api, selection: &Selection) -> Self {
        let running = match api.features.has_suspension {
            true => json!({"$in": ["ACTIVE", "SUSPENDED"]}),
            false => json!("ACTIVE"),
        };
        let filter = filter(running, selection);
        let query =
            json!({"filter": filter, "sort": [{"field": "processInstanceKey", "order": "ASC"}]});
        let cursor = Cursor::new(INSTANCES, query, CAMUNDA8_GROUP_INSTANCES);
        Self { cursor, previous: BTreeSet::new(), count: 0, total: None }
    }

    pub(super) fn advance(&mut self, api: &Api) -> Read<Option<Listed>> {
        let Some(page) = self.cursor.advance(api)? else {
            return match self.total.filter(|total| self.count < *total) {
                Some(total) => {
                    let detail =
                        format!("has returned {} of {total} running instances", self.count);
                    Err(paging(INSTANCES, &detail))
                }
                None => Ok(None),
            };
        };
        if !page.items.is_empty() || self.count == 0 {
            self.total = self.total.into_iter().chain(page.total()).min();
        }
        let mut rows: Vec<ProcessInstance> = page.rows(INSTANCES)?;
        rows.retain(|it| !self.previous.contains(&it.process_instance_key));
        let keys = || rows.iter().map(|it| it.process_instance_key);
        if !self.previous.last().copied().into_iter().chain(keys()).is_sorted_by(|a, b| a < b) {
            return Err(paging(INSTANCES, "has returned instances out of order"));
        }
        if !rows.is_empty() {
            self.previous = keys().collect();
        }
        self.count += rows.len();
        let (roots, called): (Vec<_>, Vec<_>) =
            rows.into_iter().partition(|it| it.parent_process_instance_key == Key::NONE);
        Ok(Some(Listed { roots, orphans: orphans(api, called)? }))
    }

    pub(super) fn progress(&self) -> Option<f64> {
        let total = self.total.filter(|total| *total > 0)?;
        Some((self.count as f64 / total as f64).min(1.0))
    }
}

/// Those that still run although their callers do not. They would be left behind unnoticed.
fn orphans(api: &Api, mut called: Vec<ProcessInstance>) -> Read<Vec<ProcessInstance>> {
    let running = |keys: Vec<Key>| -> Read<Vec<ProcessInstance>> {
        let keys = Vec::from_iter(BTreeSet::from_iter(keys));
        let rows: Vec<ProcessInstance> =
            api.by_keys((INSTANCES, "processInstanceKey"), &keys, true)?;
        Ok(rows.into_iter().filter(ProcessInstance::is_running).collect())
    };
    let callers = running(called.iter().map(|it| it.parent_process_instance_key).collect())?;
    let callers: BTreeSet<Key> = callers.iter().map(|it| it.process_instance_key).collect();
    called.retain(|it| !callers.contains(&it.parent_process_instance_key));
    running(called.iter().map(|it| it.process_instance_key).collect())
}
