//! The root process instances of the source, in the order of their ids.
//!
//! The API has offsets and no cursors, so an instance that ends shifts all later ones. Each page therefore overlaps the
//! previous one, and continues after the last instance that both have.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use skep_terminal::failure::Failure;

use super::api::{Api, changed, page_path};
use super::rows::{Count, ProcessInstance};
use crate::limits::{CAMUNDA7_PAGE_ROWS, CAMUNDA7_STALLED_PAGES_MAX};

const LIST: &str = "/process-instance";

/// Rows that a page repeats. If more instances end between two pages, the reader steps back.
const OVERLAP: usize = CAMUNDA7_PAGE_ROWS / 10;

pub(super) struct Roots {
    query: Value,
    /// The count before the first page.
    expected: usize,
    listed: usize,
    /// The offset after the last page.
    offset: usize,
    /// The ids of the last page.
    anchors: BTreeSet<String>,
    is_done: bool,
}

fn count(api: &Api, query: &Value) -> Result<usize, Failure> {
    api.remote.query(&format!("{LIST}/count"), query).map(|Count { count }| count)
}

impl Roots {
    /// Those of these processes, or of all.
    pub(super) fn new(api: &Api, process_ids: &[String]) -> Result<Self, Failure> {
        let sorting = json!([{"sortBy": "instanceId", "sortOrder": "asc"}]);
        let mut query = json!({"rootProcessInstances": true, "sorting": sorting});
        if !process_ids.is_empty() {
            query["processDefinitionKeyIn"] = json!(process_ids);
        }
        let expected = count(api, &query)?;
        Ok(Self { query, expected, listed: 0, offset: 0, anchors: BTreeSet::new(), is_done: false })
    }

    /// The part that has been read if `waiting` of the listed instances have not.
    pub(super) fn progress(&self, waiting: usize) -> f64 {
        (self.listed.saturating_sub(waiting) as f64 / self.expected.max(1) as f64).min(1.0)
    }

    /// The next instances; `None` at the end. It fails there if their number has changed.
    pub(super) fn next_page(&mut self, api: &Api) -> Result<Option<Vec<ProcessInstance>>, Failure> {
        if self.is_done {
            let (expected, listed, now) = (self.expected, self.listed, count(api, &self.query)?);
            if (listed, now) == (expected, expected) {
                return Ok(None);
            }
            return Err(changed(format!(
                "the source has changed while it was read: it had {expected} root instances, has listed {listed}, \
                 and has {now} now"
            )));
        }
        let mut first = self.offset.saturating_sub(OVERLAP);
        for _ in 0..CAMUNDA7_STALLED_PAGES_MAX {
            let mut page: Vec<ProcessInstance> =
                api.remote.query(&page_path(LIST, first), &self.query)?;
            let (length, is_last) = (page.len(), page.len() < CAMUNDA7_PAGE_ROWS);
            let known = match page.iter().rposition(|it| self.anchors.contains(&it.id)) {
                Some(at) => at + 1,
                // If all anchors have ended, it starts again. A repeated instance is imported once.
                None if first == 0 => 0,
                None => {
                    first = first.saturating_sub(CAMUNDA7_PAGE_ROWS - OVERLAP);
                    continue;
                }
            };
            if known == length && !is_last {
                first += length - OVERLAP;
                continue;
            }
            self.anchors = page.iter().map(|it| it.id.clone()).collect();
            (self.offset, self.is_done) = (first + length, is_last);
            self.listed += length - known;
            if self.listed > 2 * self.expected + CAMUNDA7_PAGE_ROWS {
                break;
            }
            return Ok(Some(page.split_off(known)));
        }
        Err(changed("the source's pages of process instances do not fit together".to_owned()))
    }
}
