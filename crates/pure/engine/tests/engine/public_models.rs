//! Models of people who use Camunda 8 run to their end with workers that know nothing of them: jobs and user tasks are
//! completed, messages and signals come, time passes. (`../shared/models` beside the repository.)

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use skep_engine::state::NoBacking;
use skep_engine::{Engine, Outcome, RequestId, Settings};
use skep_feel::Value;
use skep_protocol::*;

/// So many of them have to end.
const ENDS_MIN: usize = 100;

/// Commands that one instance may take.
const COMMANDS_MAX: usize = 3_000;

struct World {
    engine: Engine,
    now_ms: i64,
    commands: usize,
    log: Vec<Record>,
}

impl World {
    fn new() -> Self {
        let settings = Settings { partition_id: 1, partitions: 1 };
        let engine = Engine::new(settings, Arc::new(NoBacking)).expect("a new engine");
        Self { engine, now_ms: 1_767_225_600_000, commands: 0, log: Vec::new() }
    }

    /// Gives a command to the engine, and what becomes due by it.
    fn send(&mut self, key: Key, payload: Payload) -> Option<String> {
        let mut refused = None;
        let mut open = vec![(Command::new(key, payload), true)];
        while let Some((command, is_first)) = open.pop() {
            let mut outcome = Outcome::default();
            let request = is_first.then_some(RequestId(1));
            self.engine.process(command, request, self.now_ms, &mut outcome);
            self.commands += 1;
            if is_first {
                let rejection = outcome.records.iter().find_map(|it| it.rejection.as_ref());
                refused = rejection.map(|rejection| rejection.reason.clone());
            }
            self.log.extend(outcome.records);
            if open.is_empty() && self.commands < COMMANDS_MAX {
                let due = self.engine.due(self.now_ms, &mut Vec::new());
                open.extend(due.into_iter().rev().map(|command| (command, false)));
            }
        }
        refused
    }

    fn deploy(&mut self, files: Vec<(String, Vec<u8>)>) -> Option<String> {
        let resources = files
            .into_iter()
            .map(|(name, content)| ResourceRecord { name, content: content.into() });
        let record =
            DeploymentRecord { resources: resources.collect(), ..DeploymentRecord::default() };
        self.send(NO_KEY, Payload::Deployment(DeploymentIntent::Create, record))
    }
}

/// Values that make the comparisons of a model true: `amount > 100` wants 101.
fn wanted(text: &str) -> BTreeMap<String, Value> {
    let mut values = BTreeMap::new();
    let text = text.replace("&#34;", "\"").replace("&quot;", "\"").replace("&gt;", ">");
    let text = text.replace("&lt;", "<").replace("&#62;", ">");
    let is_name = |character: char| character.is_alphanumeric() || "_.".contains(character);
    for (at, sign) in text.match_indices(['=', '>', '<']) {
        let name = text[..at].trim_end_matches(['<', '>', '!', ' ']);
        let from = name.rfind(|character| !is_name(character)).map_or(0, |at| at + 1);
        let name = &name[from..];
        let value = text[at + 1..].trim_start_matches(['=', ' ']);
        let value = if let Some(rest) = value.strip_prefix('"') {
            rest.split_once('"').map(|(value, _)| Value::from(value))
        } else if value.starts_with("true") || value.starts_with("false") {
            Some(Value::from(value.starts_with("true")))
        } else {
            let digits: String = value.chars().take_while(char::is_ascii_digit).collect();
            let more = i64::from(sign == ">") - i64::from(sign == "<");
            digits.parse::<i64>().ok().map(|number| Value::from(number + more))
        };
        let is_variable = name.starts_with(char::is_alphabetic) && !name.contains('.');
        if let (true, Some(value)) = (is_variable, value) {
            values.entry(name.to_owned()).or_insert(value);
        }
    }
    values
}

