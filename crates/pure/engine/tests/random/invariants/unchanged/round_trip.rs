//! An export and an import into an empty engine leave the outcome unchanged, and no mutation of the export breaks the engine.
//!
//! A model runs for a random number of steps. Its oldest hierarchy is moved, and both engines continue with the same stimuli.
//! The other hierarchies are cancelled first: stimuli are drawn by the order of keys, which an import keeps only within one.

use skep_engine::Response;
use skep_engine::read::{ExportKind, ExportPage, ExportQuery, Reading, StateQuery, StateResult};
use skep_protocol::hierarchy::Hierarchy;
use skep_protocol::*;
use skep_random::{Chance, Model};

use super::run::{Files, Run};
use super::{gates, mutation};
use crate::invariants::{cancellable, waiting};
use crate::path::document;

/// The most steps before the move.
const STEPS_BEFORE_MAX: usize = 14;

/// Steps that are compared after it.
const STEPS_AFTER: usize = 14;

/// Mutations of each export, and the steps that one runs if it is accepted.
const MUTATIONS: usize = 6;
const STEPS_OF_MUTATION: usize = 4;

/// What was compared.
#[derive(Debug, Default)]
pub(crate) struct Work {
    /// Hierarchies that were moved, and those that could not be exported.
    pub(crate) moved: u64,
    pub(crate) blocked: u64,
    /// The parts that the moved ones had.
    pub(crate) parts: std::collections::BTreeMap<&'static str, u64>,
    pub(crate) accepted_mutations: u64,
    pub(crate) rejected_mutations: u64,
}

/// Moves one path of a model; panics at a difference.
pub(crate) fn run(model: u64, path: u64, verbose: bool, work: &mut Work) {
    let (gated, expressions) = gates::insert(&Files::of(&Model::new(model)));
    // Every expression from a number on fails, so that incidents are frequent.
    let closed = format!("{0} = null or {0} &gt; ", gates::VARIABLE);
    let open = format!("{} != ", gates::VARIABLE);
    let files = Files(gated.0.iter().map(|file| file.replace(&open, &closed)).collect());
    let seed = model << 16 | path;
    let again = format!(
        "again: cargo run -p skep-engine --example random_models -- --import --seed {model} --path {path}"
    );
    if verbose {
        println!("{}", files.0.join("\n"));
    }
    let (mut source, mut chance) = (Run::new(&files, seed, verbose), Chance::new(!seed));
    for _ in 0..=chance.below(STEPS_BEFORE_MAX) {
        source.disturbed_step(&mut chance, expressions);
    }
    let Some(exported) = source.export_oldest() else { return };
    let Some(hierarchy) = exported else {
        work.blocked += 1;
        return;
    };
    let mut target = source.with_its_definitions(seed);
    for _ in 0..MUTATIONS {
        let mut copy = Run::empty(&files, seed, verbose);
        copy.network = target.network.fork();
        copy.try_mutation(&mutation::of(&hierarchy, &mut chance), work);
    }

    let imported = target.import(&hierarchy);
    let imported = imported.unwrap_or_else(|reason| panic!("{reason}\n{hierarchy:#?}\n{again}"));
    assert_eq!(imported.derived, [""; 0], "an export omits nothing\n{again}");
    let read = target.read(ExportKind::Imported, imported.process_instance_key).items.remove(0);
    let read = read.hierarchy.unwrap_or_else(|| panic!("{}\n{again}", read.reason));
    let [read, sent] = [read, hierarchy.clone()].map(without_local_keys);
    assert!(read == sent, "it is read back as {read:#?} instead of {sent:#?}\n{again}");
    target.resume();
    count_parts(&hierarchy, work);

    let [expected, found] = [source, target].map(|mut run| {
        // Both get new start events, which are younger than everything that was moved.
        run.deploy("\n\n");
        run.begin_comparison(seed + 1);
        let mut chance = Chance::new(seed + 2);
        Vec::from_iter((0..STEPS_AFTER).map(|_| run.disturbed_step(&mut chance, expressions)))
    });
    for (step, (expected, found)) in expected.iter().zip(&found).enumerate() {
        assert!(
            expected == found,
            "step {step} after the import is {found:#?} instead of {expected:#?}\n{hierarchy:#?}\n{again}"
        );
    }
}

