//! The requests that are measured: those of the console's pages, and other filters on keys, ids, states and dates.

use serde_json::{Value, json};

use super::calendar::date;
use super::oracle::Oracle;
use super::plan::{self, Process};
use super::request::{Expected, Request};
use super::sample::Sample;

const INSTANCES: &str = "process-instances";
const ELEMENTS: &str = "element-instances";

/// The requests of one row of the report.
pub(super) struct Group {
    pub(super) name: &'static str,
    /// The requests for a sample. Their names and their order do not depend on it.
    pub(super) requests: fn(&Oracle, &Sample) -> Requests,
}

type Requests = Result<Vec<Request>, String>;

/// Everything that has to answer without a scan.
pub(super) const GROUPS: [Group; 13] = [
    Group { name: "home page", requests: home },
    Group { name: "instances by state", requests: instances_by_state },
    Group { name: "instances by process or date", requests: instances_by_process_or_date },
    Group { name: "instances by element, id or variable", requests: instances_by_detail },
    Group { name: "diagram statistics", requests: diagrams },
    Group { name: "one instance or task", requests: one_instance },
    Group { name: "incidents", requests: incidents },
    Group { name: "tasks", requests: tasks },
    Group { name: "decisions", requests: decisions },
    Group { name: "analytics", requests: analytics },
    Group { name: "jobs", requests: jobs },
    Group { name: "elements", requests: elements },
    Group { name: "variables", requests: variables },
];

/// A day that has the same instances at both sizes.
fn second_day() -> Value {
    json!({"$gte": date(24), "$lt": date(48)})
}

fn running() -> Value {
    json!({"$in": ["ACTIVE", "SUSPENDED"]})
}

/// Each search by each field, in both directions.
fn in_all_orders(searches: &[Request], fields: &[&str]) -> Vec<Request> {
    let orders: Vec<_> =
        fields.iter().flat_map(|it| [format!("-{it}"), (*it).to_owned()]).collect();
    searches.iter().flat_map(|search| orders.iter().map(|it| search.sorted(it))).collect()
}

/// The searches in the orders of the console's list of instances.
fn instance_lists(filters: &[(&str, Value)]) -> Requests {
    let search = |(name, filter): &(&str, Value)| Request::search(name, INSTANCES, filter.clone());
    let fields =
        ["startDate", "endDate", "processInstanceKey", "businessId", "processDefinitionName"];
    Ok(in_all_orders(&filters.iter().map(search).collect::<Vec<_>>(), &fields))
}

fn home(oracle: &Oracle, _: &Sample) -> Requests {
    const FAILING: &str = "activeInstancesWithIncidentCount";
    const HEALTHY: &str = "activeInstancesWithoutIncidentCount";
    const BY_CAUSE: &str = "activeInstancesWithErrorCount";
    let open = |it| oracle.count(INSTANCES, &json!({"state": "ACTIVE", "hasIncident": it}));
    let (failing, healthy) = (open(true)?, open(false)?);
    let counts = Expected::Sums(vec![(json!({}), FAILING, failing), (json!({}), HEALTHY, healthy)]);
    let path = "/v2/process-definitions/statistics/process-instances";
    let processes = Request::new("active instances", path, json!({}), counts);
    let counts = Expected::Sums(vec![(json!({}), FAILING, failing)]);
    let filter = json!({"filter": {"processDefinitionId": "order"}});
    let versions = Request::new("versions", &format!("{path}-by-version"), filter, counts);
    let path = "/v2/incidents/statistics/process-instances-by-cause";
    let counts = Expected::Sums(vec![(json!({}), BY_CAUSE, failing)]);
    let causes = Request::new("causes", path, json!({"page": {"limit": 10}}), counts);
    // The rates are mostly those of the light load, which is not planned.
    let any = Expected::Values(Vec::new());
    Ok(vec![
        processes.sorted(&format!("-{FAILING},-{HEALTHY}")),
        versions,
        causes.sorted(&format!("-{BY_CAUSE},firstCreationTime")),
        Request::new("rates", "/console/api/rates", Value::Null, any),
    ])
}

fn instances_by_state(_: &Oracle, _: &Sample) -> Requests {
    instance_lists(&[
        ("running", json!({"state": running()})),
        ("with incidents", json!({"state": running(), "hasIncident": true})),
        ("suspended", json!({"state": "SUSPENDED"})),
        ("completed", json!({"state": "COMPLETED"})),
        ("canceled", json!({"state": "TERMINATED"})),
        ("in any state", json!({})),
    ])
}

