//! Reports of AI agents. The content is validated here, and passes through the engine as JSON text.

use serde::Serialize;
use serde_json::value::RawValue;
use skep_protocol::{
    AgentConfiguration, AgentHistoryRecord, AgentInstanceIntent, AgentInstanceRecord, AgentRole,
    AgentStatus, AgentUsage, Key, Payload,
};
use skep_rest_model::agents::{AgentCreation, AgentUpdate, CallMetrics, ContentBlock, HistoryItem};
use skep_transcode::value_to_msgpack;

use crate::error::{GatewayError, Result};
use crate::limits::{HISTORY_ITEM_ID_CHARS_MAX, HISTORY_ITEMS_PER_REQUEST_MAX};
use crate::service::Scope;
use crate::service::validate;

/// The statuses that a worker may set.
const REPORTED: [AgentStatus; 4] = [
    AgentStatus::Idle,
    AgentStatus::Thinking,
    AgentStatus::ToolCalling,
    AgentStatus::ToolDiscovery,
];

const ROLES: [AgentRole; 4] =
    [AgentRole::User, AgentRole::Assistant, AgentRole::ToolResult, AgentRole::Configuration];

impl Scope {
    /// Creates an agent instance. The result has its key, and the ids and keys of the history items.
    pub(crate) async fn create_agent(&self, request: AgentCreation) -> Result<AgentInstanceRecord> {
        let AgentCreation { element_instance_key, job_key, job_lease_token, history } = request;
        let history = Some(history);
        let record = record(AgentUpdate {
            element_instance_key,
            job_key,
            job_lease_token,
            status: None,
            history,
        })?;
        check_first_items(&record.history)?;
        self.report_agent(element_instance_key.0, AgentInstanceIntent::Create, record).await
    }

    /// Updates an agent instance, with the same result.
    pub(crate) async fn update_agent(
        &self,
        key: i64,
        request: AgentUpdate,
    ) -> Result<AgentInstanceRecord> {
        self.report_agent(key, AgentInstanceIntent::Update, record(request)?).await
    }

    async fn report_agent(
        &self,
        key: i64,
        intent: AgentInstanceIntent,
        record: AgentInstanceRecord,
    ) -> Result<AgentInstanceRecord> {
        let payload = |_| Payload::AgentInstance(intent, Box::new(record));
        match self.execute_by_key(key, 0, payload).await?.payload {
            Payload::AgentInstance(_, record) => Ok(*record),
            _ => Err(GatewayError::unexpected_response(intent.name())),
        }
    }
}

fn record(request: AgentUpdate) -> Result<AgentInstanceRecord> {
    validate::name("a jobLeaseToken", &request.job_lease_token)?;
    let status = request.status.map(|it| choice("status", &it, REPORTED, AgentStatus::name));
    let items = request.history.unwrap_or_default();
    if items.len() > HISTORY_ITEMS_PER_REQUEST_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected at most {HISTORY_ITEMS_PER_REQUEST_MAX} history items, but found {}: send them in several requests",
            items.len()
        )));
    }
    let history = items.into_iter().enumerate().map(|(index, it)| {
        item(it)
            .map_err(|error| GatewayError::invalid(format!("history[{index}]: {}", error.message)))
    });
    Ok(AgentInstanceRecord {
        status: status.transpose()?.unwrap_or(AgentStatus::Unknown) as i32,
        element_instance_key: Key::try_from(request.element_instance_key.0).unwrap_or_default(),
        job_key: Key::try_from(request.job_key.0).unwrap_or_default(),
        lease_token: request.job_lease_token,
        history: history.collect::<Result<_, _>>()?,
        ..AgentInstanceRecord::default()
    })
}

fn choice<T: Copy>(
    what: &str,
    given: &str,
    choices: [T; 4],
    name: fn(T) -> &'static str,
) -> Result<T> {
    choices.into_iter().find(|it| name(*it).eq_ignore_ascii_case(given)).ok_or_else(|| {
        let names = choices.map(name).join(", ");
        validate::mismatch(format!("{what} to be one of {names}"), given)
    })
}

fn require(holds: bool, expected: &str) -> Result<()> {
    if holds { Ok(()) } else { Err(GatewayError::invalid(format!("Expected {expected}"))) }
}

/// An agent begins with its settings, and has not called a model yet.
fn check_first_items(items: &[AgentHistoryRecord]) -> Result<()> {
    let mut settings = AgentConfiguration::default();
    for item in items {
        let it = item.usage.unwrap_or_default();
        let tokens = [
            it.input_tokens,
            it.output_tokens,
            it.reasoning_tokens,
            it.cache_creation_tokens,
            it.cache_read_tokens,
        ];
        require(
            matches!(item.role(), AgentRole::Configuration | AgentRole::User)
                && tokens.into_iter().flatten().all(|count| count == 0),
            "only CONFIGURATION and USER items without token counts in a creation: send the others in an update",
        )?;
        item.configuration.iter().for_each(|change| settings.update(change));
    }
    require(
        [settings.model, settings.provider, settings.system_prompt].iter().all(|it| !it.is_empty()),
        "the history of a creation to have a CONFIGURATION item with model, provider and systemPrompt",
    )
}

