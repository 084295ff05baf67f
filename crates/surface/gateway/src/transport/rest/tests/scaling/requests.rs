//! The requests that are measured, and how each may grow.

use std::collections::BTreeMap;

use skep_search::{Field, FieldKind};
use skep_view::{Entity, entity};

use super::Growth::{Constant, History, Open, Terms};
use super::history::{Subject, succeed};
use super::routes::filled;
use super::*;

/// Requests without a body whose work is constant.
const CONSTANT: &[&str] = &[
    "GET /v1/topology",
    "GET /v2/topology",
    "GET /v2/status",
    "GET /v2/license",
    "GET /v2/authentication/me",
    "GET /v2/system/configuration",
    "GET /v2/system/usage-metrics?startTime=2000-01-01T00:00:00Z&endTime=2100-01-01T00:00:00Z",
    "GET /v2/jobs/statistics/global?from=2000-01-01T00:00:00Z&to=2100-01-01T00:00:00Z",
    "GET /v2/resources/{resourceKey}",
    "GET /v2/resources/{resourceKey}/content",
    "GET /v2/resources/{resourceKey}/content/binary",
    "GET /v2/forms/{formKey}",
    "GET /v2/global-task-listeners/{id}",
    "POST /v2/global-task-listeners/search",
    "POST /v2/cluster-variables/search",
    "POST /v2/process-definitions/startable/search",
    "GET /v2/process-definitions/{processDefinitionKey}",
    "GET /v2/process-definitions/{processDefinitionKey}/xml",
    "GET /v2/process-definitions/{processDefinitionKey}/connectors",
    "GET /v2/process-definitions/{processDefinitionKey}/form",
    "POST /v2/process-definitions/{processDefinitionKey}/variable-names/search",
    "GET /v2/process-instances/{processInstanceKey}",
    "GET /v2/process-instances/{processInstanceKey}/call-hierarchy",
    "GET /v2/process-instances/{processInstanceKey}/sequence-flows",
    "GET /v2/process-instances/{processInstanceKey}/statistics/element-instances",
    "GET /v2/process-instances/{processInstanceKey}/statistics/wait-states",
    "GET /v2/process-instances/{processInstanceKey}/steps/coverage",
    "POST /v2/process-instances/{processInstanceKey}/steps/search",
    "POST /v2/process-instances/{processInstanceKey}/incidents/search",
    "GET /v2/element-instances/{elementInstanceKey}",
    "POST /v2/element-instances/{elementInstanceKey}/incidents/search",
    "POST /v2/element-instances/wait-states/search",
    "POST /v2/buffered-messages/search",
    "GET /v2/buffered-messages/{messageKey}",
    "GET /v2/buffered-messages/{messageKey}/explanation",
    "GET /v2/variables/{variableKey}",
    "GET /v2/incidents/{incidentKey}",
    "GET /v2/user-tasks/{userTaskKey}",
    "GET /v2/user-tasks/{userTaskKey}/form",
    "POST /v2/user-tasks/{userTaskKey}/variables/search",
    "POST /v2/user-tasks/{userTaskKey}/effective-variables/search",
    "GET /v2/decision-definitions/{decisionDefinitionKey}",
    "GET /v2/decision-definitions/{decisionDefinitionKey}/xml",
    "GET /v2/decision-requirements/{decisionRequirementsKey}",
    "GET /v2/decision-requirements/{decisionRequirementsKey}/xml",
    "GET /v2/decision-instances/{decisionEvaluationInstanceKey}",
    "GET /v2/batch-operations/{batchOperationKey}",
    "GET /console/api/instances/{processInstanceKey}",
    "GET /console/api/user-tasks/{userTaskKey}/documentation",
    "GET /console/api/rates",
];

/// Keys that many instances share.
const SHARED_KEYS: &[&str] = &[
    "processDefinitionKey",
    "decisionDefinitionKey",
    "rootDecisionDefinitionKey",
    "decisionRequirementsKey",
];