fn instances_by_process_or_date(_: &Oracle, _: &Sample) -> Requests {
    instance_lists(&[
        ("completed orders", json!({"processDefinitionId": "order", "state": "COMPLETED"})),
        ("of the rare process", json!({"processDefinitionId": "recall"})),
        ("started on one day", json!({"startDate": second_day()})),
        ("canceled on one day", json!({"state": "TERMINATED", "endDate": second_day()})),
    ])
}

fn instances_by_detail(oracle: &Oracle, sample: &Sample) -> Requests {
    let list = |name, filter| Request::search(name, INSTANCES, filter).sorted("-startDate");
    let equal = |name: &str, value: Value| json!({"variables": [{"name": name, "value": value}]});
    let at = |process: &str, element: &str, mut filter: Value| {
        (filter["processDefinitionId"], filter["elementId"]) = (process.into(), element.into());
        filter
    };
    let waiting = json!({"state": running(), "elementInstanceState": "ACTIVE"});
    let mut failing = json!({"state": running(), "hasIncident": true});
    let incidents = oracle.count(INSTANCES, &failing)?;
    let mut of_cause = failing.clone();
    of_cause["incidentCauseHashCode"] = sample.cause.clone().unwrap_or_else(|| json!(1));
    (failing["elementInstanceState"], failing["hasElementInstanceIncident"]) =
        (json!("ACTIVE"), json!(true));
    let order = json!(format!("\"{}\"", plan::order_id(sample.number)));
    let number = json!({"$in": [sample.number.to_string(), format!("\"{}\"", sample.number)]});
    let business_id = oracle.plan.business_id(sample.number);
    Ok(vec![
        list("waiting at an element", at("claim", "review", waiting)),
        list("failing at an element", at("order", "pack", failing)),
        list("completed through an element", at("order", "pack", json!({"state": "COMPLETED"}))),
        list("canceled through an element", at("claim", "review", json!({"state": "TERMINATED"}))),
        list("through a rare element", json!({"elementId": "collect"})),
        list(
            "of a version",
            json!({"processDefinitionId": "claim", "processDefinitionVersion": 1}),
        ),
        list("of a version that does not exist", json!({"processDefinitionVersion": 2})),
        list("of a tenant", json!({"tenantId": "<default>"})),
        list("of a cause", of_cause).finding(incidents),
        // The called instance inherits it.
        list("with a business id", json!({"businessId": business_id})).finding(2),
        list("with an unknown business id", json!({"businessId": "unknown"})).finding(0),
        list("of a parent", json!({"parentProcessInstanceKey": sample.instance})).finding(1),
        list("with a string", equal("orderId", order)).finding(1),
        list("with a number", equal("sequence", number)).finding(1),
        list("with an unknown variable", equal("unknown", json!("1"))).finding(0),
    ])
}

fn diagrams(oracle: &Oracle, sample: &Sample) -> Requests {
    let filters = [
        ("running", json!({"state": running()})),
        ("with incidents", json!({"state": running(), "hasIncident": true})),
        ("completed", json!({"state": "COMPLETED"})),
        ("canceled", json!({"state": "TERMINATED"})),
        ("in any state", json!({})),
        ("started on one day", json!({"startDate": second_day()})),
        (
            "completed, since the second day",
            json!({"state": "COMPLETED", "startDate": {"$gte": date(24)}}),
        ),
    ];
    let mut requests = Vec::new();
    for process in [Process::Order, Process::Recall] {
        let key = sample.definition(process);
        let path = format!("/v2/process-definitions/{key}/statistics/element-instances");
        let [.., task, end] = process.elements() else { continue };
        for (name, filter) in &filters {
            let mut of_process = filter.clone();
            of_process["processDefinitionId"] = process.id().into();
            let rows = oracle.select(INSTANCES, &of_process)?;
            let sum = |element: &str, field, state: &str, has_incident: bool| {
                let fits = |it: &Value| it["state"] == state && it["hasIncident"] == has_incident;
                let count = rows.iter().filter(|it| fits(&it.fields)).filter_map(|it| it.count);
                (json!({"elementId": element}), field, count.sum())
            };
            let sums = Expected::Sums(vec![
                sum(task, "active", "ACTIVE", false),
                sum(task, "incidents", "ACTIVE", true),
                sum(task, "canceled", "TERMINATED", false),
                sum(end, "completed", "COMPLETED", false),
            ]);
            let name = format!("{}, {name}", process.id());
            requests.push(Request::new(&name, &path, json!({"filter": filter}), sums));
        }
    }
    Ok(requests)
}

