//! The differences between a hierarchy in its source and the imported copy.
//!
//! Every field must be equal, unless the source omits one that the engine derives.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::{Map, Value};
use skep_protocol::Header;
use skep_rest_model::hierarchy::{
    Hierarchy, HierarchyElement, HierarchyStep, HierarchySubscription, StepType,
};

use crate::limits::SHOWN_VALUE_CHARS_MAX;

/// The fields of an element that the engine fills in when they are absent.
const DERIVABLE: &str = "startDate loopCounter process.version multiInstance multiInstance.count multiInstance.items \
    multiInstance.started multiInstance.completed multiInstance.outputs subscriptions.name subscriptions.correlationKey \
    subscriptions.timer subscriptions.timer.dueDate subscriptions.timer.repetitions subscriptions.timer.anchorDate job \
    job.key job.type job.retries job.priority job.headers job.listenerIndex job.incident.key job.incident.creationDate \
    userTask userTask.key userTask.creationDate userTask.headers userTask.formId userTask.formVersion \
    userTask.externalFormReference userTask.attributes.priority userTask.change.attributes \
    userTask.change.attributes.priority incident.key incident.creationDate incident.retry";

/// One sentence for each difference. `inputs` has the element key and the name of each variable that the engine may add.
pub(super) fn differences(
    source: &Hierarchy,
    copy: &Hierarchy,
    inputs: &BTreeSet<(&str, &str)>,
) -> Vec<String> {
    let known: BTreeSet<_> = source.steps.iter().map(identity).collect();
    let (mut steps, new): (Vec<_>, Vec<_>) =
        copy.steps.iter().partition(|it| known.contains(&identity(it)));
    // Events reach a suspended instance too, and wait there as steps.
    let triggers =
        new.iter().filter(|it| matches!(it.r#type, StepType::Trigger | StepType::FireCondition));
    let triggered: BTreeSet<&str> = triggers.map(|it| it.element_key.as_str()).collect();

    let mut found = Vec::new();
    let mut copies: BTreeMap<&str, _> =
        copy.elements.iter().map(|it| (it.key.as_str(), it)).collect();
    for element in &source.elements {
        let Some(copy) = copies.remove(element.key.as_str()) else {
            found.push(format!("{} is active only in the source", describe(element)));
            continue;
        };
        let (mut element, mut copy) = (element.clone(), copy.clone());
        let subject = describe(&element);
        align(&mut element, &mut copy);
        align_subscriptions(&mut element.subscriptions, &mut copy.subscriptions);
        if triggered.contains(element.key.as_str()) {
            copy.subscriptions.clone_from(&element.subscriptions);
        }
        let is_iteration = copy.loop_counter > 0;
        let is_added = &|name: &str| is_iteration || inputs.contains(&(element.key.as_str(), name));
        Comparison { subject, is_added, found: &mut found }.run("", &element, &copy);
    }
    found.extend(copies.into_values().map(|it| format!("{} is active only here", describe(it))));

    let mut source_steps: Vec<_> = source.steps.iter().collect();
    source_steps.sort_by_key(|it| identity(it));
    steps.sort_by_key(|it| identity(it));
    let subject = "the hierarchy".to_owned();
    Comparison { subject, is_added: &|_| false, found: &mut found }.run(
        "steps",
        &source_steps,
        &steps,
    );
    found
}

fn identity(step: &HierarchyStep) -> (&str, u8, &str) {
    (&step.element_key, step.r#type as u8, &step.element_id)
}

fn describe(element: &HierarchyElement) -> String {
    let id = element.process.as_ref().map_or(&element.element_id, |it| &it.id);
    format!("'{id}' ({})", element.key)
}

/// Removes what an import does not keep, and orders what has no order.
fn align(source: &mut HierarchyElement, copy: &mut HierarchyElement) {
    // The same text needs no parsing.
    if source.variables == copy.variables {
        (source.variables, copy.variables) = (None, None);
    }
    let knows_flows = source.tokens.iter().all(|it| !it.flow_id.is_empty());
    if let Some(job) = &mut source.job {
        // The backoff may have ended.
        if copy.job.as_ref().is_some_and(|it| it.retry_date.is_none()) {
            job.retry_date = None;
        }
        if let Some(headers) = &mut job.headers {
            headers.0.retain(|(key, value)| {
                !skep_engine::has_local_key(&Header { key: key.clone(), value: value.clone() })
            });
        }
    }
    for element in [source, copy] {
        if !knows_flows {
            element.tokens.iter_mut().for_each(|it| it.flow_id.clear());
        }
        element.tokens.sort_by_key(|it| (it.gateway_id.clone(), it.flow_id.clone()));
        if let Some(incident) = &mut element.incident {
            if incident.variable_scope_key == element.key {
                incident.variable_scope_key.clear();
            }
            incident.retry.iter_mut().for_each(|it| it.element_key.clear());
        }
        if let Some(process) = &mut element.process {
            element.element_id.clear();
            process.terminate_after.sort();
            for compensation in &mut process.compensations {
                compensation.key.clear();
                compensation.parent_key.clear();
            }
        }
    }
}

/// Leaves those of the events that the source lists, in the same order.
fn align_subscriptions(
    source: &mut Vec<HierarchySubscription>,
    copy: &mut Vec<HierarchySubscription>,
) {
    let mut copies: BTreeMap<String, _> =
        copy.drain(..).map(|it| (it.element_id.clone(), it)).collect();
    for mut given in std::mem::take(source) {
        let closed = HierarchySubscription {
            element_id: given.element_id.clone(),
            closed: true,
            ..HierarchySubscription::default()
        };
        let mut found = copies.remove(&given.element_id).unwrap_or(closed);
        // The engine has derived from its firings that a timer is over.
        let is_over =
            given.timer.as_ref().is_some_and(|it| it.firings > 0 && it.due_date.is_none());
        if found.closed && (given.closed || is_over) {
            continue;
        }
        if let Some(timer) = &mut given.timer {
            // These only tell the engine how to derive the due date.
            timer.firings = 0;
            timer.anchor_date.take_if(|_| timer.due_date.is_none());
        }
        given.key.clear();
        found.key.clear();
        source.push(given);
        copy.push(found);
    }
}

/// The comparison of one element.
struct Comparison<'a> {
    subject: String,
    /// Whether the engine adds a variable: an input, or the counter and the elements of an iteration.
    is_added: &'a dyn Fn(&str) -> bool,
    found: &'a mut Vec<String>,
}

impl Comparison<'_> {
    fn run<T: Serialize>(mut self, path: &str, source: &T, copy: &T) {
        match (serde_json::to_value(source), serde_json::to_value(copy)) {
            (Ok(source), Ok(copy)) => self.field((path, path), &source, &copy),
            (Err(error), _) | (_, Err(error)) => {
                self.found.push(format!("{} cannot be compared: {error}", self.subject));
            }
        }
    }

    /// `path` names the field in the format, and `label` also the list items. An absent field is null.
    fn field(&mut self, (path, label): (&str, &str), source: &Value, copy: &Value) {
        if source.is_null() && DERIVABLE.split(' ').any(|it| it == path) {
            return;
        }
        let name = path.rsplit('.').next().unwrap_or_default();
        let is_equal = match (name, source, copy) {
            ("variables" | "headers", ..) => return self.entries((path, label), source, copy),
            ("attributes", ..) | (_, Value::Object(_), Value::Object(_)) => {
                let join = |outer: &str, name: &str| match outer {
                    "" => name.to_owned(),
                    outer => format!("{outer}.{name}"),
                };
                for name in names(source, copy) {
                    self.field((&join(path, name), &join(label, name)), &source[name], &copy[name]);
                }
                return;
            }
            (
                "subscriptions" | "compensations" | "steps",
                Value::Array(items),
                Value::Array(copies),
            ) if items.len() == copies.len() => {
                for (item, copy) in items.iter().zip(copies) {
                    let id =
                        item["elementId"].as_str().or(item["type"].as_str()).unwrap_or_default();
                    self.field((path, &format!("{label}[{id}]")), item, copy);
                }
                return;
            }
            ("outputs", Value::Array(items), Value::Array(copies)) => {
                // The engine fills it up with nulls.
                let at =
                    |list: &[Value], index: usize| list.get(index).cloned().unwrap_or_default();
                (0..items.len().max(copies.len()))
                    .all(|it| is_same(&at(items, it), &at(copies, it)))
            }
            (_, Value::String(one), Value::String(other)) if name.ends_with("Date") => {
                let instant = skep_env::parse_rfc3339(one);
                one == other || (instant.is_some() && instant == skep_env::parse_rfc3339(other))
            }
            _ => is_same(source, copy),
        };
        if !is_equal {
            let [source, copy] = [source, copy].map(|it| Some(it).filter(|it| !it.is_null()));
            self.differs(label, source, copy);
        }
    }

    /// Compares variables or headers by name.
    fn entries(&mut self, (path, label): (&str, &str), source: &Value, copy: &Value) {
        for name in names(source, copy) {
            match (source.get(name), copy.get(name)) {
                (Some(one), Some(other)) if is_same(one, other) => {}
                (None, _) if path == "variables" && (self.is_added)(name) => {}
                (one, other) => self.differs(&format!("{label}.{name}"), one, other),
            }
        }
    }

    fn differs(&mut self, label: &str, source: Option<&Value>, copy: Option<&Value>) {
        let [source, copy] = [source, copy]
            .map(|value| value.map_or_else(|| "absent".to_owned(), |it| shown(&it.to_string())));
        self.found
            .push(format!("{}: {label} is {source} in the source, and {copy} here", self.subject));
    }
}

pub(super) fn shown(json: &str) -> String {
    match json.char_indices().nth(SHOWN_VALUE_CHARS_MAX) {
        Some((end, _)) => format!("{}...", &json[..end]),
        None => json.to_owned(),
    }
}

/// The members of two values that are objects or absent.
fn names<'a>(one: &'a Value, other: &'a Value) -> BTreeSet<&'a str> {
    let objects = [one, other].into_iter().filter_map(Value::as_object);
    objects.flat_map(Map::keys).map(String::as_str).collect()
}

/// Equality in which `1` is `1.0`, and members have no order.
pub(super) fn is_same(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Number(one), Value::Number(other)) if one.is_f64() || other.is_f64() => {
            one.as_f64() == other.as_f64()
        }
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len()
                && one.iter().zip(other).all(|(one, other)| is_same(one, other))
        }
        (Value::Object(one), Value::Object(other)) => {
            one.len() == other.len()
                && one.iter().all(|(name, one)| other.get(name).is_some_and(|it| is_same(one, it)))
        }
        _ => one == other,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn compare(source: Value, copy: Value, steps: Value) -> Vec<String> {
        let hierarchy = |mut element: Value, steps: Value| -> Hierarchy {
            (element["key"], element["elementId"]) = (json!("7"), json!("pay"));
            serde_json::from_str(&json!({"elements": [element], "steps": steps}).to_string())
                .unwrap()
        };
        differences(&hierarchy(source, json!([])), &hierarchy(copy, steps), &BTreeSet::new())
    }

    #[test]
    fn derived_values_and_other_notations_are_no_differences() {
        let source = json!({
            "startDate": "2025-03-01T13:00:00+01:00",
            "variables": {"a": 1.0, "b": {"x": 1, "y": 2}},
            "tokens": [{"gatewayId": "b"}, {"gatewayId": "a"}],
            "subscriptions": [{"elementId": "late", "key": "1", "timer": {"firings": 2}}],
            "job": {"retries": 1, "headers": {"linkedResources": "[]"}},
            "userTask": {},
        });
        let copy = json!({
            "startDate": "2025-03-01T12:00:00.000Z",
            "loopCounter": 2,
            "variables": {"b": {"y": 2, "x": 1}, "a": 1, "loopCounter": 2},
            "tokens": [{"gatewayId": "a", "flowId": "f"}, {"gatewayId": "b", "flowId": "g"}],
            "subscriptions": [
                {"elementId": "paid", "name": "m"},
                {"elementId": "late", "key": "9", "timer": {"dueDate": "2030-01-01T00:00:00Z"}},
            ],
            "job": {"key": "new-3", "type": "pay", "retries": 1, "headers": {}},
            "userTask": {"attributes": {"priority": 50}},
        });
        assert_eq!(compare(source, copy, json!([])), [""; 0]);
    }

    #[test]
    fn every_difference_is_listed_in_both_directions() {
        let source = json!({
            "variables": {"a": null, "b": 1},
            "subscriptions": [{"elementId": "paid", "correlationKey": "x"}],
            "job": {"retries": 1},
            "userTask": {},
        });
        let copy = json!({
            "variables": {"b": 2, "c": 3},
            "subscriptions": [{"elementId": "paid", "correlationKey": "y"}],
            "job": {"retries": 3},
            "userTask": {"attributes": {"assignee": "ada"}},
        });
        let found = compare(source, copy, json!([]));
        assert_eq!(
            Vec::from_iter(found.iter().map(|it| it.strip_prefix("'pay' (7): ").unwrap())),
            [
                "job.retries is 1 in the source, and 3 here",
                r#"subscriptions[paid].correlationKey is "x" in the source, and "y" here"#,
                r#"userTask.attributes.assignee is absent in the source, and "ada" here"#,
                "variables.a is null in the source, and absent here",
                "variables.b is 1 in the source, and 2 here",
                "variables.c is absent in the source, and 3 here",
            ]
        );
    }

    #[test]
    fn a_timer_that_has_fired_into_a_held_step_is_no_difference() {
        let source = json!({"subscriptions": [{"elementId": "late", "timer": {"dueDate": "2020-01-01T00:00:00Z"}}]});
        let copy = json!({"subscriptions": [{"elementId": "late", "closed": true}]});
        assert!(!compare(source.clone(), copy.clone(), json!([])).is_empty());
        let trigger = json!([{"type": "TRIGGER", "elementKey": "7", "elementId": "late"}]);
        assert_eq!(compare(source, copy, trigger), [""; 0]);
    }
}