fn item(mut item: HistoryItem) -> Result<AgentHistoryRecord> {
    let id = &item.history_item_id;
    require(
        !id.trim().is_empty() && id.chars().count() <= HISTORY_ITEM_ID_CHARS_MAX,
        &format!(
            "a historyItemId of 1 to {HISTORY_ITEM_ID_CHARS_MAX} characters that is not blank"
        ),
    )?;
    validate::positive("loopIteration", item.loop_iteration.into())?;
    let role = choice("role", &item.role, ROLES, AgentRole::name)?;
    let produced_ms =
        validate::timestamp_ms("producedAt as in 2026-10-01T12:00:00Z", &item.produced_at.0)?;
    let calls = item.tool_calls.take().unwrap_or_default();
    for arguments in calls.iter().filter_map(|call| call.arguments.as_deref()) {
        require(
            arguments.get().starts_with('{'),
            "the arguments of a tool call to be an object or null",
        )?;
        check_depth(arguments)?;
    }
    Ok(AgentHistoryRecord {
        configuration: configuration(&mut item, role)?,
        history_item_id: item.history_item_id,
        loop_iteration: item.loop_iteration.cast_unsigned(),
        role: role as i32,
        content: blocks(item.content)?,
        tool_calls: json(&calls)?,
        tool_call_count: u32::try_from(calls.len()).unwrap_or(u32::MAX),
        usage: item.metrics.map(usage).transpose()?,
        produced_ms,
        ..AgentHistoryRecord::default()
    })
}

fn configuration(item: &mut HistoryItem, role: AgentRole) -> Result<Option<AgentConfiguration>> {
    let is_configuration = role == AgentRole::Configuration;
    // Generated clients send empty lists for absent ones.
    let prompt = item.system_prompt.take().filter(|it| is_configuration || !it.is_empty());
    let tools = item.tools.take().filter(|it| is_configuration || !it.is_empty());
    require(
        prompt.as_ref().is_none_or(|it| !it.is_empty()),
        "a systemPrompt with content: leave it out to keep it",
    )?;
    for (what, text) in [("a model", &item.model), ("a provider", &item.provider)] {
        text.iter().try_for_each(|text| validate::name(what, text))?;
    }
    let limits = item.limits.take().unwrap_or_default();
    let settings = AgentConfiguration {
        model: item.model.take().unwrap_or_default(),
        provider: item.provider.take().unwrap_or_default(),
        system_prompt: prompt.map(blocks).transpose()?.unwrap_or_default(),
        tools: tools.as_ref().map(json).transpose()?.unwrap_or_default(),
        max_model_calls: limits.max_model_calls.map(i64::from),
        max_tool_calls: limits.max_tool_calls.map(i64::from),
        max_tokens: limits.max_tokens,
    };
    let limits = [settings.max_model_calls, settings.max_tool_calls, settings.max_tokens];
    require(
        limits.into_iter().flatten().all(|it| it >= -1),
        "limits of at least 0, or -1 for none",
    )?;
    require(
        is_configuration || settings == AgentConfiguration::default(),
        "model, provider, systemPrompt, tools and limits only in a CONFIGURATION item",
    )?;
    Ok(is_configuration.then_some(settings))
}

fn usage(metrics: CallMetrics) -> Result<AgentUsage> {
    let count = |it: Option<i64>| {
        require(it.is_none_or(|it| it >= 0), "metrics of at least 0").map(|()| it)
    };
    Ok(AgentUsage {
        input_tokens: count(metrics.input_tokens)?,
        output_tokens: count(metrics.output_tokens)?,
        reasoning_tokens: count(metrics.reasoning_token_count)?,
        cache_creation_tokens: count(metrics.cache_creation_token_count)?,
        cache_read_tokens: count(metrics.cache_read_token_count)?,
        duration_ms: count(metrics.duration_ms)?,
    })
}

fn blocks(mut blocks: Vec<ContentBlock>) -> Result<String> {
    for block in &mut blocks {
        block.content_type.make_ascii_uppercase();
        match (&*block.content_type, &block.text, &block.document_reference, &block.object) {
            ("TEXT", Some(_), None, None) => {}
            ("OBJECT", None, None, Some(object)) => check_depth(object)?,
            ("DOCUMENT", None, Some(reference), None) => require(
                reference.get("documentId").is_some_and(serde_json::Value::is_string),
                "a documentReference as the upload of a document returns it",
            )?,
            _ => require(
                false,
                "each content block to be TEXT with text, DOCUMENT with documentReference, or OBJECT with object",
            )?,
        }
    }
    json(&blocks)
}

/// Content nests no more deeply than variables may, so that every client can read it back.
fn check_depth(value: &RawValue) -> Result<()> {
    value_to_msgpack(value.get())?;
    Ok(())
}

fn json(value: &impl Serialize) -> Result<String> {
    serde_json::to_string(value).map_err(|error| GatewayError::invalid(error.to_string()))
}
