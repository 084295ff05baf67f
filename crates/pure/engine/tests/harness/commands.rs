//! The commands of scripts.
//!
//! | command | what it does |
//! |---|---|
//! | `deploy ID [as=NAME] [tag=T]`, `deploy-everywhere ...` | deploys the model in the indented lines below it (`model.rs`, or `dmn.rs` for `deploy ID.dmn`); `resource ID` begins another file; `from=PATH` takes one of the repository |
//! | `evaluate DECISION {JSON} [version=] [partition=]` | evaluates a decision |
//! | `create ID {JSON} [version=] [tag=] [await] [fetch=a,b] [ref=] [business=] [tags=a,b] [trace=] [partition=]` | creates an instance |
//! | `activate TYPE [worker=] [max=] [timeout=] [fetch=] [bytes=] [partition=]` | hands jobs to a worker |
//! | `complete JOB {JSON}`, `fail JOB retries= [message=] [backoff=] {JSON}`, `throw-error JOB code= {JSON}` | what workers answer |
//! | `update JOB [retries=] [timeout=] [priority=]`, `yield JOB [message=]` | changes a job, gives it back |
//! | `complete-task TASK {JSON}`, `assign-task`, `claim-task TASK assignee=`, `update-task TASK due= groups= priority=` | user tasks; `expect=` is the expected assignee |
//! | `complete JOB {JSON} if {JSON}`, `complete-task TASK {JSON} if {JSON}` | with expected variables |
//! | `complete JOB deny="reason"`, `complete JOB assignee= priority=` | what task listeners decide |
//! | `complete JOB choose=a,b [done] [cancel-rest]` | what the worker of an ad-hoc sub-process decides |
//! | `publish NAME [key=] [ttl=] [id=] [business=] {JSON}`, `correlate NAME [key=] [business=] {JSON}` | messages |
//! | `set-variables SCOPE [local] {JSON}`, `resolve INCIDENT {JSON}`, `cancel INSTANCE`, `delete DEFINITION v1`, `broadcast NAME` | |
//! | `checkpoint ID [partition=]` | a partition's part of the cut for a backup |
//! | `purge ID` | deletes all data on all partitions |
//! | `scale N`, `scale-status` | more partitions, which are started first |
//! | `advance PT1H` (stops wherever something is due), `jump PT1H` (as after a downtime), `restart`, `upgrade` (from the first released version), `downgrade` (from one to come) | time and restarts |
//! | `flush` | moves the state to the store |
//! | `hold-due`, `run-due` | timers, deadlines and queued slices wait, and go on |
//! | `step-due` | one pass of what is held |
//! | `limits [tokens=] [signals=] [depth=] [loop=]` | the limits on runaway models |
//! | `features level=N` | the feature level of the cluster |
//! | `uniqueness true\|false\|default` | whether business ids are unique |
//! | `partitions N`, `drop KIND INTENT`, `duplicate KIND INTENT`, `hold KIND INTENT`, `release`, `cut-off N`, `reconnect N` | the network |
//! | `unreachable N`, `reachable N` | what brokers tell their engines |
//! | `state`, `tables`, `distributions`, `variables SCOPE`, `notifications`, `repeat N COMMAND` | looking at things |
//! | `exported ELEMENT,ELEMENT`, `exported last=N` | the events about elements, or the last records, as exporters write them |
//! | `summary` | active elements, open incidents and completed end events |
//! | `once` | the script is long: it runs plainly only |
//!
//! Commands that change running instances are in `changes.rs`, and those of agents in `agents.rs`.
//! `waits.rs` has those on timers and buffered messages.
//!
//! `tenant=ID` sends a command for a tenant. Its records are shown behind `[ID]`, its definitions are `ID/order v1`.
//!
//! `given COMMAND` does it without showing anything; it must not be refused. Things are named after their
//! element, job type or process: `pay`, the second one `pay#2`.

use skep_feel::Value;
use skep_protocol::*;

use super::print::Kind;
use super::text::{Word, words};
use super::world::{Fate, World};
use super::{agents, changes, dmn, exported, model, waits};

/// A command with the indented lines below it.
pub(crate) struct Request {
    line: String,
    lines: Vec<String>,
}

/// Takes the commands of a block; `#` begins a comment.
pub(crate) fn parse(input: &[String]) -> Vec<Request> {
    let mut commands: Vec<Request> = Vec::new();
    for line in input.iter().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if line.starts_with(' ') {
            commands.last_mut().expect("indented lines follow a command").lines.push(line.clone());
        } else {
            commands.push(Request { line: line.clone(), lines: Vec::new() });
        }
    }
    commands
}

