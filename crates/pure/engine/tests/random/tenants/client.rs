//! A tenant's random requests, which depend only on its seed and on the events of its own tenant.

use std::collections::BTreeMap;

use bytes::Bytes;
use skep_protocol::*;
use skep_random::{Chance, ERRORS, KEYS, MESSAGES, Model, SIGNAL, START_MESSAGES, decisions};

use crate::path::document;

/// No other number in a record has so many digits.
const KEY_DIGITS: usize = 16;
/// Requests are about the newest entities of a kind, which are likely to exist still.
const RECENT: usize = 3;

pub(super) struct Client<'a> {
    pub(super) tenant_id: &'static str,
    /// Events and rejections, without the tenant, and with keys numbered in order of appearance.
    pub(super) transcript: Vec<String>,
    model: &'a Model,
    chance: Chance,
    numbers: BTreeMap<String, usize>,
    /// The keys of the entities that were created, oldest first.
    created: BTreeMap<ValueType, Vec<Key>>,
}

impl<'a> Client<'a> {
    pub(super) fn new(model: &'a Model, tenant_id: &'static str, seed: u64) -> Self {
        let (numbers, created) = (BTreeMap::new(), BTreeMap::new());
        Self {
            tenant_id,
            transcript: Vec::new(),
            model,
            chance: Chance::new(seed),
            numbers,
            created,
        }
    }