struct Requests {
    /// Values for the parameters of paths, and for filters that a row does not show.
    known: BTreeMap<String, Value>,
    reads: Vec<Read>,
}

pub(super) async fn all(engine: &Engine, subject: &Subject) -> Vec<Read> {
    let listener = json!({"id": "audit", "type": "audit", "eventTypes": ["updating"]});
    succeed(engine, "/v2/global-task-listeners", listener).await;
    succeed(
        engine,
        "/v2/cluster-variables/tenants/%3Cdefault%3E",
        json!({"name": "fee", "value": 1}),
    )
    .await;
    let mut rows = Vec::new();
    for entity in entity::ALL.iter().filter(|it| {
        !["user-task-variables", "batch-operation-parts", "audit-logs"].contains(&it.name)
    }) {
        let filter = match entity.name {
            _ if entity.is_everywhere => json!({}),
            "element-instances" => json!({"elementId": "rare-job"}),
            _ => json!({"processInstanceKey": subject.instance}),
        };
        let mut found =
            succeed(engine, &format!("/v2/{}/search", entity.name), json!({"filter": filter}))
                .await;
        rows.push((*entity, found["items"][0].take()));
    }
    let mut requests = Requests { known: BTreeMap::new(), reads: Vec::new() };
    // The first that shows a field has its value: the instance's own, and the element with the incident.
    for (_, row) in rows.iter().filter(|(entity, _)| !entity.is_everywhere).chain(&rows) {
        for (name, value) in
            row.as_object().expect("a row").iter().filter(|(_, value)| !value.is_null())
        {
            requests.known.entry(name.clone()).or_insert_with(|| value.clone());
        }
    }
    let call = succeed(
        engine,
        "/v2/element-instances/search",
        json!({"filter": {"elementId": "rare-call"}}),
    )
    .await;
    for (name, value) in [
        ("id", json!("audit")),
        ("*list", json!("process-instances")),
        ("batchOperationId", json!(subject.operation)),
        ("elementId", json!("rare-job")),
        ("elementInstanceScopeKey", json!(subject.instance)),
        ("parentProcessInstanceKey", json!(subject.instance)),
        ("parentElementInstanceKey", call["items"][0]["elementInstanceKey"].clone()),
    ] {
        requests.known.insert(name.to_owned(), value);
    }
    for route in CONSTANT {
        requests.add(route, Value::Null, Constant);
    }
    for (entity, row) in &rows {
        requests.every_field(entity, row);
    }
    let of_subject = json!({"filter": {"processInstanceKey": subject.instance}});
    requests.agents(&succeed(engine, "/v2/agent-instances/search", of_subject).await["items"][0]);
    requests.search("timers", json!({}), Constant).finds = false;
    requests.search("imported-keys", json!({}), History);
    requests.search(
        "imported-keys",
        json!({"source": "old", "sourceKey": format!("old-{N}-0")}),
        Constant,
    );
    requests.statistics();
    requests.analytics(engine.gateway.node().now_ms());
    requests.lists(subject);
    requests.of_variables(subject);
    requests.reads
}

impl Requests {
    fn add(&mut self, route: &str, body: Value, growth: Growth) -> &mut Read {
        let (_, path) = route.split_once(' ').unwrap();
        let uri = filled(path, |name| self.known[name].as_str().unwrap().to_owned());
        let route = route.split('?').next().unwrap().to_owned();
        self.reads.push(Read { route, uri, body, growth, finds: true });
        self.reads.last_mut().unwrap()
    }

    fn search(&mut self, list: &str, filter: Value, growth: Growth) -> &mut Read {
        self.add(&format!("POST /v2/{list}/search"), json!({"filter": filter}), growth)
    }