/// The parts of a command.
pub(super) struct Arguments<'a> {
    pub(super) words: Vec<Word>,
    pub(super) lines: &'a [String],
    line: &'a str,
}

impl Arguments<'_> {
    /// The first plain word behind the command.
    pub(super) fn subject(&self) -> &str {
        self.words
            .get(1)
            .map(|word| word.text.trim_matches('"'))
            .unwrap_or_else(|| panic!("`{}`: what?", self.line))
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.words
            .iter()
            .skip(1)
            .find(|word| word.name == name)
            .and_then(|word| word.value.as_deref())
    }

    /// A text; `ab*3` is `ababab`.
    pub(super) fn text(&self, name: &str) -> String {
        let text = self.get(name).unwrap_or_default();
        let repeated = text
            .rsplit_once('*')
            .and_then(|(part, count)| Some(part.repeat(count.parse::<usize>().ok()?)));
        repeated.unwrap_or_else(|| text.to_owned())
    }

    pub(super) fn number<T: std::str::FromStr>(&self, name: &str, default: T) -> T {
        self.get(name).map_or(default, |text| {
            text.parse().unwrap_or_else(|_| panic!("`{}`: {name} is no number", self.line))
        })
    }

    pub(super) fn duration(&self, name: &str, default: i64) -> i64 {
        self.get(name).map_or(default, |text| duration(text, 0))
    }

    pub(super) fn list(&self, name: &str) -> Vec<String> {
        self.get(name).map(|text| text.split(',').map(str::to_owned).collect()).unwrap_or_default()
    }

    /// The elements that the first plain word lists.
    fn elements(&self) -> Vec<String> {
        self.subject().split(',').map(str::to_owned).collect()
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.words.iter().skip(1).any(|word| word.text == name)
    }

    pub(super) fn variables(&self) -> bytes::Bytes {
        let json = self.words.iter().find(|word| word.text.starts_with(['{', '[']));
        json.map(|word| document(&word.text)).unwrap_or_default()
    }
}

/// Runs a command and what follows from it now.
pub(crate) fn run(world: &mut World, request: &Request) {
    let mut line = request.line.as_str();
    if let Some(rest) = line.strip_prefix("given ") {
        world.hush();
        run(world, &Request { line: rest.to_owned(), lines: request.lines.clone() });
        return world.loud();
    }
    if let Some(rest) = line.strip_prefix("repeat ") {
        let (count, rest) = rest.split_once(' ').expect("repeat N COMMAND");
        for _ in 0..count.parse::<usize>().expect("repeat N COMMAND") {
            run(world, &Request { line: rest.to_owned(), lines: request.lines.clone() });
        }
        return;
    }
    line = line.trim();
    let arguments = Arguments { words: words(line), lines: &request.lines, line };
    if !run_control(world, &arguments)
        && !run_job(world, &arguments)
        && !run_user_task(world, &arguments)
        && !changes::run(world, &arguments)
        && !agents::run(world, &arguments)
        && !waits::run(world, &arguments)
    {
        run_request(world, &arguments);
    }
}

