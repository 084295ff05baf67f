//! Paths: what is done to the engine is told to the interpreter, and after each step both must agree.

use std::collections::BTreeMap;
use std::fmt::Write;

use skep_check::reader;
use skep_feel::Value;
use skep_protocol::*;
use skep_random::Chance;

use super::blocks::{Scope, Trigger};
use super::tokens::{Id, Open, Tokens};
use super::{file, make};
use crate::network::Network;

/// Steps until a path only does what lets it end.
const STEPS_FREE: usize = 40;
const STEPS_MAX: usize = 200;

/// What paths did.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Work {
    pub(crate) paths: u64,
    /// Paths whose process ended; the others wait for what never comes.
    pub(crate) ended: u64,
    pub(crate) steps: u64,
    pub(crate) completed: u64,
}

impl Work {
    pub(crate) fn add(&mut self, more: Self) {
        self.paths += more.paths;
        self.ended += more.ended;
        self.steps += more.steps;
        self.completed += more.completed;
    }
}

struct Path<'m> {
    tokens: Tokens<'m>,
    network: Network,
    chance: Chance,
    /// Records of each partition that were looked at.
    seen: Vec<usize>,
    places: BTreeMap<Key, String>,
    begun: BTreeMap<(Key, String), u32>,
    completed: BTreeMap<(String, bool), u32>,
    /// What was done, for whoever has to understand a failure.
    trace: String,
}

/// Runs some paths of a model. Panics when engine and interpreter differ.
pub(crate) fn run(seed: u64, paths: std::ops::Range<u64>, verbose: bool) -> Work {
    let process = make::process(seed);
    let model = file::of(&process);
    if verbose {
        println!("{model}");
    }
    let mut work = Work::default();
    for path in paths {
        let chance = Chance::new(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ path);
        Path::begin(&process, &model, chance, verbose).run(&model, &mut work, (seed, path));
    }
    work
}