    fn agents(&mut self, agent: &Value) {
        for name in ["agentInstanceKey", "agentDefinitionKey"] {
            self.known.insert(name.to_owned(), agent[name].clone());
        }
        self.add("GET /v2/agent-definitions/{agentDefinitionKey}", Value::Null, Constant);
        self.add("GET /v2/agent-instances/{agentInstanceKey}", Value::Null, Constant);
        self.search("agent-definitions", json!({}), Constant);
        self.search("agent-instances", json!({}), History);
        for name in ["processInstanceKey", "rootProcessInstanceKey", "elementInstanceKeys"] {
            self.search("agent-instances", json!({name: agent[name]}), Constant);
        }
        self.search(
            "agent-instances/{agentInstanceKey}/history",
            json!({"commitStatus": "DISCARDED"}),
            Constant,
        );
    }

    /// Each declared filter alone, and each filter and order together with the key of an instance.
    fn every_field(&mut self, entity: &Entity, row: &Value) {
        let (list, instance) = (entity.name, self.known["processInstanceKey"].clone());
        let alone = if entity.is_everywhere { Constant } else { History };
        self.search(list, json!({}), alone);
        for field in entity.fields() {
            if field.sorts {
                let sort = json!([{"field": field.name, "order": "DESC"}]);
                self.search(list, json!({}), alone).body["sort"] = sort.clone();
                if !entity.is_everywhere {
                    self.search(list, json!({"processInstanceKey": instance}), Constant).body["sort"] =
                        sort;
                }
            }
            if !field.filters || matches!(field.kind, FieldKind::Or) {
                continue;
            }
            let value = self.value(&field, row);
            let is_key = matches!(field.kind, FieldKind::Key | FieldKind::OpaqueKey)
                && !SHARED_KEYS.contains(&field.name);
            if !entity.is_everywhere
                && (is_key
                    || ["elementId", "businessId", "decisionEvaluationInstanceKey"]
                        .contains(&field.name))
            {
                self.search(list, json!({field.name: value}), Constant);
                self.search(
                    list,
                    json!({field.name: {"$in": [value, "1", "2", "3", "4", "5"]}}),
                    Constant,
                );
            } else {
                self.search(list, json!({field.name: value}), alone).finds = false;
            }
            if entity.is_everywhere || field.name == "processInstanceKey" {
                continue;
            }
            let common = if field.name == "elementId" { json!("common-job") } else { value };
            let has_operators = !matches!(field.kind, FieldKind::All | FieldKind::Variables);
            let presence = [true, false]
                .map(|it| json!({"$exists": it}))
                .into_iter()
                .filter(|_| has_operators);
            for wanted in presence.chain([common]) {
                self.search(
                    list,
                    json!({field.name: wanted, "processInstanceKey": instance}),
                    Constant,
                )
                .finds = false;
            }
        }
    }

    /// What the row has in a field, or else something that many have.
    fn value(&self, field: &Field, row: &Value) -> Value {
        let is_key = matches!(field.kind, FieldKind::Key | FieldKind::OpaqueKey);
        match field.kind {
            _ if !row[field.name].is_null() => row[field.name].clone(),
            _ if is_key || field.name == "elementId" => {
                self.known.get(field.name).cloned().unwrap_or_else(|| json!("1"))
            }
            FieldKind::Choice(names) => json!(names[0]),
            FieldKind::Time => json!({"$gte": "2000-01-01T00:00:00Z"}),
            FieldKind::Boolean => json!(true),
            FieldKind::Integer => json!(1),
            FieldKind::All => json!(["common"]),
            FieldKind::Variables => json!([{"name": "a", "value": "\"a\""}]),
            _ => json!("common"),
        }
    }

    /// Whole days around now.
    fn analytics(&mut self, now_ms: i64) {
        const DAY_MS: i64 = 86_400_000;
        let [from, to] = [-1, 2].map(|days| skep_env::rfc3339((now_ms / DAY_MS + days) * DAY_MS));
        let path = "/v2/process-definitions/{processDefinitionKey}/statistics/analytics";
        self.add(&format!("GET {path}?from={from}&to={to}&resolution=P1D"), Value::Null, Constant);
    }