/// Commands about the world around the engines.
fn run_control(world: &mut World, arguments: &Arguments<'_>) -> bool {
    let kind =
        || arguments.words[1..].iter().map(|word| word.text.as_str()).collect::<Vec<_>>().join(" ");
    match arguments.words[0].text.as_str() {
        "advance" => world.advance_to(duration(arguments.subject(), world.now_ms)),
        "jump" => world.jump_to(duration(arguments.subject(), world.now_ms)),
        "restart" => world.restart(),
        "flush" => world.flush_state(),
        "upgrade" => world.upgrade(),
        "downgrade" => world.downgrade(),
        "step-due" => world.step_due(),
        "limits" => {
            let limits = &mut world.limits;
            limits.instance_tokens = arguments.number("tokens", limits.instance_tokens);
            limits.signal_backlog = arguments.number("signals", limits.signal_backlog);
            limits.call_depth = arguments.number("depth", limits.call_depth);
            limits.loop_steps = arguments.number("loop", limits.loop_steps);
        }
        "features" => {
            world.feature_level = FeatureLevel::from_number(arguments.number("level", 0)).unwrap();
        }
        "uniqueness" => world.business_id_uniqueness = arguments.subject().parse().ok(),
        "hold-due" => world.due_waits = true,
        "run-due" => {
            world.due_waits = false;
            world.settle();
        }
        "partitions" => world.set_partitions(arguments.subject().parse().expect("a number")),
        "drop" => world.set_fate(Fate::Drop, &kind()),
        "duplicate" => world.set_fate(Fate::Duplicate, &kind()),
        "hold" => world.set_fate(Fate::Hold, &kind()),
        "release" => world.release(),
        "cut-off" => drop(world.cut_off.insert(arguments.subject().parse().expect("a number"))),
        "reconnect" => drop(world.cut_off.remove(&arguments.subject().parse().expect("a number"))),
        "reachable" => world.set_reachable(arguments.subject().parse().expect("a number"), true),
        "unreachable" => world.set_reachable(arguments.subject().parse().expect("a number"), false),
        "distributions" => world.show_distributions(),
        "notifications" => world.notifications = true,
        // For the whole script, before it runs (`script.rs`).
        "once" => {}
        "state" => show_state(world),
        "summary" => super::summary::show(world),
        "tables" => {
            let names: Vec<_> =
                world.rows().into_keys().map(skep_engine::state::table_name).collect();
            world.print(format!("tables with rows: {}", names.join(", ")));
        }
        "exported" => match arguments.get("last") {
            Some(_) => exported::show_last(world, arguments.number("last", 1)),
            None => exported::show_events(world, &arguments.elements()),
        },
        "variables" => {
            let key = world.names.key(Kind::Element, arguments.subject());
            for (name, value) in world.variables(key) {
                world.print(format!("{name} = {value}"));
            }
        }
        _ => return false,
    }
    true
}

/// Tables of the state, by number, that are worth a word.
const TABLES: &[(u8, &str)] = &[
    (1, "element instances"),
    (3, "variables"),
    (4, "jobs"),
    (8, "timers"),
    (10, "definitions"),
    (41, "decisions"),
    (47, "decision requirements"),
    (13, "message start subscriptions"),
    (14, "messages"),
    (19, "message locks"),
    (21, "message subscriptions"),
    (25, "process message subscriptions"),
    (27, "remembered correlations"),
    (28, "incidents"),
    (33, "distributions"),
    (52, "bootstraps"),
    (36, "batches"),
];

fn show_state(world: &mut World) {
    let rows = world.rows();
    let counts: Vec<String> = TABLES
        .iter()
        .filter_map(|(table, name)| rows.get(table).map(|count| format!("{name}={count}")))
        .collect();
    // Definitions, their versions and what was received from other partitions stay.
    let others = rows
        .keys()
        .any(|table| ![0, 10, 11, 12, 35, 50, 51].contains(table) && !(41..=49).contains(table));
    let text =
        if others { counts.join(", ") } else { "nothing but definitions is left".to_owned() };
    world.print(format!("state: {text}"));
}

fn run_job(world: &mut World, arguments: &Arguments<'_>) -> bool {
    let mut value = JobRecord { variables: arguments.variables(), ..JobRecord::default() };
    let intent = match arguments.words[0].text.as_str() {
        "complete" => {
            value.business_id = arguments.text("business");
            value.result = job_result(arguments).map(Box::new);
            value.precondition = precondition(arguments);
            JobIntent::Complete
        }
        "fail" => {
            value.retries = arguments.number("retries", 0);
            value.error_message = arguments.text("message");
            value.retry_back_off_ms = arguments.duration("backoff", 0);
            JobIntent::Fail
        }
        "throw-error" => {
            value.error_code = arguments.text("code");
            value.error_message = arguments.text("message");
            JobIntent::ThrowError
        }
        "update" => {
            value.retries = arguments.number("retries", 0);
            value.timeout_ms = arguments.duration("timeout", 0);
            value.priority = arguments.number("priority", 0);
            (value.changes_retries, value.changes_timeout) =
                (arguments.get("retries").is_some(), arguments.get("timeout").is_some());
            value.changes_priority = arguments.get("priority").is_some();
            match (value.changes_retries, value.changes_timeout) {
                (true, false) => JobIntent::UpdateRetries,
                (false, true) => JobIntent::UpdateTimeout,
                _ => JobIntent::Update,
            }
        }
        "yield" => {
            value.error_message = arguments.text("message");
            JobIntent::Yield
        }
        _ => return false,
    };
    let key = world.names.key(Kind::Job, arguments.subject());
    if arguments.has("lease") {
        value.lease_token = agents::lease(world, key, arguments.has("stale"));
    }
    send(world, arguments, Command::new(key, Payload::Job(intent, value)));
    true
}

