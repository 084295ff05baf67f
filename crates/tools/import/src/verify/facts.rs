//! Facts that a reader takes from the rows of its source without converting them, and that the copy must have too.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use skep_rest_model::hierarchy::Hierarchy;

use super::compare::{is_same, shown};
use crate::tree;

/// What holds for one process instance.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fact {
    /// An element instance with this key and element id.
    Active(String, String),
    /// A token waits at this gateway.
    Token(String),
    /// Some scope has a variable of this name, with this JSON unless it is converted.
    Variable(String, Option<String>),
    /// The timer of an event is due at this time.
    Timer(String, i64),
    /// An event waits, for a message or a signal of this name.
    Subscription(String, Option<String>),
    /// The assignee and the due date of the user task with this key.
    Task(String, String, Option<i64>),
    /// So many completions of this activity can be compensated.
    Compensable(String, usize),
}

/// The facts of each process instance, by its key.
pub(crate) type Facts = BTreeMap<String, Vec<Fact>>;

impl Fact {
    fn describe(&self) -> String {
        let date = |ms: i64| skep_env::rfc3339(ms);
        match self {
            Self::Active(key, id) => format!("'{id}' ({key}) is active"),
            Self::Token(id) => format!("a token waits at '{id}'"),
            Self::Variable(name, None) => format!("there is a variable '{name}'"),
            Self::Variable(name, Some(json)) => format!("the variable '{name}' is {}", shown(json)),
            Self::Timer(id, due_ms) => format!("the timer '{id}' is due at {}", date(*due_ms)),
            Self::Subscription(id, None) => format!("'{id}' waits for its event"),
            Self::Subscription(id, Some(name)) => format!("'{id}' waits for '{name}'"),
            Self::Task(key, assignee, due_ms) => {
                let due = due_ms.map_or_else(
                    || "no due date".to_owned(),
                    |it| format!("the due date {}", date(it)),
                );
                format!("the user task {key} has the assignee '{assignee}' and {due}")
            }
            Self::Compensable(id, count) => {
                format!("{count} completions of '{id}' can be compensated")
            }
        }
    }
}

/// The facts of one process instance of the copy, each with how often it holds.
#[derive(Default)]
struct Found<'a> {
    facts: BTreeMap<Fact, usize>,
    variables: BTreeMap<String, BTreeSet<&'a str>>,
}

fn of_copy(copy: &Hierarchy) -> BTreeMap<&str, Found<'_>> {
    let mut all = BTreeMap::<&str, Found<'_>>::new();
    let nodes = tree::nodes(copy);
    for node in &nodes {
        let (element, mut variables) = (node.element, Vec::from_iter(node.variables.clone()));
        let mut facts = vec![Fact::Active(element.key.clone(), element.element_id.clone())];
        facts.extend(element.tokens.iter().map(|it| Fact::Token(it.gateway_id.clone())));
        for it in element.subscriptions.iter().filter(|it| !it.closed) {
            let due = it
                .timer
                .iter()
                .flat_map(|it| &it.due_date)
                .filter_map(|it| skep_env::parse_rfc3339(&it.0));
            facts.extend(due.map(|due_ms| Fact::Timer(it.element_id.clone(), due_ms)));
            facts.push(Fact::Subscription(it.element_id.clone(), it.name.clone()));
        }
        facts.extend(element.user_task.iter().map(|it| {
            let due_ms = skep_env::parse_rfc3339(&it.attributes.due_date);
            Fact::Task(it.key.clone(), it.attributes.assignee.clone(), due_ms)
        }));
        let mut compensable = BTreeMap::<&str, usize>::new();
        for it in element.process.iter().flat_map(|it| &it.compensations) {
            *compensable.entry(&it.element_id).or_default() +=
                usize::from(it.handler_key.is_empty());
            variables.extend(tree::members(it.variables.as_ref()));
        }
        facts.extend(
            compensable.into_iter().map(|(id, count)| Fact::Compensable(id.to_owned(), count)),
        );
        let found = all.entry(&nodes[node.instance].element.key).or_default();
        facts.into_iter().for_each(|fact| *found.facts.entry(fact).or_default() += 1);
        for (name, value) in variables {
            found.variables.entry(name).or_default().insert(value.get());
        }
    }
    all
}

/// One sentence for each fact that the copy lacks.
pub(super) fn differences(source: &Facts, copy: &Hierarchy) -> Vec<String> {
    if source.is_empty() {
        return Vec::new();
    }
    // An event that has occurred since the import waits as a step.
    let fired: BTreeSet<&str> = copy.steps.iter().map(|it| it.element_id.as_str()).collect();
    let (mut copies, mut missing) = (of_copy(copy), Vec::new());
    for (key, facts) in source {
        let found = copies.entry(key).or_default();
        let parse = |json: &str| json.parse::<Value>().ok();
        for fact in facts {
            let holds = match (fact, found.facts.get_mut(fact)) {
                (_, Some(count @ 1..)) => {
                    *count -= 1;
                    true
                }
                (Fact::Variable(name, json), _) => {
                    found.variables.get(name).is_some_and(|values| {
                        let Some(json) = json.as_deref().filter(|it| !values.contains(it)) else {
                            return true;
                        };
                        parse(json).is_some_and(|value| {
                            values.iter().filter_map(|it| parse(it)).any(|it| is_same(&value, &it))
                        })
                    })
                }
                (Fact::Timer(id, _) | Fact::Subscription(id, _), _) => fired.contains(id.as_str()),
                _ => false,
            };
            if !holds {
                missing.push(format!(
                    "in the source's instance {key}, {}, but not here",
                    fact.describe()
                ));
            }
        }
    }
    missing
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_fact_is_looked_for_in_the_copy() {
        let copy = r#"{"elements": [
            {"key": "1", "process": {"id": "p", "compensations": [{"elementId": "trip"}, {"elementId": "trip"}]},
             "variables": {"n": 1.0}, "tokens": [{"gatewayId": "join"}]},
            {"key": "2", "parentKey": "1", "elementId": "a", "userTask": {"key": "3", "attributes": {"assignee": "ada"}},
             "subscriptions": [{"elementId": "m", "name": "paid"}, {"elementId": "t", "timer": {"dueDate": "1970-01-01T00:00:01Z"}}]}
        ]}"#;
        let copy = serde_json::from_str(copy).unwrap();
        let s = str::to_owned;
        for (right, wrong) in [
            (Fact::Active(s("2"), s("a")), Fact::Active(s("2"), s("b"))),
            (Fact::Token(s("join")), Fact::Token(s("join"))),
            (Fact::Variable(s("n"), Some(s("1"))), Fact::Variable(s("n"), Some(s("2")))),
            (Fact::Variable(s("n"), None), Fact::Variable(s("x"), None)),
            (Fact::Timer(s("t"), 1000), Fact::Timer(s("t"), 2000)),
            (
                Fact::Subscription(s("m"), Some(s("paid"))),
                Fact::Subscription(s("m"), Some(s("sent"))),
            ),
            (Fact::Task(s("3"), s("ada"), None), Fact::Task(s("3"), s("bob"), None)),
            (Fact::Compensable(s("trip"), 2), Fact::Compensable(s("trip"), 1)),
        ] {
            let found = differences(&Facts::from([(s("1"), vec![right, wrong.clone()])]), &copy);
            assert!(found.len() == 1 && found[0].contains(&wrong.describe()), "{found:?}");
        }
    }
}
