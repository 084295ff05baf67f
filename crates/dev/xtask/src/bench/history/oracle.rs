//! The rows that the history must have at an hour, derived from the plan alone.
//!
//! Rows that differ only in keys, variables and minutes are one row with a count. Fields have the names of the API.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::calendar::date;
use super::filter;
use super::plan::{Plan, Process, Scenario};

/// Equal rows of a search.
pub(super) struct Row {
    pub(super) fields: Value,
    /// `None` for the light load, whose count is not planned.
    pub(super) count: Option<u64>,
}

/// The rows of each search, by the entity in its path.
pub(super) struct Oracle {
    pub(super) plan: Plan,
    /// The first hour that is not filled.
    pub(super) hour: u64,
    rows: BTreeMap<&'static str, Vec<Row>>,
}

impl Oracle {
    pub(super) fn at(plan: Plan, hour: u64) -> Self {
        let mut oracle = Self { plan, hour, rows: BTreeMap::new() };
        for start in 0..hour {
            let mut counts = BTreeMap::new();
            for number in plan.before(start)..plan.before(start + 1) {
                *counts.entry(plan.scenario(number)).or_insert(0) += 1;
            }
            for (scenario, count) in counts {
                oracle.add(scenario, start, Some(count));
            }
        }
        oracle.add(Scenario::immediate(Process::Heartbeat), hour, None);
        oracle
    }

    /// The rows that match a filter.
    pub(super) fn select(&self, entity: &str, filter: &Value) -> Result<Vec<&Row>, String> {
        let rows = self.rows.get(entity).ok_or_else(|| format!("the oracle has no {entity}"))?;
        let mut selected = Vec::new();
        for row in rows {
            if filter::matches(filter, &row.fields)? {
                selected.push(row);
            }
        }
        Ok(selected)
    }

    /// The number of planned rows that match a filter.
    pub(super) fn count(&self, entity: &str, filter: &Value) -> Result<u64, String> {
        Ok(self.select(entity, filter)?.iter().filter_map(|it| it.count).sum())
    }

    fn add(&mut self, scenario: Scenario, start: u64, count: Option<u64>) {
        let Scenario { process, has_incident, is_canceled, delay } = scenario;
        let end = delay.map(|it| start + it).filter(|it| *it < self.hour || count.is_none());
        let (started, ended) = (date(start), end.map(date));
        let by_state = |open, completed, canceled| match (end, is_canceled) {
            (None, _) => open,
            (_, false) => completed,
            (_, true) => canceled,
        };
        let state = by_state("ACTIVE", "COMPLETED", "TERMINATED");
        let is_failing = has_incident && end.is_none();
        let all = process.elements();
        let visited = if state == "COMPLETED" { all } else { &all[..all.len() - 1] };
        let waiting = all.len() - 2;
        let mut push = |entity, mut fields: Value| {
            fields["processDefinitionId"] = process.id().into();
            fields["tenantId"] = "<default>".into();
            self.rows.entry(entity).or_default().push(Row { fields, count });
        };
        // The two fields on element instances are those of the element in which it waits.
        let instance = json!({
            "state": state, "startDate": started, "endDate": ended, "hasIncident": is_failing,
            "processDefinitionName": process.id(), "processDefinitionVersion": 1, "elementId": visited,
            "elementInstanceState": state, "hasElementInstanceIncident": is_failing,
        });
        push("process-instances", instance);
        for (index, id) in visited.iter().enumerate() {
            let element = json!({
                "elementId": id,
                "state": if index == waiting { state } else { "COMPLETED" },
                "startDate": if index <= waiting { Some(&started) } else { ended.as_ref() },
                "endDate": if index < waiting { Some(&started) } else { ended.as_ref() },
            });
            push("element-instances", element);
        }
        if process.has_job() {
            let open = if has_incident { "FAILED" } else { "CREATED" };
            let job = json!({
                "state": by_state(open, "COMPLETED", "CANCELED"), "type": "work",
                "elementId": all[waiting], "creationTime": started, "endTime": ended,
            });
            push("jobs", job);
        }
        if has_incident {
            let incident = json!({
                "state": if is_failing { "ACTIVE" } else { "RESOLVED" }, "creationTime": started,
                "elementId": all[waiting], "errorType": "JOB_NO_RETRIES",
            });
            push("incidents", incident);
        }
        if process == Process::Claim {
            let task = json!({
                "state": by_state("CREATED", "COMPLETED", "CANCELED"), "creationDate": started,
                "completionDate": ended, "candidateGroup": "claims", "assignee": null,
            });
            push("user-tasks", task);
            let decision = json!({"decisionDefinitionId": "risk", "state": "EVALUATED", "evaluationDate": started});
            push("decision-instances", decision);
            self.add(Scenario::immediate(Process::Screening), start, count);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::calendar::HOURS;
    use super::*;

    #[test]
    fn it_has_every_instance_and_those_that_they_call() {
        let oracle = Oracle::at(Plan { instances: 20_000, seed: 1 }, HOURS);
        let count = |entity, filter| oracle.count(entity, &filter).unwrap();
        let called = count("process-instances", json!({"processDefinitionId": "screening"}));
        assert_eq!(count("process-instances", json!({})), 20_000 + called);
        assert_eq!(count("user-tasks", json!({})), called);
        assert_eq!(count("jobs", json!({"processDefinitionId": "recall"})), 5);
        assert!(oracle.count("jobs", &json!({"worker": "bench"})).is_err());
    }
}