/// Subscriptions and completed activities keep no source key, and the steps of different elements no order.
fn without_local_keys(mut hierarchy: Hierarchy) -> Hierarchy {
    for element in &mut hierarchy.elements {
        element.subscriptions.iter_mut().for_each(|it| it.key.clear());
        for compensation in element.process.iter_mut().flat_map(|it| &mut it.compensations) {
            compensation.key.clear();
            compensation.parent_key.clear();
        }
    }
    hierarchy.steps.sort_by_key(|step| step.element_key.clone());
    hierarchy
}

fn count_parts(hierarchy: &Hierarchy, work: &mut Work) {
    work.moved += 1;
    for element in &hierarchy.elements {
        let (job, process) = (element.job.as_ref(), element.process.as_ref());
        for (part, is_there) in [
            ("called instance", process.is_some() && !element.parent_key.is_empty()),
            ("compensation", process.is_some_and(|it| !it.compensations.is_empty())),
            ("incident", element.incident.is_some() || job.is_some_and(|it| it.incident.is_some())),
            ("job", job.is_some()),
            ("listener", job.is_some_and(|it| it.listener_index.is_some())),
            ("message", element.subscriptions.iter().any(|it| it.correlation_key.is_some())),
            ("multi-instance", element.multi_instance.is_some()),
            ("timer", element.subscriptions.iter().any(|it| it.timer.is_some())),
            ("token", !element.tokens.is_empty()),
            ("user task", element.user_task.is_some()),
        ] {
            *work.parts.entry(part).or_default() += u64::from(is_there);
        }
    }
}

fn import_payload(intent: ProcessInstanceImportIntent, hierarchy: &Hierarchy) -> Payload {
    let record = ProcessInstanceImportRecord {
        source: "old".to_owned(),
        source_key: hierarchy.root_key().to_owned(),
        hierarchy: hierarchy.to_bytes(),
        ..ProcessInstanceImportRecord::default()
    };
    Payload::ProcessInstanceImport(intent, Box::new(record))
}