    fn statistics(&mut self) {
        let ever = json!({"from": "2000-01-01T00:00:00Z", "to": "2100-01-01T00:00:00Z", "jobType": "rare"});
        for path in ["by-types", "by-workers", "errors", "time-series"] {
            self.add(
                &format!("POST /v2/jobs/statistics/{path}"),
                json!({"filter": ever}),
                Constant,
            )
            .finds = false;
        }
        let elements = "process-definitions/{processDefinitionKey}/statistics/element-instances";
        // The hash of the message "rare".
        let rare = json!({"errorHashCode": 3_493_026});
        for (path, filter, growth) in [
            (elements, json!({}), Open),
            (elements, json!({"state": {"$in": ["ACTIVE", "SUSPENDED"]}}), Open),
            (elements, json!({"elementId": "rare-job"}), Constant),
            (elements, json!({"processInstanceKey": self.known["processInstanceKey"]}), Constant),
            (elements, json!({"state": "TERMINATED"}), History),
            ("process-definitions/statistics/process-instances", json!({}), Open),
            (
                "process-definitions/statistics/process-instances-by-version",
                json!({"processDefinitionId": "p"}),
                Open,
            ),
            ("process-definitions/statistics/message-subscriptions", json!({}), Open),
            ("incidents/statistics/process-instances-by-error", json!({}), Open),
            ("incidents/statistics/process-instances-by-cause", json!({}), Open),
            (
                "incidents/statistics/process-instances-by-cause",
                json!({"elementId": "common-job"}),
                Open,
            ),
            ("incidents/statistics/process-instances-by-definition", rare, Constant),
        ] {
            self.add(&format!("POST /v2/{path}"), json!({"filter": filter}), growth);
        }
        self.add("GET /console/api/cluster", Value::Null, Open);
    }

