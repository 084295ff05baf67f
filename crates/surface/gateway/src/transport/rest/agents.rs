//! Agent definitions and agent instances.

use serde_json::{Value, json};
use skep_protocol::AgentInstanceRecord;
use skep_rest_model::agents::{
    AgentCreation, AgentUpdate, CreatedAgentInstance, CreatedHistoryItem, UpdatedAgentInstance,
};
use skep_view::Values;
use skep_view::entity::{AGENT_DEFINITIONS, AGENT_HISTORY, AGENT_INSTANCES, HISTORY_OF_AGENT};

use super::search::{listing, lookup, page, search};
use crate::error::Result;
use crate::json::Json;
use crate::service::query::ViewSearch;
use crate::service::{Operation as Op, Scope};
use crate::transport::http::{Body, OptionalBody, PathKey, Route, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    const LEASE: &str = "The job must be activated with `withLease`. History items are committed when it completes.";
    vec![
        search("POST /v2/agent-definitions/search", "Search agent definitions",
            Op::SearchAgentDefinitions, &AGENT_DEFINITIONS),
        lookup("GET /v2/agent-definitions/{agentDefinitionKey}", "Get an agent definition",
            Op::GetAgentDefinition, &AGENT_DEFINITIONS),
        scoped("POST /v2/agent-instances", "Create an agent instance", Op::CreateAgentInstance, create)
            .note(LEASE).returns::<CreatedAgentInstance>(),
        scoped("PATCH /v2/agent-instances/{agentInstanceKey}", "Report an agent's status and conversation",
            Op::UpdateAgentInstance, update).note(LEASE).returns::<UpdatedAgentInstance>(),
        search("POST /v2/agent-instances/search", "Search agent instances", Op::SearchAgentInstances, &AGENT_INSTANCES),
        lookup("GET /v2/agent-instances/{agentInstanceKey}", "Get an agent instance",
            Op::GetAgentInstance, &AGENT_INSTANCES),
        listing(&AGENT_HISTORY, scoped("POST /v2/agent-instances/{agentInstanceKey}/history/search",
            "Search an agent's conversation", Op::SearchAgentHistory, history))
            .note("Without `commitStatus`, it finds only committed items."),
    ]
}

fn created_history(record: AgentInstanceRecord) -> Vec<CreatedHistoryItem> {
    let items = record.history.into_iter().map(|item| CreatedHistoryItem {
        history_item_id: item.history_item_id,
        history_item_key: item.history_item_key.into(),
        is_duplicate: item.is_duplicate,
    });
    items.collect()
}

async fn create(scope: Scope, Body(request): Body<AgentCreation>) -> Result<Json> {
    let record = scope.create_agent(request).await?;
    let agent_instance_key = record.agent_instance_key.into();
    Ok(Json::of(&CreatedAgentInstance {
        agent_instance_key,
        created_history: created_history(record),
    }))
}

async fn update(
    scope: Scope,
    PathKey(key): PathKey,
    Body(request): Body<AgentUpdate>,
) -> Result<Json> {
    let record = scope.update_agent(key, request).await?;
    Ok(Json::of(&UpdatedAgentInstance { created_history: created_history(record) }))
}

async fn history(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    let mut search = ViewSearch::read(&AGENT_HISTORY, &request, Values::Cut)?;
    if !search.filters_by("commitStatus") {
        search = search
            .and(ViewSearch::of_filter(&AGENT_HISTORY, &json!({"commitStatus": "COMMITTED"}))?);
    }
    scope.get(&AGENT_INSTANCES, key).await?;
    page(&scope, search.with_key(HISTORY_OF_AGENT, key)).await
}