fn document(values: &BTreeMap<String, Value>) -> bytes::Bytes {
    let entries = values.iter().map(|(name, value)| format!("{name:?}:{}", value.to_json()));
    let json = format!("{{{}}}", entries.collect::<Vec<_>>().join(","));
    let value = Value::from_json(&json).expect("JSON");
    let mut out = Vec::new();
    value.write_msgpack(&mut out);
    out.into()
}

/// What is open, by the records so far.
#[derive(Default)]
struct Open {
    jobs: BTreeMap<Key, JobRecord>,
    tasks: BTreeSet<Key>,
    messages: BTreeMap<Key, ProcessMessageSubscriptionRecord>,
    signals: BTreeMap<Key, String>,
    incidents: BTreeMap<Key, IncidentRecord>,
    instances: BTreeSet<Key>,
}

impl Open {
    fn of(log: &[Record]) -> Self {
        let mut open = Self::default();
        for record in log.iter().filter(|record| record.record_type == RecordType::Event) {
            let key = record.key;
            match &record.payload {
                Payload::Job(JobIntent::Created, value) => {
                    open.jobs.insert(key, value.clone());
                }
                Payload::Job(
                    JobIntent::Completed | JobIntent::Canceled | JobIntent::ErrorThrown,
                    _,
                ) => drop(open.jobs.remove(&key)),
                Payload::UserTask(UserTaskIntent::Created, _) => {
                    open.tasks.insert(key);
                }
                Payload::UserTask(UserTaskIntent::Completed | UserTaskIntent::Canceled, _) => {
                    open.tasks.remove(&key);
                }
                Payload::ProcessMessageSubscription(intent, value) => match intent {
                    ProcessMessageSubscriptionIntent::Created => {
                        open.messages.insert(key, value.clone());
                    }
                    ProcessMessageSubscriptionIntent::Correlated
                    | ProcessMessageSubscriptionIntent::Deleted => {
                        open.messages.remove(&key);
                    }
                    _ => {}
                },
                Payload::SignalSubscription(intent, value) => match intent {
                    SignalSubscriptionIntent::Created => {
                        open.signals.insert(key, value.signal_name.clone());
                    }
                    SignalSubscriptionIntent::Deleted => drop(open.signals.remove(&key)),
                },
                Payload::Incident(IncidentIntent::Created, value) => {
                    open.incidents.insert(key, value.clone());
                }
                Payload::Incident(IncidentIntent::Resolved, _) => drop(open.incidents.remove(&key)),
                Payload::ProcessInstance(intent, value) if value.flow_scope_key == NO_KEY => {
                    match intent {
                        ProcessInstanceIntent::ElementActivating => {
                            open.instances.insert(key);
                        }
                        ProcessInstanceIntent::ElementCompleted => {
                            open.instances.remove(&key);
                        }
                        _ => {}
                    }
                }
                _ => {}
            }
        }
        open
    }
}