/// What the worker of a listener or an ad-hoc sub-process decides.
fn job_result(arguments: &Arguments<'_>) -> Option<JobResultRecord> {
    let corrected =
        ["assignee", "priority"].into_iter().filter(|name| arguments.get(name).is_some());
    let result = JobResultRecord {
        denied: arguments.get("deny").is_some(),
        denied_reason: arguments.text("deny"),
        corrected_attributes: corrected.map(str::to_owned).collect(),
        assignee: arguments.text("assignee"),
        priority: arguments.number("priority", 0),
        activate_elements: chosen(&arguments.list("choose"), arguments),
        completion_condition_fulfilled: arguments.has("done"),
        cancel_remaining_instances: arguments.has("cancel-rest"),
        ..JobResultRecord::default()
    };
    (result != JobResultRecord::default()).then_some(result)
}

pub(super) fn chosen(ids: &[String], arguments: &Arguments<'_>) -> Vec<ActivateElement> {
    let variables = arguments.variables();
    let element =
        |id: &String| ActivateElement { element_id: id.clone(), variables: variables.clone() };
    ids.iter().map(element).collect()
}

/// `if {JSON}`, behind the variables.
fn precondition(arguments: &Arguments<'_>) -> Option<Box<Precondition>> {
    let json = arguments.words.iter().skip_while(|word| word.text != "if").nth(1)?;
    Some(Box::new(Precondition { variables: document(&json.text) }))
}

fn run_user_task(world: &mut World, arguments: &Arguments<'_>) -> bool {
    let mut value =
        UserTaskRecord { variables: arguments.variables(), ..UserTaskRecord::default() };
    value.assignee = arguments.text("assignee");
    value.action = arguments.text("action");
    value.expected_assignee = arguments.get("expect").map(|_| arguments.text("expect"));
    value.precondition = precondition(arguments);
    let intent = match arguments.words[0].text.as_str() {
        "complete-task" => UserTaskIntent::Complete,
        "assign-task" => UserTaskIntent::Assign,
        "claim-task" => UserTaskIntent::Claim,
        "update-task" => {
            value.due_date = arguments.text("due");
            value.priority = arguments.number("priority", 0);
            value.candidate_groups = arguments.list("groups");
            value.candidate_groups.retain(|group| !group.is_empty());
            let names =
                [("due", "dueDate"), ("priority", "priority"), ("groups", "candidateGroups")];
            let changed = names.into_iter().filter(|(name, _)| arguments.get(name).is_some());
            value.changed_attributes = changed.map(|(_, name)| name.to_owned()).collect();
            UserTaskIntent::Update
        }
        _ => return false,
    };
    let key = world.names.key(Kind::UserTask, arguments.subject());
    send(world, arguments, Command::new(key, Payload::UserTask(intent, Box::new(value))));
    true
}

/// Sends a command to the partition of its key.
pub(super) fn send(world: &mut World, arguments: &Arguments<'_>, command: Command) {
    let partition = match key::partition_of(command.key) {
        partition if (1..=world.partitions()).contains(&partition) => partition,
        _ => 1,
    };
    world.request(partition, for_tenant(command, arguments), &arguments.words[0].text);
}

fn run_request(world: &mut World, arguments: &Arguments<'_>) {
    let label = arguments.words[0].text.clone();
    let (key, payload) = match label.as_str() {
        "deploy" => (NO_KEY, deployment(arguments, false)),
        "deploy-everywhere" => (NO_KEY, deployment(arguments, true)),
        "delete" | "delete-with-history" => {
            let delete_history = label != "delete";
            let name = arguments.words[1..]
                .iter()
                .map(|word| word.text.as_str())
                .collect::<Vec<_>>()
                .join(" ");
            let resource_key = world.names.key(Kind::Definition, &name);
            (
                NO_KEY,
                Payload::ResourceDeletion(
                    ResourceDeletionIntent::Delete,
                    ResourceDeletionRecord { resource_key, delete_history, ..Default::default() },
                ),
            )
        }
        "set-variables" => {
            let semantics = if arguments.has("local") {
                UpdateSemantics::Local
            } else {
                UpdateSemantics::Propagate
            };
            let scope_key = world.names.key(Kind::Element, arguments.subject());
            let record = VariableDocumentRecord {
                scope_key,
                update_semantics: semantics as i32,
                variables: arguments.variables(),
                ..VariableDocumentRecord::default()
            };
            let command = Command::new(
                NO_KEY,
                Payload::VariableDocument(VariableDocumentIntent::Update, record),
            );
            let partition = key::partition_of(scope_key).clamp(1, world.partitions());
            return world.request(partition, command, &label);
        }
        "resolve" => {
            let key = world.names.key(Kind::Incident, arguments.subject());
            let value = IncidentRecord { variables: arguments.variables(), ..Default::default() };
            (key, Payload::Incident(IncidentIntent::Resolve, value))
        }
        "cancel" => {
            let key = world.names.key(Kind::Element, arguments.subject());
            (
                key,
                Payload::ProcessInstance(
                    ProcessInstanceIntent::Cancel,
                    ProcessInstanceRecord::default(),
                ),
            )
        }
        _ => return run_on_a_partition(world, arguments, &label),
    };
    send(world, arguments, Command::new(key, payload));
}