fn one_instance(_: &Oracle, sample: &Sample) -> Requests {
    let Sample { instance, task, called, running, .. } = sample;
    let get = |name, path: String, values| {
        Request::new(name, &path, Value::Null, Expected::Values(values))
    };
    let of_instance = |entity, total| {
        Request::search(entity, entity, json!({"processInstanceKey": instance})).finding(total)
    };
    let elements = Process::Claim.elements().len() as u64;
    let page = vec![
        ("/called/items/0/processInstanceKey", json!(called)),
        ("/userTasks/items/0/userTaskKey", json!(task)),
    ];
    let completed = || vec![("/state", json!("COMPLETED"))];
    let keys = json!({"$in": running.iter().chain([&json!(instance)]).collect::<Vec<_>>()});
    let open = json!({"processInstanceKey": keys, "state": "ACTIVE"});
    let rows = running.len() as u64;
    let columns = json!({"scopeKey": keys, "name": {"$in": ["amount"]}});
    Ok(vec![
        get("its page", format!("/console/api/instances/{instance}"), page),
        get("an instance by key", format!("/v2/process-instances/{instance}"), completed()),
        get("a task by key", format!("/v2/user-tasks/{task}"), completed()),
        of_instance(ELEMENTS, elements).sorted("-startDate,-elementInstanceKey"),
        of_instance("variables", 7).sorted("name"),
        of_instance("jobs", 0).sorted("-creationTime,-jobKey"),
        of_instance("decision-instances", 1).sorted("-evaluationDate"),
        Request::search("a job by another key", "jobs", json!({"jobKey": task})).finding(0),
        Request::search("active elements of a list", ELEMENTS, open.clone()).finding(rows),
        Request::search("incidents of a list", "incidents", open).finding(0),
        Request::search("a variable column of a list", "variables", columns).finding(rows + 1),
    ])
}

fn incidents(_: &Oracle, _: &Sample) -> Requests {
    let search = |name, filter| Request::search(name, "incidents", filter);
    let states = [search("active", json!({"state": "ACTIVE"})), search("all", json!({}))];
    let fields = [
        "creationTime",
        "elementId",
        "errorType",
        "processDefinitionId",
        "processInstanceKey",
        "state",
    ];
    let filters = [
        search("resolved", json!({"state": "RESOLVED"})),
        search("of one day", json!({"creationTime": second_day()})),
        search("of an element", json!({"processDefinitionId": "order", "elementId": "pack"})),
        search("of the rare process", json!({"processDefinitionId": "recall"})),
        search("of an error type", json!({"errorType": "CONDITION_ERROR"})),
    ];
    let newest = filters.iter().map(|it| it.sorted("-creationTime"));
    Ok(in_all_orders(&states, &fields).into_iter().chain(newest).collect())
}

fn tasks(_: &Oracle, _: &Sample) -> Requests {
    const ORDERS: [&str; 8] = [
        "-priority,creationDate",
        "priority,creationDate",
        "-creationDate",
        "creationDate",
        "-dueDate,creationDate",
        "-followUpDate,creationDate",
        "name,creationDate",
        "-completionDate,creationDate",
    ];
    let search = |name, filter| Request::search(name, "user-tasks", filter);
    let open = json!({"$in": ["CREATED", "ASSIGNING", "UPDATING", "CREATING", "COMPLETING"]});
    let lists = [
        search("open", json!({"state": open})),
        search("completed", json!({"state": "COMPLETED"})),
    ];
    let mut requests: Vec<_> = lists.iter().flat_map(|it| ORDERS.map(|by| it.sorted(by))).collect();
    let of_jobs = |name, state| {
        Request::search(name, "job-based-user-tasks", json!({"state": state})).finding(0)
    };
    let done = json!({"state": "COMPLETED", "creationDate": second_day()});
    requests.extend([
        search("mine", json!({"state": open, "assignee": "anna"})).sorted(ORDERS[0]),
        search("unassigned", json!({"state": open, "assignee": {"$exists": false}}))
            .sorted(ORDERS[0]),
        search("of a group", json!({"state": open, "candidateGroup": "claims"})).sorted(ORDERS[0]),
        search("completed, of one day", done).sorted(ORDERS[7]),
        of_jobs("open job-based", json!({"$in": ["CREATED", "FAILED"]})).sorted("creationDate"),
        of_jobs("completed job-based", json!("COMPLETED")).sorted(ORDERS[7]),
    ]);
    Ok(requests)
}

fn decisions(_: &Oracle, _: &Sample) -> Requests {
    let search = |name, filter| Request::search(name, "decision-instances", filter);
    let fields = [
        "evaluationDate",
        "decisionDefinitionName",
        "decisionDefinitionVersion",
        "state",
        "processInstanceKey",
    ];
    let filters = [
        search("of a decision", json!({"decisionDefinitionId": "risk"})),
        search("failed", json!({"state": "FAILED"})),
        search("of one day", json!({"evaluationDate": second_day()})),
    ];
    let newest = filters.iter().map(|it| it.sorted("-evaluationDate"));
    Ok(in_all_orders(&[search("all", json!({}))], &fields).into_iter().chain(newest).collect())
}

