//! Writes agent definitions, agent instances and their history. The events are rare and large, so each is one statement.

use rusqlite::{Transaction, params};
use serde_json::json;
use skep_protocol::{
    AgentConfiguration, AgentHistoryIntent, AgentHistoryRecord, AgentInstanceIntent,
    AgentInstanceRecord, Payload,
};

use crate::batch::AgentEvent;

pub(crate) fn write(transaction: &Transaction<'_>, events: &[AgentEvent]) -> rusqlite::Result<()> {
    for AgentEvent { key, at, payload } in events {
        match payload {
            Payload::AgentDefinition(_, it) => {
                let sql = "INSERT OR REPLACE INTO agent_definition VALUES (?, ?, ?, ?, ?)";
                let row = (key, it.process_definition_key, it.agent_type, &it.name, &it.element_id);
                transaction.prepare_cached(sql)?.execute(row)?;
            }
            Payload::AgentInstance(intent, it) => {
                let ended = (*intent == AgentInstanceIntent::Completed).then_some(*at);
                write_instance(transaction, it, *at, ended)?;
            }
            Payload::AgentHistory(AgentHistoryIntent::Created, it) => write_item(transaction, it)?,
            Payload::AgentHistory(intent, _) => {
                let status = if *intent == AgentHistoryIntent::Committed { 1 } else { 2 };
                let sql = "UPDATE agent_history SET status = ? WHERE key = ?";
                transaction.prepare_cached(sql)?.execute((status, key))?;
            }
            _ => {}
        }
    }
    Ok(())
}

fn non_empty(text: &str) -> Option<&str> {
    Some(text).filter(|text| !text.is_empty())
}

fn write_instance(
    transaction: &Transaction<'_>,
    agent: &AgentInstanceRecord,
    at: i64,
    ended: Option<i64>,
) -> rusqlite::Result<()> {
    let (key, usage) = (agent.agent_instance_key, agent.usage.unwrap_or_default());
    let metrics = json!({
        "inputTokens": usage.input_tokens(), "outputTokens": usage.output_tokens(),
        "reasoningTokenCount": usage.reasoning_tokens(), "cacheCreationTokenCount": usage.cache_creation_tokens(),
        "cacheReadTokenCount": usage.cache_read_tokens(), "modelCalls": agent.model_calls, "toolCalls": agent.tool_calls,
    });
    let mut upsert = transaction.prepare_cached(
        "INSERT INTO agent_instance
           (key, instance, root, definition, agent_definition, element_id, status, created, updated, ended, metrics)
         VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?8, ?9, ?10) ON CONFLICT DO UPDATE
         SET definition = ?4, agent_definition = ?5, element_id = ?6, status = ?7, updated = ?8, ended = ?9, metrics = ?10",
    )?;
    upsert.execute(params![
        key,
        agent.process_instance_key,
        agent.root_process_instance_key,
        agent.process_definition_key,
        agent.agent_definition_key,
        agent.element_id,
        agent.status,
        at,
        ended,
        metrics.to_string(),
    ])?;
    let mut link =
        transaction.prepare_cached("INSERT OR IGNORE INTO agent_element VALUES (?, ?, ?)")?;
    link.execute((agent.element_instance_key, key, agent.process_instance_key))?;
    let Some(change) = &agent.configuration else { return Ok(()) };
    let mut configure = transaction.prepare_cached(
        "UPDATE agent_instance SET model = coalesce(?, model), provider = coalesce(?, provider),
           system_prompt = coalesce(?, system_prompt), tools = coalesce(?, tools),
           max_model_calls = coalesce(?, max_model_calls), max_tool_calls = coalesce(?, max_tool_calls),
           max_tokens = coalesce(?, max_tokens) WHERE key = ?",
    )?;
    configure.execute(params![
        non_empty(&change.model),
        non_empty(&change.provider),
        non_empty(&change.system_prompt),
        non_empty(&change.tools),
        change.max_model_calls,
        change.max_tool_calls,
        change.max_tokens,
        key,
    ])?;
    Ok(())
}

fn write_item(transaction: &Transaction<'_>, item: &AgentHistoryRecord) -> rusqlite::Result<()> {
    let metrics = item.usage.map(|it| {
        let metrics = json!({
            "inputTokens": it.input_tokens, "outputTokens": it.output_tokens, "reasoningTokenCount": it.reasoning_tokens,
            "cacheCreationTokenCount": it.cache_creation_tokens, "cacheReadTokenCount": it.cache_read_tokens,
            "durationMs": it.duration_ms,
        });
        metrics.to_string()
    });
    let none = AgentConfiguration::default();
    let settings = item.configuration.as_ref().unwrap_or(&none);
    let limits = json!({
        "maxModelCalls": settings.max_model_calls.unwrap_or(-1), "maxToolCalls": settings.max_tool_calls.unwrap_or(-1),
        "maxTokens": settings.max_tokens.unwrap_or(-1),
    });
    let mut insert = transaction.prepare_cached(
        "INSERT OR REPLACE INTO agent_history VALUES (?, ?, ?, ?, ?, ?, ?, 0, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
    )?;
    insert.execute(params![
        item.history_item_key,
        item.process_instance_key,
        item.agent_instance_key,
        item.element_instance_key,
        item.job_key,
        item.loop_iteration,
        item.role,
        item.produced_ms,
        item.history_item_id,
        item.lease_token,
        metrics,
        limits.to_string(),
        non_empty(&settings.model),
        non_empty(&settings.provider),
        non_empty(&item.tool_calls),
        non_empty(&settings.tools),
        non_empty(&settings.system_prompt),
        non_empty(&item.content),
    ])?;
    Ok(())
}