impl Run<'_> {
    /// A step, sometimes after something that only operators and failing workers do. Returns the effects of both.
    fn disturbed_step(&mut self, chance: &mut Chance, expressions: usize) -> Vec<String> {
        let begin = self.log().len();
        let mut effects = Vec::new();
        for (key, payload) in self.disturbance(chance, expressions) {
            effects.push(format!("accepted: {}", self.send(key, payload).is_ok()));
        }
        effects.extend(self.effects_from(begin));
        effects.extend(self.step(None, &mut <_>::default()).0);
        effects
    }

    fn disturbance(&self, chance: &mut Chance, expressions: usize) -> Vec<(Key, Payload)> {
        let history = self.history();
        let instances =
            history.elements.iter().filter(|(key, it)| it.record.process_instance_key == **key);
        let instances: Vec<Key> = instances.map(|(key, _)| *key).collect();
        let set_gate = |scope_key: Key, value: &str| {
            let variables = document(&format!(r#"{{"{}":{value}}}"#, gates::VARIABLE));
            let record = VariableDocumentRecord { scope_key, variables, ..<_>::default() };
            (NO_KEY, Payload::VariableDocument(VariableDocumentIntent::Update, record))
        };
        let one = match chance.below(20) {
            0 | 1 => chance.pick_any(history.jobs.keys()).map(|key| {
                let (retries, retry_back_off_ms) = chance.pick(&[(0, 0), (2, 0), (2, 60_000)]);
                let error_message = "failed".to_owned();
                let job = JobRecord { retries, retry_back_off_ms, error_message, ..<_>::default() };
                (*key, Payload::Job(JobIntent::Fail, job))
            }),
            2 => chance.pick_any(history.user_tasks.keys()).map(|key| {
                let task = UserTaskRecord { assignee: "ada".to_owned(), ..<_>::default() };
                (*key, Payload::UserTask(UserTaskIntent::Assign, Box::new(task)))
            }),
            3 => chance.pick_any(instances.iter()).map(|key| {
                (*key, Payload::ProcessInstance(ProcessInstanceIntent::Suspend, <_>::default()))
            }),
            4 => chance
                .pick_any(instances.iter())
                .map(|key| set_gate(*key, &chance.below(expressions + 1).to_string())),
            5..=9 => {
                let resume = ProcessInstanceIntent::Resume;
                let mut repairs = Vec::from_iter(
                    history
                        .suspended
                        .iter()
                        .map(|key| (*key, Payload::ProcessInstance(resume, <_>::default()))),
                );
                repairs.extend(instances.iter().map(|key| set_gate(*key, "null")));
                for (key, incident) in &history.incidents {
                    if incident.job_key != NO_KEY {
                        let job = JobRecord { retries: 1, changes_retries: true, ..<_>::default() };
                        repairs
                            .push((incident.job_key, Payload::Job(JobIntent::UpdateRetries, job)));
                    }
                    repairs
                        .push((*key, Payload::Incident(IncidentIntent::Resolve, <_>::default())));
                }
                return repairs;
            }
            _ => None,
        };
        one.into_iter().collect()
    }

    fn roots(&self) -> Vec<Key> {
        let roots = self.history().elements.iter().filter(|(key, it)| {
            it.record.process_instance_key == **key
                && it.record.parent_process_instance_key == NO_KEY
        });
        roots.map(|(key, _)| *key).collect()
    }

    fn read(&mut self, kind: ExportKind, key: Key) -> ExportPage {
        let query = ExportQuery { kind: kind as i32, key, ..ExportQuery::default() };
        let mut reading = Reading::new(StateQuery::Export(Box::new(query)));
        loop {
            match self.network.node(1).engine.read(&mut reading, usize::MAX).unwrap() {
                Some(StateResult::Export(page)) => return page,
                other => assert!(other.is_none(), "the result of another query"),
            }
        }
    }

    /// `None` unless exactly one hierarchy is left; `Some(None)` if that cannot be exported.
    fn export_oldest(&mut self) -> Option<Option<Hierarchy>> {
        for key in self.roots().into_iter().skip(1) {
            let cancel = Payload::ProcessInstance(ProcessInstanceIntent::Cancel, <_>::default());
            let _ = self.send(key, cancel);
        }
        let mut items = self.read(ExportKind::Hierarchies, NO_KEY).items;
        assert_eq!(Vec::from_iter(items.iter().map(|it| it.process_instance_key)), self.roots());
        items.pop().filter(|_| items.is_empty()).map(|it| it.hierarchy)
    }

    /// An engine at the same time that has imported the deployments, without start events.
    fn with_its_definitions(&mut self, seed: u64) -> Self {
        let mut target = Run::empty(self.files, seed, self.network.verbose);
        target.network.now_ms = self.network.now_ms;
        let page = self.read(ExportKind::Deployments, NO_KEY);
        assert_eq!((page.deployments.len(), page.next), (2, NO_KEY));
        for mut deployment in page.deployments {
            let versions = deployment.import.iter_mut().flat_map(|it| &mut it.versions);
            versions.for_each(|it| it.is_superseded = true);
            target.must(NO_KEY, Payload::Deployment(DeploymentIntent::Create, deployment));
        }
        target
    }

    /// The error is the reason of a rejection, which must have changed nothing.
    fn import(&mut self, hierarchy: &Hierarchy) -> Result<ProcessInstanceImportRecord, String> {
        let command =
            Command::new(NO_KEY, import_payload(ProcessInstanceImportIntent::Import, hierarchy));
        self.network.answers.clear();
        self.network.request(&mut Chance::new(0), 1, command);
        match self.network.answers.pop() {
            Some(Response::Accepted { payload, .. }) => match *payload {
                Payload::ProcessInstanceImport(_, imported) => Ok(*imported),
                other => panic!("{other:?} is no import"),
            },
            Some(Response::Rejected { rejection, .. }) => {
                assert_ne!(rejection.kind, RejectionType::ProcessingError, "{hierarchy:#?}");
                assert!(self.history().elements.is_empty(), "a part is left of {hierarchy:#?}");
                Err(rejection.reason)
            }
            other => panic!("{other:?} is no response to an import"),
        }
    }

    fn resume(&mut self) {
        self.must(
            NO_KEY,
            import_payload(ProcessInstanceImportIntent::Resume, &Hierarchy::default()),
        );
    }

    /// What the engine accepts must wait for something, run on without an internal error, and be cancellable.
    fn try_mutation(&mut self, hierarchy: &Hierarchy, work: &mut Work) {
        if self.network.verbose {
            println!("== mutation {hierarchy:#?}");
        }
        if self.import(hierarchy).is_err() {
            work.rejected_mutations += 1;
            return;
        }
        work.accepted_mutations += 1;
        self.resume();
        waiting::check(self.network.node(1));
        for _ in 0..STEPS_OF_MUTATION {
            self.step(None, &mut <_>::default());
        }
        cancellable::check(&self.network);
    }
}
