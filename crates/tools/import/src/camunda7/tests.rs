//! Runs against scripted responses in the shapes of Operaton 1.0.3, and validates each hierarchy in a real engine.
//! `tests/compat/operaton` has a real source.

use std::cell::Cell;
use std::rc::Rc;

use serde_json::{Value, json};

use super::api::Request;
use super::rows::creation_rank;
use super::*;
use crate::http::Reply;
use crate::limits::CAMUNDA7_PAGE_ROWS;
use crate::rehearsal::Rehearsal;
use crate::remote::Remote;
use crate::source::Instance;

const NINE: &str = "2030-01-07T09:00:00.000+0100";
const NOON: &str = "2030-01-07T12:00:00.000+0100";

fn task(id: &str, attributes: &str, inside: &str) -> String {
    format!(
        r#"<serviceTask id="{id}" {attributes}><extensionElements><zeebe:taskDefinition type="do-{id}"/>
        </extensionElements>{inside}</serviceTask>"#
    )
}

/// A process `p` that starts at `start`. `flows` has pairs such as `a-b`, which are also their ids.
fn model(elements: &str, flows: &str) -> String {
    format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
        xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"><process id="p" isExecutable="true">
        <startEvent id="start"/>{elements}{}</process></definitions>"#,
        sequence_flows(flows)
    )
}