/// Commands whose partition is not that of a key.
fn run_on_a_partition(world: &mut World, arguments: &Arguments<'_>, label: &str) {
    let by_key = key::partition_of_correlation_key(&arguments.text("key"), world.first_partitions);
    let (partition, payload) = match label {
        "create" => (arguments.number("partition", 1), creation(world, arguments)),
        "activate" => (arguments.number("partition", 1), activation(arguments)),
        "evaluate" => (arguments.number("partition", 1), evaluation(world, arguments)),
        "publish" => {
            let record = MessageRecord {
                name: arguments.subject().to_owned(),
                correlation_key: arguments.text("key"),
                business_id: arguments.text("business"),
                message_id: arguments.text("id"),
                time_to_live_ms: arguments.duration("ttl", 0),
                variables: arguments.variables(),
                ..MessageRecord::default()
            };
            (by_key, Payload::Message(MessageIntent::Publish, record))
        }
        "correlate" => {
            let record = MessageCorrelationRecord {
                name: arguments.subject().to_owned(),
                correlation_key: arguments.text("key"),
                business_id: arguments.text("business"),
                variables: arguments.variables(),
                ..MessageCorrelationRecord::default()
            };
            (by_key, Payload::MessageCorrelation(MessageCorrelationIntent::Correlate, record))
        }
        "scale" => {
            let desired_partition_count: u32 = arguments.subject().parse().expect("a number");
            world.add_partitions(desired_partition_count.min(8));
            let record = ScaleRecord { desired_partition_count, ..ScaleRecord::default() };
            (1, Payload::Scale(ScaleIntent::ScaleUp, record))
        }
        "scale-status" => (1, Payload::Scale(ScaleIntent::Status, ScaleRecord::default())),
        "checkpoint" => {
            let checkpoint_id = arguments.subject().parse().expect("a number");
            let record = CheckpointRecord { checkpoint_id, ..CheckpointRecord::default() };
            let payload = Payload::Checkpoint(CheckpointIntent::Create, record);
            (arguments.number("partition", 1), payload)
        }
        "purge" => {
            let purge_id = arguments.subject().parse().expect("a number");
            let record = PurgeRecord { purge_id, ..PurgeRecord::default() };
            (arguments.number("partition", 1), Payload::Purge(PurgeIntent::Purge, record))
        }
        "acknowledge" => {
            let record = ReaderRecord {
                name: arguments.subject().to_owned(),
                next_entry: arguments.number("entry", 0),
                ..ReaderRecord::default()
            };
            (arguments.number("partition", 1), Payload::Reader(ReaderIntent::Acknowledge, record))
        }
        "broadcast" => {
            let record = SignalRecord {
                signal_name: arguments.subject().to_owned(),
                variables: arguments.variables(),
                ..SignalRecord::default()
            };
            (1, Payload::Signal(SignalIntent::Broadcast, record))
        }
        other => panic!("`{other}` is no command"),
    };
    let mut command = Command::new(NO_KEY, payload);
    command.operation_reference = arguments.number("ref", 0);
    world.request(partition, for_tenant(command, arguments), label);
}

fn for_tenant(mut command: Command, arguments: &Arguments<'_>) -> Command {
    command.payload.set_tenant_id(arguments.text("tenant"));
    command
}