fn analytics(oracle: &Oracle, sample: &Sample) -> Requests {
    let key = sample.definition(Process::Order);
    let ranges = [("an hour", 24, 25, 1), ("a day", 24, 48, 30), ("30 days", 0, 720, 1_440)];
    let request = |(name, from, to, minutes)| {
        let (from, to) = (date(from), date(to));
        let filter =
            json!({"processDefinitionId": "order", "startDate": {"$gte": from, "$lt": to}});
        let started = vec![("/total/started", oracle.count(INSTANCES, &filter)?.into())];
        let path = format!(
            "/v2/process-definitions/{key}/statistics/analytics?from={from}&to={to}&resolution=PT{minutes}M"
        );
        Ok(Request::new(name, &path, Value::Null, Expected::Values(started)))
    };
    ranges.into_iter().map(request).collect()
}

fn jobs(_: &Oracle, _: &Sample) -> Requests {
    let search = |name, filter| Request::search(name, "jobs", filter);
    let rare = search("of the rare process", json!({"processDefinitionId": "recall"}));
    let dated = [search("all", json!({})), rare.clone()];
    let mut requests = in_all_orders(&dated, &["creationTime", "endTime"]);
    requests.extend([
        rare,
        search("failed", json!({"state": "FAILED"})),
        search("canceled", json!({"state": "CANCELED"})),
        search("of a rare element", json!({"elementId": "collect"})),
        search("of an unknown type", json!({"type": "unknown"})),
        search("ended on one day", json!({"endTime": second_day()})),
    ]);
    Ok(requests)
}

fn elements(_: &Oracle, _: &Sample) -> Requests {
    let search = |name, filter| Request::search(name, ELEMENTS, filter);
    let rare = search("of the rare process", json!({"processDefinitionId": "recall"}));
    let dated = [search("all", json!({})), rare.clone()];
    let mut requests = in_all_orders(&dated, &["startDate", "endDate"]);
    requests.extend([
        rare,
        search("active", json!({"state": "ACTIVE"})),
        search("terminated", json!({"state": "TERMINATED"})),
        search("with a rare id", json!({"elementId": "collect"})),
        search("started on one day", json!({"startDate": second_day()})),
    ]);
    Ok(requests)
}

fn variables(_: &Oracle, sample: &Sample) -> Requests {
    let search = |name, filter| Request::search(name, "variables", filter);
    let order = format!("\"{}\"", plan::order_id(sample.number));
    Ok(vec![
        search("with an unknown name", json!({"name": "unknown"})).finding(0),
        search("with a value", json!({"name": "orderId", "value": order})).finding(1),
    ])
}

/// Reads that release 0.1.4 serves by an index, and that stay right while other instances are removed.
pub(super) fn everyday(oracle: &Oracle, sample: &Sample) -> Requests {
    let order = format!("\"{}\"", plan::order_id(sample.number));
    let by_variable = json!({"variables": [{"name": "orderId", "value": order}]});
    let mut requests = one_instance(oracle, sample)?;
    requests.extend([
        Request::search("running instances", INSTANCES, json!({"state": running()}))
            .sorted("-startDate"),
        Request::search("active incidents", "incidents", json!({"state": "ACTIVE"}))
            .sorted("-creationTime"),
        Request::search("an instance by a variable", INSTANCES, by_variable).finding(1),
    ]);
    Ok(requests)
}

/// Searches that have to read all values of a variable or a field. Each matches few rows, so that it cannot end early.
pub(super) fn scans(oracle: &Oracle) -> Vec<Request> {
    // The first of ten instances in the middle of the history.
    let first = oracle.plan.before(oracle.hour) / 20 * 10;
    let by = |name, variable: &str, value: Value| {
        let filter = json!({"variables": [{"name": variable, "value": value}]});
        Request::search(name, INSTANCES, filter).sorted("-startDate")
    };
    let (email, order) = (plan::email(first), plan::order_id(first));
    let part = json!({"$like": format!("*{email}*")});
    let prefix = json!({"$like": format!("\"{}*", &order[..order.len() - 1])});
    let range = json!({"$gte": first.to_string(), "$lt": (first + 10).to_string()});
    let values = json!({"name": "customer", "value": part});
    vec![
        by("instances by a part of a value", "customer", part).finding(1),
        by("instances by customer.email", "customer.email", json!(format!("\"{email}\"")))
            .finding(1),
        by("instances by a prefix", "orderId", prefix).finding(10),
        by("instances by a range", "sequence", range).finding(10),
        Request::search("variables by a part of the value", "variables", values).finding(1),
    ]
}