fn sequence_flows(flows: &str) -> String {
    let flow = |id: &str| {
        let (source, target) = id.split_once('-').unwrap();
        format!(r#"<sequenceFlow id="{id}" sourceRef="{source}" targetRef="{target}"/>"#)
    };
    flows.split(' ').map(flow).collect()
}

fn one_task() -> String {
    model(&task("a", "", ""), "start-a")
}

/// An activity instance `ELEMENT:N`.
fn activity(id: &str, executions: &[&str], children: &[Value]) -> Value {
    let (transitions, activities): (Vec<_>, Vec<_>) =
        children.iter().partition(|it| it["executionId"].is_string());
    json!({
        "id": id, "activityId": id.split(':').next(), "executionIds": executions, "incidentIds": [],
        "childActivityInstances": activities, "childTransitionInstances": transitions,
    })
}

fn transition(element: &str, execution: &str) -> Value {
    json!({"id": execution, "activityId": element, "executionId": execution})
}

fn external_task(activity: &str) -> Value {
    json!({
        "id": format!("task-{activity}"), "processInstanceId": "1", "activityInstanceId": activity,
        "activityId": activity.split(':').next(), "retries": null, "priority": 0,
    })
}

fn variable(name: &str, kind: &str, value: Value, (activity, execution): (&str, &str)) -> Value {
    json!({
        "id": format!("{name}-{execution}"), "name": name, "type": kind, "value": value, "valueInfo": {},
        "processInstanceId": "1", "executionId": execution, "activityInstanceId": activity,
    })
}

fn job(definition: &str, execution: &str) -> Value {
    json!({
        "id": format!("job-{definition}"), "jobDefinitionId": definition, "processInstanceId": "1",
        "executionId": execution, "retries": 3, "suspended": false, "createTime": NINE, "dueDate": NOON,
    })
}

fn job_definition(element: &str, kind: &str, configuration: &str) -> Value {
    json!({
        "id": element, "processDefinitionId": "d1", "activityId": element, "jobType": kind,
        "jobConfiguration": configuration,
    })
}

fn past(id: &str, start: &str, end: Option<&str>) -> Value {
    json!({
        "id": id, "activityId": id.split(':').next(), "parentActivityInstanceId": "1", "startTime": start,
        "endTime": end, "canceled": false,
    })
}

fn root(id: &str) -> Value {
    json!({"id": id, "definitionId": "d1", "businessKey": "order-7", "suspended": false, "tenantId": null})
}

fn definition(version: u32) -> Value {
    json!({"id": format!("d{version}"), "key": "p", "version": version, "deploymentId": format!("e{version}")})
}

/// The responses, by path, of a source with the instance `1` of version 1. A list that is absent is empty.
fn source(xml: &str, executions: &[&str], children: &[Value]) -> Value {
    json!({
        "/process-definition": [definition(1)],
        "/process-definition/d1/xml": {"bpmn20Xml": xml},
        "/process-instance": [root("1")],
        "/process-instance/count": {"count": 1},
        "/process-instance/1/activity-instances": activity("1", executions, children),
        "/history/process-instance": [{"id": "1", "startTime": NINE}],
    })
}

fn at_one_task() -> Value {
    let mut source = source(&one_task(), &["1"], &[activity("a:2", &["3"], &[])]);
    source["/external-task"] = json!([external_task("a:2")]);
    source["/history/activity-instance"] = json!([past("a:2", NINE, None)]);
    source
}

fn lookup(responses: &Value, target: &str) -> Option<Value> {
    let found = responses.get(target.split('?').next().unwrap());
    Some(found.cloned().unwrap_or_else(|| json!([])))
}

/// `respond` gets a path with its query, and gives `None` for no response.
fn api(respond: impl Fn(&str) -> Option<Value> + 'static) -> Api {
    let reply = Rc::new(move |path: &str| {
        let body = respond(path)?.to_string().into_bytes();
        Some(Reply { status: 200, body, ..Reply::default() })
    });
    let shared = Rc::clone(&reply);
    let transport =
        move |(_, path): (&str, &str), _: Option<&str>| -> Result<Result<Reply, String>, Failure> {
            Ok(reply(path).ok_or_else(|| "refused".to_owned()))
        };
    let concurrent = move |requests: &[Request<'_>]| -> Vec<Reply> {
        requests.iter().map_while(|it| shared(it.0.as_str())).collect()
    };
    Api { remote: Remote::over(Box::new(transport), drop), concurrent: Box::new(concurrent) }
}

fn open(api: Api, files: &[(&str, &str)], binary_variables: BinaryVariables) -> Camunda7Source {
    let mut models = Models::default();
    for (name, xml) in files {
        models.add((*name).to_owned(), None, xml.as_bytes().to_vec()).unwrap();
    }
    let options = Camunda7Options { binary_variables, ..Camunda7Options::default() };
    Camunda7Source::over(api, options, |_| Ok(models)).unwrap()
}

/// The only instance of a source, which the engine accepts; or why it is blocked.
fn only_instance(mut source: Camunda7Source) -> Result<Instance, String> {
    let mut engine = Rehearsal::new();
    loop {
        match source.read().unwrap().unwrap() {
            Item::Deployment { tenant_id, deployment } => {
                engine.deploy(&tenant_id, &deployment).map_err(|it| it.0).unwrap();
            }
            Item::Blocked { reason, .. } => return Err(reason),
            other @ (Item::Message(_) | Item::JobLimit { .. }) => panic!("{other:?}"),
            Item::Instance(instance) => {
                assert_eq!(engine.import("test", "", &instance.hierarchy).reason, None);
                assert_eq!(source.read().unwrap(), None);
                return Ok(instance);
            }
        }
    }
}

/// The converted model is the source's.
fn read_with(responses: Value, binary_variables: BinaryVariables) -> Result<Instance, String> {
    let xml = responses["/process-definition/d1/xml"]["bpmn20Xml"].as_str().unwrap().to_owned();
    let api = api(move |path| lookup(&responses, path));
    only_instance(open(api, &[("p.bpmn", xml.as_str())], binary_variables))
}

fn read(responses: Value) -> Instance {
    read_with(responses, BinaryVariables::Block).unwrap()
}

fn element(instance: &Instance, key: &str) -> Value {
    let found = instance.hierarchy.elements.iter().find(|it| it.key == key).unwrap();
    crate::cluster::to_json(found).parse().unwrap()
}

#[test]
fn an_external_task_without_retries_becomes_a_job_with_its_incident() {
    let mut responses = at_one_task();
    responses["/external-task"][0]["retries"] = json!(0);
    responses["/external-task"][0]["lockExpirationTime"] = json!(NOON);
    responses["/process-instance/1/activity-instances"]["incidentIds"] = json!(["9"]);
    responses["/incident"] = json!([{
        "id": "9", "incidentType": "failedExternalTask", "configuration": "task-a:2", "causeIncidentId": "9",
        "incidentMessage": "down", "incidentTimestamp": NOON,
    }]);
    let instance = read(responses);
    let incident = json!({
        "errorType": "JOB_NO_RETRIES", "key": "9", "message": "down", "creationDate": "2030-01-07T11:00:00.000Z",
    });
    let job = json!({"key": "task-a:2", "type": "do-a", "retries": 0, "errorMessage": "down", "incident": incident});
    assert_eq!(element(&instance, "a:2")["job"], job);
    let process = json!({"id": "p", "version": 1, "businessId": "order-7"});
    assert_eq!(element(&instance, "1")["process"], process);
    assert!(instance.derived.is_empty() && instance.warnings.is_empty(), "{instance:?}");
}

#[test]
fn the_details_of_a_failure_are_named_as_left_out() {
    let mut responses = at_one_task();
    responses["/external-task"][0]["retries"] = json!(2);
    responses["/external-task"][0]["errorMessage"] = json!("down");
    let warnings = ["the stack trace or error details of a failure are left out"];
    assert_eq!(read(responses).warnings, warnings);
}

#[test]
fn variables_keep_their_values_and_scopes_and_binary_ones_need_a_decision() {
    let mut responses = at_one_task();
    responses["/variable-instance"] = json!([
        variable("long", "Long", json!(9_007_199_254_740_993_i64), ("1", "1")),
        variable("date", "Date", json!("2029-07-01T08:30:15.250+0200"), ("1", "1")),
        variable("json", "Json", json!("{\"a\": [1]}"), ("1", "1")),
        variable("none", "Null", Value::Null, ("a:2", "3")),
        variable("blob", "Bytes", Value::Null, ("a:2", "3")),
    ]);
    responses["/variable-instance/blob-3/data"] = json!(123);
    let reason = read_with(responses.clone(), BinaryVariables::Block).unwrap_err();
    assert!(reason.contains("'blob' is a byte array"), "{reason}");

    let omitted = read_with(responses.clone(), BinaryVariables::Omit).unwrap();
    assert_eq!(omitted.warnings, ["the byte array 'blob' is left out"]);
    assert_eq!(element(&omitted, "a:2")["variables"], json!({"none": null}));
    let expected = json!({"long": 9_007_199_254_740_993_i64, "date": "2029-07-01T06:30:15.250Z", "json": {"a": [1]}});
    assert_eq!(element(&omitted, "1")["variables"], expected);

    let encoded = read_with(responses, BinaryVariables::Base64).unwrap();
    assert_eq!(element(&encoded, "a:2")["variables"]["blob"], "MTIz");
}

#[test]
fn a_user_task_keeps_its_people_and_names_what_it_loses() {
    let xml = model(
        "<userTask id=\"u\"><extensionElements><zeebe:userTask/></extensionElements></userTask>",
        "start-u",
    );
    let mut responses = source(&xml, &["1"], &[activity("u:2", &["1"], &[])]);
    responses["/task"] = json!([{
        "id": "5", "processInstanceId": "1", "executionId": "1", "taskDefinitionKey": "u", "assignee": "ada",
        "owner": "grace", "priority": 500, "due": NOON, "description": "Call first", "name": "Call Bob",
        "attachment": true,
    }]);
    for list in ["/task/5/comment", "/process-instance/1/comment"] {
        responses[list] = json!([{"id": "6"}]);
    }
    responses["/task/5/identity-links"] =
        json!([{"type": "candidate", "groupId": "sales"}, {"type": "assignee", "userId": "ada"}]);
    let instance = read(responses);
    let attributes = json!({
        "assignee": "ada", "candidateGroups": ["sales"], "dueDate": "2030-01-07T11:00:00.000Z", "priority": 100,
    });
    assert_eq!(element(&instance, "u:2")["userTask"]["attributes"], attributes);
    let warnings = [
        "the attachments of 'u' are left out",
        "the comments and attachments of ended tasks are not read; any are left out",
        "the comments of 'u' are left out",
        "the comments of a process instance are left out",
        "the description of 'u' is left out",
        "the name of 'u' is left out; it gets that of the model",
        "the owner of 'u' is left out",
        "the priority of 'u' is limited to 0 to 100",
    ];
    assert_eq!(instance.warnings, warnings);
}

#[test]
fn the_items_of_parallel_external_tasks_are_matched_by_age() {
    let marker = r#"<multiInstanceLoopCharacteristics><extensionElements>
        <zeebe:loopCharacteristics inputCollection="=[1,2,3]" inputElement="item"/>
        </extensionElements></multiInstanceLoopCharacteristics>"#;
    let body = "a#multiInstanceBody:2";
    let children =
        [activity("a:x", &["10"], &[]), activity("a:y", &["9"], &[]), transition("a", "4")];
    let xml = model(&task("a", "", marker), "start-a");
    let mut responses = source(&xml, &["1"], &[activity(body, &["3", "5", "6"], &children)]);
    responses["/external-task"] = json!([external_task("a:x"), external_task("a:y")]);
    let number = |name: &str, value: u32, execution: &str| {
        variable(name, "Integer", json!(value), (body, execution))
    };
    responses["/variable-instance"] = json!([
        number("nrOfInstances", 3, "3"),
        number("nrOfCompletedInstances", 1, "3"),
        number("nrOfActiveInstances", 2, "3"),
        number("loopCounter", 0, "4"),
        number("loopCounter", 1, "5"),
        number("item", 2, "5"),
        number("loopCounter", 2, "6"),
        number("item", 3, "6"),
    ]);
    let instance = read(responses);
    let keys = Vec::from_iter(instance.hierarchy.elements.iter().map(|it| it.key.as_str()));
    assert_eq!(keys, ["1", body, "a:y", "a:x"]);
    assert_eq!(element(&instance, "a:x")["variables"], json!({"item": 3, "loopCounter": 3}));
    let progress = json!({"count": 3, "started": 3, "completed": 1});
    assert_eq!(element(&instance, body)["multiInstance"], progress);
    assert_eq!(instance.derived, ["order of the instances of 'a'"]);
}

#[test]
fn a_cycle_counts_its_firings_and_a_spent_timer_stays_closed() {
    let timer = |id: &str, kind: &str, value: &str| {
        format!(
            r#"<boundaryEvent id="{id}" attachedToRef="a" cancelActivity="false"><timerEventDefinition>
            <{kind}>{value}</{kind}></timerEventDefinition></boundaryEvent><endEvent id="{id}End"/>"#
        )
    };
    let elements = [
        task("a", "", ""),
        timer("nag", "timeCycle", "R3/PT2H"),
        timer("once", "timeDuration", "PT1H"),
    ];
    let mut responses = at_one_task();
    responses["/process-definition/d1/xml"]["bpmn20Xml"] =
        json!(model(&elements.concat(), "start-a nag-nagEnd once-onceEnd"));
    responses["/job-definition"] =
        json!([job_definition("nag", "timer-transition", "CYCLE: R3/PT2H")]);
    responses["/job"] = json!([job("nag", "3")]);
    let without_history = responses.clone();
    // The first firing belongs to an earlier instance of the task.
    responses["/history/activity-instance"] = json!([
        past("a:2", NINE, None),
        past("nag:7", NINE, Some(NINE)),
        past("nag:8", NOON, Some(NOON))
    ]);
    let expected = json!([
        {"elementId": "nag", "timer": {"dueDate": "2030-01-07T11:00:00.000Z", "firings": 1}},
        {"elementId": "once", "closed": true},
    ]);
    assert_eq!(element(&read(responses), "a:2")["subscriptions"], expected);

    let mut responses = without_history;
    responses["/history/activity-instance"] = json!([]);
    let reason = read_with(responses, BinaryVariables::Block).unwrap_err();
    assert!(reason.contains("how often the timer 'nag' has fired"), "{reason}");
}

#[test]
fn tokens_at_a_join_and_in_continuations_keep_their_places() {
    let tasks = ["a", "b", "c", "d"].map(|id| task(id, "", "")).concat();
    let elements = format!(r#"<parallelGateway id="fork"/><parallelGateway id="join"/>{tasks}"#);
    let xml =
        model(&elements, "start-fork fork-a fork-b fork-c fork-d a-join b-join c-join d-join");
    let children = [
        activity("join:2", &["3"], &[]),
        transition("b", "4"),
        transition("c", "5"),
        transition("d", "6"),
    ];
    let mut responses = source(&xml, &["1"], &children);
    responses["/history/activity-instance"] =
        json!([past("a:7", NINE, Some(NOON)), past("join:2", NOON, None)]);
    responses["/job-definition"] = json!([
        job_definition("b", "async-continuation", "async-after"),
        job_definition("c", "async-continuation", "async-before"),
        job_definition("d", "async-continuation", "async-before"),
    ]);
    responses["/job"] = json!([job("b", "4"), job("c", "5"), job("d", "6")]);
    responses["/job"][2]["retries"] = json!(0);
    responses["/job"][2]["exceptionMessage"] = json!("no such bean");
    let instance = read(responses);
    let tokens = json!([{"gatewayId": "join", "flowId": "a-join"}, {"gatewayId": "join", "flowId": "b-join"}]);
    assert_eq!(element(&instance, "1")["tokens"], tokens);
    assert_eq!(
        json!(instance.hierarchy.steps),
        json!([{"type": "ACTIVATE", "elementKey": "job-c"}])
    );
    let incident =
        json!({"errorType": "UNKNOWN", "message": "no such bean", "retry": {"type": "ACTIVATE"}});
    assert_eq!(element(&instance, "job-d")["incident"], incident);
}

/// A sub-process `trip` with the compensable task `a`; then the task `b` and the throw event `cancel`.
fn trip() -> String {
    let elements = format!(
        r#"<subProcess id="trip"><startEvent id="begin"/>{}{}{}
        <boundaryEvent id="mark" attachedToRef="a"><compensateEventDefinition/></boundaryEvent>
        <association id="link" sourceRef="mark" targetRef="undo" associationDirection="One"/></subProcess>{}
        <intermediateThrowEvent id="cancel"><compensateEventDefinition/></intermediateThrowEvent>"#,
        task("a", "", ""),
        task("undo", "isForCompensation=\"true\"", ""),
        sequence_flows("begin-a"),
        task("b", "", ""),
    );
    model(&elements, "start-trip trip-b b-cancel")
}

#[test]
fn a_completed_scope_keeps_its_compensations_and_variables() {
    let mut responses = source(&trip(), &["1"], &[activity("b:2", &["3"], &[])]);
    responses["/external-task"] = json!([external_task("b:2")]);
    responses["/event-subscription"] = json!([
        {"id": "6", "eventType": "compensate", "activityId": "trip", "executionId": "1", "createdDate": NOON},
        {"id": "7", "eventType": "compensate", "activityId": "undo", "executionId": "4", "createdDate": NOON},
    ]);
    responses["/variable-instance"] = json!([variable("seat", "Integer", json!(7), ("1", "4"))]);
    let root = element(&read(responses), "1");
    let expected = json!([
        {"elementId": "a", "key": "7", "parentKey": "6"},
        {"elementId": "trip", "key": "6", "parentKey": "1", "variables": {"seat": 7}},
    ]);
    assert_eq!((&root["process"]["compensations"], &root["variables"]), (&expected, &Value::Null));
}

#[test]
fn a_running_handler_moves_from_its_completed_scope_to_the_throw_event() {
    let scope = activity("trip:2", &["4"], &[activity("undo:3", &["5"], &[])]);
    let mut responses = source(&trip(), &["1"], &[scope, activity("cancel:6", &["7"], &[])]);
    responses["/external-task"] = json!([external_task("undo:3")]);
    responses["/variable-instance"] =
        json!([variable("seat", "Integer", json!(7), ("trip:2", "4"))]);
    let instance = read(responses);
    let expected = json!([{"elementId": "a", "throwEventKey": "cancel:6", "handlerKey": "undo:3"}]);
    assert_eq!(element(&instance, "1")["process"]["compensations"], expected);
    let handler = element(&instance, "undo:3");
    assert_eq!((&handler["parentKey"], &handler["variables"]), (&json!("1"), &json!({"seat": 7})));
}

#[test]
fn each_version_gets_the_model_with_its_elements_and_keeps_its_number() {
    let (old, new) = (one_task(), model(&task("b", "", ""), "start-b"));
    let with = |files: &[(&str, &str)]| {
        let mut responses = at_one_task();
        responses["/process-definition"] = json!([definition(1), definition(7)]);
        responses["/process-definition/d7/xml"] = json!({"bpmn20Xml": new});
        open(api(move |path| lookup(&responses, path)), files, BinaryVariables::Block)
    };
    let (old, new, other) = (old.as_str(), new.as_str(), old.replace("do-a", "other"));
    let deployed = with(&[("x.bpmn", new), ("y.bpmn", old)]).items.into_iter().map(|item| {
        let Item::Deployment { deployment, .. } = item else { panic!("{item:?}") };
        let version = &deployment.versions[0];
        format!("{} {} {}", deployment.resources[0].name, version.version, version.superseded)
    });
    assert_eq!(Vec::from_iter(deployed), ["y.bpmn 1 true", "x.bpmn 7 false"]);

    let reason = only_instance(with(&[("x.bpmn", new)])).unwrap_err();
    assert!(reason.contains("x.bpmn lacks its element 'a'"), "{reason}");
    let ambiguous = with(&[("y.bpmn", old), ("z.bpmn", other.as_str())]);
    assert!(ambiguous.notes()[0].starts_with("version 7 of 'p'"), "{:?}", ambiguous.notes());
    assert!(only_instance(ambiguous).unwrap_err().contains("both y.bpmn and z.bpmn fit it"));
    let named = only_instance(with(&[("y.bpmn", old), ("z@1.bpmn", other.as_str())])).unwrap();
    assert_eq!(element(&named, "a:2")["job"]["type"], "other");
}

#[test]
fn an_instance_that_moves_while_it_is_read_is_read_again_but_not_forever() {
    let with_stale_reads = |stale: u32| {
        let (responses, reads) = (at_one_task(), Cell::new(0));
        let api = api(move |path| {
            if path.starts_with("/external-task") && reads.replace(reads.get() + 1) < stale {
                return Some(json!([external_task("a:8")]));
            }
            lookup(&responses, path)
        });
        only_instance(open(api, &[("p.bpmn", one_task().as_str())], BinaryVariables::Block))
    };
    assert!(with_stale_reads(CAMUNDA7_REREADS_MAX).is_ok());
    let reason = with_stale_reads(CAMUNDA7_REREADS_MAX + 1).unwrap_err();
    assert!(reason.contains("an external task of 'a', but no activity instance"), "{reason}");
}

#[test]
fn a_source_that_goes_away_ends_the_run_and_blocks_nothing() {
    let responses = at_one_task();
    let api = api(move |path| lookup(&responses, path).filter(|_| !path.starts_with("/task")));
    let mut source = open(api, &[("p.bpmn", one_task().as_str())], BinaryVariables::Block);
    assert!(matches!(source.read(), Ok(Some(Item::Deployment { .. }))));
    assert_eq!(source.read().unwrap_err().exit_code(), 7);
}

/// The ids that are listed, and how the listing ends. `start` gets the number of a page and its offset, and gives its
/// first id.
fn list_roots(start: fn(usize, usize) -> usize) -> (Vec<usize>, Result<(), u8>) {
    const TOTAL: usize = 2 * CAMUNDA7_PAGE_ROWS + 7;
    let pages = Cell::new(0);
    let api = api(move |path| {
        let Some((_, offset)) = path.split_once("firstResult=") else {
            return Some(json!({"count": TOTAL}));
        };
        let offset = offset.split('&').next()?.parse().ok()?;
        let ids = (start(pages.replace(pages.get() + 1), offset)..TOTAL).take(CAMUNDA7_PAGE_ROWS);
        Some(ids.map(|id| root(&id.to_string())).collect())
    });
    let (mut roots, mut ids) = (Roots::new(&api, &[]).unwrap(), Vec::new());
    loop {
        match roots.next_page(&api) {
            Ok(Some(page)) => ids.extend(page.iter().map(|it| it.id.parse::<usize>().unwrap())),
            end => return (ids, end.map(drop).map_err(|it| it.exit_code())),
        }
    }
}

#[test]
fn shifted_pages_lose_no_instance_and_broken_ones_end_the_run() {
    let all = (Vec::from_iter(0..2 * CAMUNDA7_PAGE_ROWS + 7), Ok(()));
    assert_eq!(list_roots(|_, offset| offset), all);
    // After the first page, 200 of its instances have ended.
    assert_eq!(list_roots(|page, offset| if page == 0 { offset } else { offset + 200 }), all);
    assert_eq!(list_roots(|_, _| 0), (Vec::from_iter(0..CAMUNDA7_PAGE_ROWS), Err(5)));
    assert_eq!(list_roots(|_, offset| offset + 1).1, Err(5));
}

#[test]
fn members_are_found_by_the_paths_of_camunda_8() {
    let api = api(|path| {
        let is_sales = path.starts_with("/user?memberOfGroup=sales%2Deu&");
        is_sales
            .then(|| json!([{"id": "ada", "firstName": "Ada", "lastName": null, "email": null}]))
    });
    let users = identity::search(&api, "/v2/groups/sales%2Deu/users/search").unwrap();
    assert_eq!(users, [json!({"username": "ada", "name": "Ada", "email": null})]);
    assert!(identity::search(&api, "/v2/roles/search").unwrap().is_empty());
}

#[test]
fn ids_are_ranked_by_their_time() {
    let earlier = creation_rank("ffffffff-03e0-11f2-ab86-02fc00000001").unwrap();
    assert!(earlier < creation_rank("00000001-03e1-11f2-ab86-02fc00000001").unwrap());
    assert_eq!(creation_rank("ffffffff-03e0-41f2-ab86-02fc00000001"), None);
}

#[test]
fn a_java_list_is_data_and_another_class_needs_a_mapping() {
    let object = |expected: &str| {
        let mut lines = include_str!("java/objects.txt").lines();
        let bytes = lines.find(|it| it.starts_with(expected)).unwrap().split_once('\t').unwrap().1;
        let mut responses = at_one_task();
        responses["/variable-instance"] =
            json!([variable("order", "Object", json!(bytes), ("1", "1"))]);
        responses
    };
    assert_eq!(element(&read(object(r#"{"a":1}"#)), "1")["variables"], json!({"order": {"a": 1}}));
    let reason = read_with(object("G$Order"), BinaryVariables::Block).unwrap_err();
    assert!(reason.contains("has a G$Order; --map-variable"), "{reason}");

    let encoded = read_with(object("G$Order"), BinaryVariables::Base64).unwrap();
    assert!(encoded.warnings.iter().any(|it| it.contains("--map-variable 'order=value'")));

    for impure in ["due=string(today())", "due=now()", "n=random number()", "id=uuid()"] {
        assert!(impure.parse::<VariableMapping>().unwrap_err().contains("--verify"));
    }
    let mapped = |mapping: &str| {
        let responses = object("G$Order");
        let mut source = open(
            api(move |path| lookup(&responses, path)),
            &[("p.bpmn", &one_task())],
            BinaryVariables::Block,
        );
        source.values.mappings = Mappings::new(&[mapping.parse().unwrap()]).unwrap();
        only_instance(source).map(|it| element(&it, "1")["variables"]["order"].take())
    };
    assert_eq!(mapped("order=value[1].id + string(order[1].count)"), Ok(json!("A-12")));
    assert!(
        mapped("order=value[1].typo")
            .unwrap_err()
            .contains("the mapping of its variable 'order' fails")
    );
}

#[test]
fn a_variable_of_a_parallel_branch_outlives_its_task_unless_it_hides_another() {
    let user = |id: &str| {
        format!(
            r#"<userTask id="{id}"><extensionElements><zeebe:userTask/></extensionElements></userTask>"#
        )
    };
    let mut responses = source(
        &model(&(user("a") + &user("b")), "start-a start-b"),
        &["1"],
        &[activity("a:2", &["3"], &[]), activity("b:4", &["5"], &[])],
    );
    let task = |id: &str, execution: &str| json!({"id": id, "processInstanceId": "1", "executionId": execution, "taskDefinitionKey": id, "priority": 50});
    responses["/task"] = json!([task("a", "3"), task("b", "5")]);
    let side = variable("side", "String", json!("north"), ("a:2", "3"));
    responses["/variable-instance"] = json!([side]);
    assert_eq!(element(&read(responses.clone()), "1")["variables"], json!({"side": "north"}));
    responses["/variable-instance"] =
        json!([side, variable("side", "String", json!("south"), ("1", "1"))]);
    let instance = read(responses);
    assert_eq!(element(&instance, "a:2")["variables"], json!({"side": "north"}));
    assert!(instance.risks[0].contains("'side' belongs to a parallel branch"), "{instance:?}");
}

#[test]
fn a_cron_timer_of_another_zone_is_a_risk_and_does_not_repeat_its_slot() {
    let with = |converted: &str| {
        let timer = format!(
            r#"<boundaryEvent id="nag" attachedToRef="a" cancelActivity="false"><timerEventDefinition>
            <timeCycle>{converted}</timeCycle></timerEventDefinition></boundaryEvent><endEvent id="end"/>"#
        );
        let mut responses = at_one_task();
        responses["/process-definition/d1/xml"]["bpmn20Xml"] =
            json!(model(&(task("a", "", "") + &timer), "start-a nag-end"));
        responses["/job-definition"] =
            json!([job_definition("nag", "timer-transition", "CYCLE: 0 0 12 * * ?")]);
        responses["/job"] = json!([job("nag", "3")]);
        let instance = read(responses);
        (
            element(&instance, "a:2")["subscriptions"][0]["timer"]["originalDueDate"].take(),
            instance.risks.len(),
        )
    };
    assert_eq!(with("0 0 12 * * ?"), (json!("2030-01-07T12:00:00.000Z"), 1));
    assert_eq!(with("0 0 11 * * ?"), (Value::Null, 0));
}

#[test]
fn a_variable_with_the_id_of_a_running_instance_is_named() {
    for (name, value, is_named) in
        [("parentInstance", "1", true), ("quantity", "1", false), ("parentInstance", "x", false)]
    {
        let mut responses = at_one_task();
        responses["/variable-instance"] =
            json!([variable(name, "String", json!(value), ("1", "1"))]);
        let warnings = read(responses).warnings;
        assert_eq!(
            warnings.iter().any(|it| it.contains("the source's id")),
            is_named,
            "{warnings:?}"
        );
    }
}
