//! The reports of agents, and how records about agents, secrets and claims are shown.
//!
//! | command | what it does |
//! |---|---|
//! | `create-agent ELEMENT job=JOB [items=ID:ROLE,...]` | creates an agent instance; an ASSISTANT item has 10 tokens |
//! | `update-agent AGENT element=ELEMENT job=JOB [items=...] [stale]` | appends items; `stale` uses the job's first lease |
//!
//! `activate TYPE lease` takes leases, and `complete JOB lease` or `fail JOB lease` shows the latest; with `stale`, the first.

use skep_protocol::*;

use super::commands::{Arguments, send};
use super::print::{Kind, Names};
use super::world::World;

/// The token of the latest lease on a job, or of the first.
pub(super) fn lease(world: &World, job_key: Key, is_first: bool) -> String {
    let mut tokens = world.logs().flatten().filter_map(|record| match &record.payload {
        Payload::JobBatch(JobBatchIntent::Activated, it) if it.job_keys.contains(&job_key) => {
            let id =
                if it.lease_id == NO_KEY { it.deadline_ms.cast_unsigned() } else { it.lease_id };
            Some(format!("{job_key}-{id}"))
        }
        _ => None,
    });
    (if is_first { tokens.next() } else { tokens.last() }).unwrap_or_default()
}

fn item(text: &str) -> AgentHistoryRecord {
    let (id, role) = text.split_once(':').expect("ID:ROLE");
    let role = (0..).zip(AgentRole::NAMES).find(|(_, name)| **name == role).expect("a role").0;
    let usage = AgentUsage { input_tokens: Some(10), ..AgentUsage::default() };
    let usage = (role == AgentRole::Assistant as i32).then_some(usage);
    AgentHistoryRecord {
        history_item_id: id.to_owned(),
        role,
        usage,
        ..AgentHistoryRecord::default()
    }
}

pub(super) fn run(world: &mut World, arguments: &Arguments<'_>) -> bool {
    let (intent, kind) = match arguments.words[0].text.as_str() {
        "create-agent" => (AgentInstanceIntent::Create, Kind::Element),
        "update-agent" => (AgentInstanceIntent::Update, Kind::Other),
        _ => return false,
    };
    let job_key = world.names.key(Kind::Job, &arguments.text("job"));
    let record = AgentInstanceRecord {
        element_instance_key: arguments
            .get("element")
            .map_or(NO_KEY, |it| world.names.key(Kind::Element, it)),
        job_key,
        lease_token: lease(world, job_key, arguments.has("stale")),
        history: arguments.list("items").iter().map(|it| item(it)).collect(),
        ..AgentInstanceRecord::default()
    };
    let key = world.names.key(kind, arguments.subject());
    send(world, arguments, Command::new(key, Payload::AgentInstance(intent, Box::new(record))));
    true
}

/// The paths of secret references, each with its names and offsets.
pub(super) fn secrets(record: &SecretReferenceRecord) -> String {
    let field = |field: &SecretField| {
        let uses: Vec<_> =
            field.secrets.iter().map(|it| format!("{}@{}", it.name, it.offset)).collect();
        format!(" {}={}", field.pointer(), uses.join(","))
    };
    record.fields.iter().map(field).collect()
}

pub(super) fn describe(names: &Names, key: Key, payload: &Payload) -> Option<(String, String)> {
    Some(match payload {
        Payload::SecretReference(_, it) => (names.name(key).to_owned(), secrets(it)),
        Payload::AgentDefinition(_, it) => {
            (it.element_id.clone(), format!(" {}", it.agent_type().name()))
        }
        Payload::AgentInstance(_, it) => {
            let (definition, tokens) = (
                names.name(it.process_definition_key),
                it.usage.unwrap_or_default().input_tokens(),
            );
            let tail = format!(
                " {} in {definition} calls={} tokens={tokens}",
                it.element_id, it.model_calls
            );
            (names.name(key).to_owned(), tail)
        }
        Payload::BusinessIdClaim(_, it) => {
            (it.business_id.clone(), format!(" in {}", it.bpmn_process_id))
        }
        Payload::AgentHistory(_, it) => (it.history_item_id.clone(), String::new()),
        _ => return None,
    })
}