    /// The lists of the console and of the CLI.
    fn lists(&mut self, subject: &Subject) {
        let running = json!({"$in": ["ACTIVE", "SUSPENDED"]});
        let open = json!({"$in": ["CREATED", "ASSIGNING", "UPDATING", "CREATING", "COMPLETING"]});
        let these = json!({"$in": [subject.instance, "1", "2", "3", "4", "5"]});
        let either =
            json!([{"processInstanceKey": subject.instance}, {"businessId": subject.order}]);
        let (instances, elements, tasks) = ("process-instances", "element-instances", "user-tasks");
        for (list, newest, filter, growth) in [
            (instances, "startDate", json!({"state": running}), Open),
            (
                instances,
                "startDate",
                json!({"state": running, "processDefinitionId": "p", "processDefinitionVersion": 1}),
                Open,
            ),
            (
                instances,
                "startDate",
                json!({"state": running, "processDefinitionKey": self.known["processDefinitionKey"]}),
                Open,
            ),
            (
                instances,
                "startDate",
                json!({"state": running, "elementId": "common-job", "elementInstanceState": "ACTIVE"}),
                Open,
            ),
            (
                instances,
                "startDate",
                json!({"state": running, "hasIncident": true, "elementId": "common-job", "elementInstanceState": "ACTIVE", "hasElementInstanceIncident": true}),
                Open,
            ),
            (
                instances,
                "startDate",
                json!({"state": running, "hasIncident": true, "incidentErrorHashCode": 3_493_026}),
                Open,
            ),
            (instances, "startDate", json!({"hasIncident": true}), Open),
            (instances, "startDate", json!({"errorMessage": "common"}), Open),
            (
                instances,
                "startDate",
                json!({"state": "TERMINATED", "elementId": "common-job"}),
                History,
            ),
            (instances, "startDate", json!({"businessId": {"$like": "*order*"}}), History),
            (instances, "startDate", json!({"state": running, "$or": either}), Constant),
            (
                elements,
                "startDate",
                json!({"processInstanceKey": these, "state": "ACTIVE", "type": {"$neq": "PROCESS"}}),
                Constant,
            ),
            (elements, "startDate", json!({"elementId": "common-job", "state": "ACTIVE"}), Open),
            (
                "incidents",
                "creationTime",
                json!({"processInstanceKey": these, "state": "ACTIVE"}),
                Constant,
            ),
            (
                "incidents",
                "creationTime",
                json!({"errorMessage": "common", "state": "ACTIVE"}),
                Open,
            ),
            (
                "incidents",
                "creationTime",
                json!({"elementId": "common-job", "state": "ACTIVE"}),
                Open,
            ),
            ("jobs", "jobKey", json!({"elementId": {"$like": "rare-job"}}), Constant),
            ("jobs", "jobKey", json!({"state": "FAILED"}), Open),
            ("jobs", "jobKey", json!({"type": "rare", "state": "FAILED"}), Constant),
            (
                "jobs",
                "jobKey",
                json!({"elementId": "common-job", "endTime": {"$exists": false}}),
                Open,
            ),
            (tasks, "priority", json!({"state": open}), Open),
            (
                tasks,
                "priority",
                json!({"state": open, "assignee": "ada", "candidateGroup": "office"}),
                Open,
            ),
            (tasks, "priority", json!({"state": "CREATED", "elementId": "common-task"}), Open),
            (tasks, "completionDate", json!({"state": "COMPLETED"}), History),
            (
                "message-subscriptions",
                "messageSubscriptionKey",
                json!({"messageSubscriptionState": "CREATED"}),
                Open,
            ),
            (
                "message-subscriptions",
                "messageSubscriptionKey",
                json!({"messageSubscriptionState": "CREATED", "messageName": "n", "correlationKey": subject.order}),
                Open,
            ),
            (
                "variables",
                "name",
                json!({"scopeKey": these, "name": {"$in": ["a", "b"]}}),
                Constant,
            ),
            ("batch-operations", "startDate", json!({}), History),
            (
                "batch-operations",
                "startDate",
                json!({"batchOperationKey": subject.operation}),
                Constant,
            ),
        ] {
            self.search(list, filter, growth).body["sort"] =
                json!([{"field": newest, "order": "DESC"}]);
        }
        // The history has only other jobs.
        for state in ["CREATED", "COMPLETED"] {
            self.search("job-based-user-tasks", json!({"state": state}), Constant).finds = false;
        }
        self.search(instances, json!({"hasRetriesLeft": true}), Open).finds = false;
        self.search(
            "batch-operation-items",
            json!({"batchOperationKey": subject.operation, "state": "FAILED"}),
            Constant,
        )
        .finds = false;
        let search = format!("%7B%22filter%22:%7B%22businessId%22:%22{}%22%7D%7D", subject.order);
        self.add("GET /console/api/csv/{*list}", Value::Null, Constant).uri +=
            &format!("?search={search}");
        // All batch operations find their items in the same way.
        let none = json!({"filter": {"businessId": "nobody's"}});
        self.add("POST /v2/process-instances/resumption", none, Constant);
    }

    fn of_variables(&mut self, subject: &Subject) {
        let order = json!(subject.order).to_string();
        let is = |name: &str, value: Value| json!([{"name": name, "value": value}]);
        let (by_order, by_path) = (is("orderId", json!(order)), is("customer.id", json!(order)));
        let large = is("amount", json!({"$gte": "10"}));
        for (list, filter, growth) in [
            ("process-instances", json!({"variables": by_order}), Terms),
            ("process-instances", json!({"variables": by_order, "state": "ACTIVE"}), Terms),
            ("process-instances", json!({"variables": by_path}), History),
            ("process-instances", json!({"variables": large}), History),
            ("process-instances", json!({"variables": large, "state": "ACTIVE"}), Open),
            (
                "process-instances",
                json!({"variables": by_path, "businessId": subject.order}),
                Constant,
            ),
            (
                "process-instances",
                json!({"variables": [by_order[0], {"name": "a", "value": "\"a\""}]}),
                Terms,
            ),
            ("user-tasks", json!({"processInstanceVariables": by_order}), Terms),
            ("user-tasks", json!({"localVariables": is("local", json!(order))}), Terms),
            ("user-tasks", json!({"processInstanceVariables": large, "state": "CREATED"}), Open),
            ("variables", json!({"name": "orderId", "value": order}), Terms),
        ] {
            self.search(list, filter, growth);
        }
    }
}