impl<'m> Path<'m> {
    fn begin(process: &'m Scope, model: &str, mut chance: Chance, verbose: bool) -> Self {
        let mut network = Network::new(if chance.percent(20) { 3 } else { 1 });
        network.faults = false;
        network.verbose = verbose;
        let resource =
            ResourceRecord { name: "blocks.bpmn".to_owned(), content: model.to_owned().into() };
        let record = DeploymentRecord { resources: vec![resource], ..DeploymentRecord::default() };
        let deploy = Payload::Deployment(DeploymentIntent::Create, record);
        network.request(&mut chance, 1, Command::new(NO_KEY, deploy));
        let answer = network.answers.pop();
        let refused = matches!(answer, Some(skep_engine::Response::Rejected { .. }));
        assert!(!refused, "{answer:?}\n{model}");
        network.settle(&mut chance);
        let record = ProcessInstanceCreationRecord {
            bpmn_process_id: "main".to_owned(),
            version: -1,
            variables: choice(0),
            ..ProcessInstanceCreationRecord::default()
        };
        let create =
            Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, record);
        network.request(&mut chance, 1, Command::new(NO_KEY, create));
        network.settle(&mut chance);
        Self {
            tokens: Tokens::new(process, network.now_ms),
            seen: vec![0; network.nodes.len()],
            network,
            chance,
            places: BTreeMap::new(),
            begun: BTreeMap::new(),
            completed: BTreeMap::new(),
            trace: String::new(),
        }
    }

    fn run(mut self, model: &str, work: &mut Work, (seed, path): (u64, u64)) {
        work.paths += 1;
        for step in 0.. {
            self.read_records();
            let differs = self.difference();
            if !differs.is_empty() {
                // Whoever looks for the reason needs the model.
                let _ = std::fs::write(std::env::temp_dir().join("skep-oracle.bpmn"), model);
            }
            assert!(
                differs.is_empty(),
                "model {seed}, path {path}: the engine differs from what the blocks mean.\n{differs}\
                 model: skep-oracle.bpmn in the folder for temporary files\nsteps:\n{}\
                 again: cargo run -p skep-engine --example random_models -- --oracle --seed {seed} --path {path}",
                self.trace
            );
            if self.tokens.is_over() || step == STEPS_MAX || !self.act(step < STEPS_FREE) {
                break;
            }
            work.steps += 1;
        }
        work.ended += u64::from(self.tokens.is_over());
        work.completed += self.completed.values().map(|count| u64::from(*count)).sum::<u64>();
        if self.tokens.is_over() {
            for node in &self.network.nodes {
                reader::nothing_is_left(&node.history, &node.engine.dump());
            }
        }
    }

    /// What completed, and where what runs is: its ids from outside to inside, each with its number among its like.
    fn read_records(&mut self) {
        for (node, seen) in self.network.nodes.iter().zip(&mut self.seen) {
            for record in &node.log[*seen..] {
                let Payload::ProcessInstance(intent, value) = &record.payload else { continue };
                if record.record_type != RecordType::Event {
                    continue;
                }
                let is_body = value.element_type == ElementType::MultiInstanceBody as i32;
                if *intent == ProcessInstanceIntent::ElementActivating {
                    let around = value.flow_scope_key.max(value.parent_element_instance_key);
                    let id = (around, value.element_id.clone());
                    let number = self.begun.entry(id).or_default();
                    let outside = self.places.get(&around).cloned().unwrap_or_default();
                    let place = format!("{outside}/{}.{number}", value.element_id);
                    *number += 1;
                    self.places.insert(record.key, place);
                } else if *intent == ProcessInstanceIntent::ElementCompleted {
                    let id = (value.element_id.clone(), is_body);
                    *self.completed.entry(id).or_default() += 1;
                }
            }
            *seen = node.log.len();
        }
    }

    fn difference(&self) -> String {
        let mut text = String::new();
        for (id, expected) in &self.tokens.completed {
            let count = self.completed.get(id).copied().unwrap_or_default();
            if count != *expected {
                let _ = writeln!(text, "  {id:?} completed {count} times, not {expected}");
            }
        }
        for id in self.completed.keys().filter(|id| !self.tokens.completed.contains_key(id)) {
            let _ = writeln!(text, "  {id:?} completed, and should not");
        }
        let elements = self.network.nodes.iter().flat_map(|node| node.history.elements.keys());
        let mut running: Vec<&String> = elements.map(|key| &self.places[key]).collect();
        running.sort();
        let expected = self.tokens.running();
        if running.len() != expected.len() || running.iter().zip(&expected).any(|(a, b)| *a != b) {
            let _ = writeln!(text, "  {running:?} run, not\n  {expected:?}");
        }
        text
    }

    /// Does something that lets the process go on; `false` when nothing can.
    fn act(&mut self, freely: bool) -> bool {
        let work = self.tokens.work();
        let mut open = self.tokens.open();
        // A signal that several wait for moves them at once, in an order that blocks say nothing of.
        let names: Vec<&str> = open.iter().map(|open| open.event).collect();
        open.retain(|open| {
            let waiting = names.iter().filter(|name| **name == open.event).count();
            open.trigger != Trigger::Signal || waiting == 1
        });
        if work.is_empty() && open.is_empty() {
            return false;
        }
        let events = if freely || work.is_empty() { open.len() } else { 0 };
        let at = self.chance.below(work.len() + events);
        match work.get(at) {
            Some((id, is_user_task)) => self.finish(*id, *is_user_task, freely),
            None => {
                let event = open.swap_remove(at - work.len());
                // The oldest of those who wait for a message gets it.
                let oldest = self.tokens.open().into_iter().find(|it| it.event == event.event);
                self.happen(&oldest.unwrap_or(event));
            }
        }
        self.network.settle(&mut self.chance);
        true
    }

    fn finish(&mut self, id: Id, is_user_task: bool, freely: bool) {
        let place = self.tokens.place(id);
        let choice_made = self.chance.below(if freely { 12 } else { 3 }) as u32;
        let elements = self.network.nodes.iter().flat_map(|node| node.history.elements.keys());
        let element = elements.copied().find(|key| self.places[key] == place).unwrap();
        let history = &self.network.nodes[key::partition_of(element) as usize - 1].history;
        let (key, payload) = if is_user_task {
            let task = history.user_tasks.iter().find(|(_, other)| **other == element);
            let record =
                UserTaskRecord { variables: choice(choice_made), ..UserTaskRecord::default() };
            (task.map(|(key, _)| *key), Payload::UserTask(UserTaskIntent::Complete, record.into()))
        } else {
            let job = history.jobs.iter().find(|(_, job)| job.element == element);
            let key = job.map(|(key, _)| *key);
            let code = self.chance.pick(&["E1", "E2"]);
            if freely && self.chance.percent(15) && self.tokens.throw_from(id, code) {
                let _ = writeln!(self.trace, "  {place} throws {code}");
                let record = JobRecord { error_code: code.to_owned(), ..JobRecord::default() };
                return self.request(key, Payload::Job(JobIntent::ThrowError, record));
            }
            let record = JobRecord { variables: choice(choice_made), ..JobRecord::default() };
            (key, Payload::Job(JobIntent::Complete, record))
        };
        let _ = writeln!(self.trace, "  {place} is done, choice {choice_made}");
        self.tokens.finish(id, choice_made);
        self.request(key, payload);
    }

    fn request(&mut self, key: Option<Key>, payload: Payload) {
        let key = key.expect("who waits has a job or a task");
        let partition = key::partition_of(key);
        self.network.request(&mut self.chance, partition, Command::new(key, payload));
    }

    fn happen(&mut self, open: &Open<'m>) {
        let _ = writeln!(self.trace, "  {} happens: {:?}", open.event, open.trigger);
        let name = open.event.to_owned();
        match open.trigger {
            Trigger::Message => {
                let correlation_key = "k".to_owned();
                let count = self.network.partitions();
                let partition = key::partition_of_correlation_key(&correlation_key, count);
                let record = MessageRecord { name, correlation_key, ..MessageRecord::default() };
                let publish = Payload::Message(MessageIntent::Publish, record);
                self.network.request(&mut self.chance, partition, Command::new(NO_KEY, publish));
            }
            Trigger::Signal => {
                let record = SignalRecord { signal_name: name, ..SignalRecord::default() };
                let broadcast = Payload::Signal(SignalIntent::Broadcast, record);
                self.network.request(&mut self.chance, 1, Command::new(NO_KEY, broadcast));
            }
            Trigger::Timer(_) => return self.pass_time(open.due_ms),
            Trigger::Error(_) | Trigger::Escalation(_) => {}
        }
        self.tokens.happen(open);
    }

    /// Until a timer is due. Those before it fire, too, each at its time.
    fn pass_time(&mut self, until_ms: i64) {
        loop {
            let open = self.tokens.open().into_iter();
            let timers = open.filter(|open| matches!(open.trigger, Trigger::Timer(_)));
            let Some(next) = timers.min_by_key(|open| open.due_ms) else { return };
            if next.due_ms > until_ms {
                return;
            }
            let _ = writeln!(self.trace, "  {} is due", next.event);
            self.network.now_ms = next.due_ms.max(self.network.now_ms);
            self.tokens.now_ms = self.network.now_ms;
            self.tokens.happen(&next);
            self.network.settle(&mut self.chance);
        }
    }
}

fn choice(choice: u32) -> bytes::Bytes {
    let json = format!("{{\"choice\":{choice}}}");
    Value::from_json(&json).unwrap().to_msgpack().into()
}