/// Does the next thing that somebody could do; `false`: there is nothing.
fn go_on(world: &mut World, open: &Open, variables: &bytes::Bytes) -> bool {
    if let Some((key, job)) = open.jobs.first_key_value() {
        let activation = JobBatchRecord {
            job_type: job.job_type.clone(),
            worker: "w".into(),
            timeout_ms: 1_000_000,
            jobs_max: 1,
            ..JobBatchRecord::default()
        };
        world.send(NO_KEY, Payload::JobBatch(JobBatchIntent::Activate, activation));
        let result = (job.kind() == JobKind::AdHocSubProcess).then(|| {
            Box::new(JobResultRecord {
                completion_condition_fulfilled: true,
                ..JobResultRecord::default()
            })
        });
        let answer = JobRecord { variables: variables.clone(), result, ..JobRecord::default() };
        return world.send(*key, Payload::Job(JobIntent::Complete, answer)).is_none();
    }
    if let Some(key) = open.tasks.first() {
        let task = UserTaskRecord { variables: variables.clone(), ..UserTaskRecord::default() };
        let payload = Payload::UserTask(UserTaskIntent::Complete, Box::new(task));
        return world.send(*key, payload).is_none();
    }
    if let Some((_, waits)) = open.messages.first_key_value() {
        let message = MessageRecord {
            name: waits.message_name.clone(),
            correlation_key: waits.correlation_key.clone(),
            variables: variables.clone(),
            ..MessageRecord::default()
        };
        return world.send(NO_KEY, Payload::Message(MessageIntent::Publish, message)).is_none();
    }
    if let Some((_, name)) = open.signals.first_key_value() {
        let signal = SignalRecord { signal_name: name.clone(), ..SignalRecord::default() };
        return world.send(NO_KEY, Payload::Signal(SignalIntent::Broadcast, signal)).is_none();
    }
    let Some(due_ms) = world.engine.next_due_ms() else { return false };
    world.now_ms = world.now_ms.max(due_ms);
    let due = world.engine.due(world.now_ms, &mut Vec::new());
    let goes_on = !due.is_empty();
    due.into_iter().for_each(|command| drop(world.send(command.key, command.payload)));
    goes_on
}

/// Runs the first process of a model; why it does not end, if so.
fn run(name: &str, content: &[u8], forms: &[(String, Vec<u8>)]) -> Result<(), String> {
    let text = skep_text::xml(content).map_err(|error| error.to_string())?;
    let processes = skep_bpmn::parse(&text).map_err(|_| "it is refused")?;
    let process = processes.first().ok_or("it has no process")?;
    let mut world = World::new();
    let mut files = vec![(name.to_owned(), content.to_vec())];
    files.extend_from_slice(forms);
    if let Some(refused) = world.deploy(files) {
        return Err(refused);
    }
    let variables = document(&wanted(&text));
    let creation = ProcessInstanceCreationRecord {
        bpmn_process_id: process.id.to_string(),
        version: -1,
        variables: variables.clone(),
        ..ProcessInstanceCreationRecord::default()
    };
    let create = ProcessInstanceCreationIntent::Create;
    if let Some(refused) = world.send(NO_KEY, Payload::ProcessInstanceCreation(create, creation)) {
        return Err(refused);
    }
    loop {
        let open = Open::of(&world.log);
        if open.instances.is_empty() {
            return Ok(());
        }
        if world.commands >= COMMANDS_MAX {
            return Err("it goes on and on".to_owned());
        }
        if !go_on(&mut world, &open, &variables) {
            let incident = open.incidents.first_key_value();
            return Err(incident.map_or("it waits".to_owned(), |(_, it)| it.error_message.clone()));
        }
    }
}

#[test]
fn most_run_to_their_end() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../../shared/models");
    let Ok(index) = std::fs::read_to_string(folder.join("index.tsv")) else {
        skep_testing::skip("needs the public models in ../shared/models");
        return;
    };
    let valid = index.lines().skip(1).filter_map(|line| {
        let mut columns = line.split('\t');
        let file = columns.next()?;
        (columns.next() == Some("yes")).then(|| file.to_owned())
    });
    let files: Vec<(String, Vec<u8>)> = valid
        .map(|file| (file.clone(), std::fs::read(folder.join(file)).expect("a file")))
        .collect();
    let (models, forms): (Vec<_>, Vec<_>) =
        files.into_iter().partition(|(file, _)| file.ends_with(".bpmn"));
    let mut stay = String::new();
    let mut ended = 0;
    for (name, content) in &models {
        match run(name, content, &forms) {
            Ok(()) => ended += 1,
            Err(reason) => {
                let reason: String = reason.chars().take(200).collect();
                stay += &format!("{name}: {}\n", reason.replace('\n', " "));
            }
        }
    }
    println!("{ended} of {} ended; the others:\n{stay}", models.len());
    assert!(ended >= ENDS_MIN, "only {ended} of {} ended:\n{stay}", models.len());
}