    pub(super) fn see(&mut self, event: &Record) {
        let mut payload = event.payload.clone();
        payload.set_tenant_id(String::new());
        let is_instance = matches!(&payload, Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, value)
            if value.flow_scope_key == NO_KEY);
        if is_instance || payload.intent_name() == "CREATED" {
            self.created.entry(payload.value_type()).or_default().push(event.key);
        }
        let mut line =
            format!("{} {} {} ", event.key, payload.value_type().name(), payload.intent_name());
        skep_exporter::append_value(event.key, &payload, &mut line);
        self.note(&line);
    }

    pub(super) fn note(&mut self, text: &str) {
        let mut line = String::new();
        for part in
            text.as_bytes().chunk_by(|one, other| one.is_ascii_digit() == other.is_ascii_digit())
        {
            let part = std::str::from_utf8(part).unwrap();
            if part.len() >= KEY_DIGITS && part.parse::<Key>().is_ok() {
                let next = self.numbers.len();
                line += &format!("#{}", self.numbers.entry(part.to_owned()).or_insert(next));
            } else {
                line += part;
            }
        }
        self.transcript.push(line);
    }

    pub(super) fn next_request(
        &mut self,
        first_partitions: u32,
        partitions: u32,
        now_ms: i64,
    ) -> (PartitionId, Command) {
        if self.chance.percent(50)
            && let Some(request) = self.request_by_key()
        {
            return request;
        }
        let mut payload = self.request_by_name();
        payload.set_tenant_id(self.tenant_id.to_owned());
        let partition = match &payload {
            Payload::Deployment(..) => 1,
            Payload::Message(_, MessageRecord { correlation_key, .. })
            | Payload::MessageCorrelation(_, MessageCorrelationRecord { correlation_key, .. }) => {
                key::partition_of_correlation_key(correlation_key, first_partitions)
            }
            _ => 1 + u32::try_from(self.chance.below(partitions as usize)).unwrap(),
        };
        // Never reused later: after its window, a reference is forgotten by any later creation.
        let operation_reference = self.chance.pick(&[0, 0, now_ms.unsigned_abs()]);
        (partition, Command { operation_reference, ..Command::new(NO_KEY, payload) })
    }

    fn request_by_name(&mut self) -> Payload {
        let variables = self.variables();
        let names = self.chance.pick(&[MESSAGES, START_MESSAGES]);
        let (name, correlation_key) =
            (self.chance.pick(names).to_owned(), self.chance.pick(KEYS).to_owned());
        match if self.transcript.is_empty() { 0 } else { self.chance.below(18) } {
            0..3 => self.deployment(),
            3..9 => {
                let record = ProcessInstanceCreationRecord {
                    bpmn_process_id: self
                        .chance
                        .pick(&["main", "main", "main", "callee"])
                        .to_owned(),
                    version: self.chance.pick(&[-1, -1, -1, 1, 2]),
                    business_id: self.chance.pick(&["", "", "b1"]).to_owned(),
                    variables,
                    ..Default::default()
                };
                Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, record)
            }
            9..14 => {
                let record = MessageRecord {
                    name,
                    correlation_key,
                    variables,
                    message_id: self.chance.pick(&["", "id1"]).to_owned(),
                    time_to_live_ms: self.chance.pick(&[0, 600_000, 36_000_000]),
                    ..Default::default()
                };
                Payload::Message(MessageIntent::Publish, record)
            }
            14 => {
                let record = MessageCorrelationRecord {
                    name,
                    correlation_key,
                    variables,
                    ..Default::default()
                };
                Payload::MessageCorrelation(MessageCorrelationIntent::Correlate, record)
            }
            15 => {
                let record = SignalRecord {
                    signal_name: SIGNAL.to_owned(),
                    variables,
                    ..Default::default()
                };
                Payload::Signal(SignalIntent::Broadcast, record)
            }
            16 => {
                let record = DecisionEvaluationRecord {
                    decision_id: "grade".to_owned(),
                    variables,
                    ..Default::default()
                };
                Payload::DecisionEvaluation(DecisionEvaluationIntent::Evaluate, record)
            }
            _ => {
                let record = ConditionalEvaluationRecord { variables, ..Default::default() };
                Payload::ConditionalEvaluation(ConditionalEvaluationIntent::Evaluate, record)
            }
        }
    }

    /// Some of the model's files, so that each tenant lacks what another has.
    fn deployment(&mut self) -> Payload {
        let mut resources = Vec::new();
        for (id, files) in &self.model.processes {
            if id == "main" || self.chance.percent(50) {
                let file = &files[self.chance.below(files.len())];
                let content = format!("{file}{}", self.chance.pick(&["", "\n"])).into();
                resources.push(ResourceRecord { name: format!("{id}.bpmn"), content });
            }
        }
        if self.chance.percent(50) {
            let content = decisions::file(&mut self.chance).into();
            resources.push(ResourceRecord { name: decisions::FILE.to_owned(), content });
        }
        Payload::Deployment(
            DeploymentIntent::Create,
            DeploymentRecord { resources, ..Default::default() },
        )
    }

    /// Names no tenant, like the gateway's.
    fn request_by_key(&mut self) -> Option<(PartitionId, Command)> {
        let variables = self.variables();
        let job = JobRecord {
            variables: variables.clone(),
            error_code: self.chance.pick(ERRORS).to_owned(),
            ..Default::default()
        };
        let (key, payload) = match self.chance.below(16) {
            0..8 => (self.recent(ValueType::Job)?, Payload::Job(JobIntent::Complete, job)),
            8 => (self.recent(ValueType::Job)?, Payload::Job(JobIntent::Fail, job)),
            9 => (self.recent(ValueType::Job)?, Payload::Job(JobIntent::ThrowError, job)),
            10 => (
                self.recent(ValueType::UserTask)?,
                Payload::UserTask(UserTaskIntent::Complete, Box::default()),
            ),
            11 | 12 => (
                self.recent(ValueType::Incident)?,
                Payload::Incident(IncidentIntent::Resolve, IncidentRecord::default()),
            ),
            13 => {
                let scope_key = self.recent(ValueType::ProcessInstance)?;
                let record = VariableDocumentRecord { scope_key, variables, ..Default::default() };
                (scope_key, Payload::VariableDocument(VariableDocumentIntent::Update, record))
            }
            14 => {
                let cancel = Payload::ProcessInstance(
                    ProcessInstanceIntent::Cancel,
                    ProcessInstanceRecord::default(),
                );
                (self.recent(ValueType::ProcessInstance)?, cancel)
            }
            _ => {
                let kind = self.chance.pick(&[ValueType::Process, ValueType::DecisionRequirements]);
                let record = ResourceDeletionRecord {
                    resource_key: self.recent(kind)?,
                    ..Default::default()
                };
                return Some((
                    1,
                    Command::new(
                        NO_KEY,
                        Payload::ResourceDeletion(ResourceDeletionIntent::Delete, record),
                    ),
                ));
            }
        };
        Some((key::partition_of(key), Command::new(key, payload)))
    }

    fn recent(&mut self, kind: ValueType) -> Option<Key> {
        self.chance.pick_any(self.created.get(&kind)?.iter().rev().take(RECENT).copied())
    }

    fn variables(&mut self) -> Bytes {
        let (x, decision, key) =
            (1 + self.chance.below(3), 1 + self.chance.below(2), self.chance.pick(KEYS));
        document(&format!(r#"{{"x":{x},"decision":{decision},"key":"{key}"}}"#))
    }
}