fn creation(world: &World, arguments: &Arguments<'_>) -> Payload {
    let by_key = arguments.get("definition").map(|name| world.names.key(Kind::Definition, name));
    let record = ProcessInstanceCreationRecord {
        bpmn_process_id: if by_key.is_some() {
            String::new()
        } else {
            arguments.subject().to_owned()
        },
        version: arguments.number("version", -1),
        process_definition_key: by_key.unwrap_or_default(),
        variables: arguments.variables(),
        fetch_variables: arguments.list("fetch"),
        start_element_ids: arguments.list("at"),
        terminate_after_element_ids: arguments.list("ends-behind"),
        tags: arguments.list("tags"),
        business_id: arguments.text("business"),
        version_tag: arguments.text("tag"),
        trace_context: arguments.get("trace").map(|traceparent| {
            let (traceparent, tracestate) = (traceparent.to_owned(), arguments.text("tracestate"));
            Box::new(TraceContext { traceparent, tracestate })
        }),
        ..ProcessInstanceCreationRecord::default()
    };
    let intent = if arguments.has("await") {
        ProcessInstanceCreationIntent::CreateWithAwaitingResult
    } else {
        ProcessInstanceCreationIntent::Create
    };
    Payload::ProcessInstanceCreation(intent, record)
}

fn evaluation(world: &World, arguments: &Arguments<'_>) -> Payload {
    let decision_id = arguments.subject().to_owned();
    let mut record = DecisionEvaluationRecord {
        variables: arguments.variables(),
        ..DecisionEvaluationRecord::default()
    };
    match arguments.get("version") {
        Some(version) => {
            let name = format!("{decision_id} v{version}");
            record.decision_key = world.names.key(Kind::Definition, &name);
        }
        None => record.decision_id = decision_id,
    }
    Payload::DecisionEvaluation(DecisionEvaluationIntent::Evaluate, record)
}

fn activation(arguments: &Arguments<'_>) -> Payload {
    let record = JobBatchRecord {
        job_type: arguments.subject().to_owned(),
        worker: arguments.get("worker").unwrap_or("w").to_owned(),
        timeout_ms: arguments.duration("timeout", 60_000),
        jobs_max: arguments.number("max", 10),
        fetch_variables: arguments.list("fetch"),
        with_lease: arguments.has("lease"),
        response_bytes_max: arguments.number("bytes", 0),
        ..JobBatchRecord::default()
    };
    Payload::JobBatch(JobBatchIntent::Activate, record)
}

fn deployment(arguments: &Arguments<'_>, awaits_all_partitions: bool) -> Payload {
    let mut files: Vec<(Vec<Word>, Vec<&str>)> = vec![(arguments.words[1..].to_vec(), Vec::new())];
    for line in arguments.lines {
        match line.trim().strip_prefix("resource ") {
            Some(rest) => files.push((words(rest), Vec::new())),
            None => files.last_mut().unwrap().1.push(line),
        }
    }
    let resources = files
        .iter()
        .filter(|(words, _)| !words.is_empty())
        .map(|(words, lines)| {
            let id = &words[0].text;
            let name =
                words.iter().find(|word| word.name == "as").and_then(|word| word.value.clone());
            let file = words.iter().find(|word| word.name == "from");
            let (default_name, content) = match id.strip_suffix(".dmn") {
                _ if file.is_some() => {
                    (format!("{id}.bpmn"), repository_file(&file.unwrap().value))
                }
                Some(graph) => (id.clone(), dmn::dmn(graph, &words[1..], lines)),
                None if id.contains('.') => (id.clone(), lines.join("\n").trim().to_owned()),
                None => (format!("{id}.bpmn"), model::bpmn(id, &words[1..], lines)),
            };
            ResourceRecord { name: name.unwrap_or(default_name), content: content.into() }
        })
        .collect();
    Payload::Deployment(
        DeploymentIntent::Create,
        DeploymentRecord { resources, awaits_all_partitions, ..DeploymentRecord::default() },
    )
}

/// A model that the repository has.
fn repository_file(path: &Option<String>) -> String {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    std::fs::read_to_string(root.join(path.as_deref().unwrap())).expect("the file is there")
}

/// JSON as the variables of a command.
pub(super) fn document(json: &str) -> bytes::Bytes {
    let value = Value::from_json(json).unwrap_or_else(|| panic!("{json} is not JSON"));
    value.to_msgpack().into()
}

/// The time this long after another, in milliseconds.
fn duration(text: &str, from_ms: i64) -> i64 {
    use skep_feel::temporal::{add_duration, parse_duration};
    let duration = parse_duration(text).unwrap_or_else(|| panic!("{text} is no duration"));
    add_duration(from_ms, &duration, &jiff::tz::TimeZone::UTC)
}
