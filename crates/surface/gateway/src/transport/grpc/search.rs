//! The gRPC search service: the searches of the REST API, plus searches of the engine's state.

use serde_json::Value;
use skep_broker_api::read::{BufferedMessage, Element, Incident, Timer, UserTask, WaitState};
use skep_rest_model::KnownError;
use skep_view::{Entity, Values};
use tonic::{Request, Response, Status, async_trait};

use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::search_proto::search_server::Search;
use crate::search_proto::{MissingPartition, SearchRequest, SearchResponse};
use crate::service::query::{Page, ViewSearch};
use crate::service::{Call, Caveats, Gateway, Operation, Protocol, Scope};

/// The service over a gateway.
#[derive(Clone)]
pub struct SearchService {
    gateway: Gateway,
}

impl SearchService {
    /// The service over this gateway.
    #[must_use]
    pub fn new(gateway: Gateway) -> Self {
        Self { gateway }
    }
}

/// The operation that searches an entity. It labels the request; the entity declares who may read it.
fn operation(entity: &str) -> Option<Operation> {
    Some(match entity {
        "wait-states" => Operation::SearchWaitStates,
        "timers" => Operation::SearchTimers,
        "buffered-messages" => Operation::SearchBufferedMessages,
        "process-instances" => Operation::SearchProcessInstances,
        "element-instances" => Operation::SearchElementInstances,
        "variables" => Operation::SearchVariables,
        "jobs" => Operation::SearchJobs,
        "user-tasks" => Operation::SearchUserTasks,
        "incidents" => Operation::SearchIncidents,
        "user-task-variables" => Operation::SearchUserTaskVariables,
        "decision-definitions" => Operation::SearchDecisionDefinitions,
        "decision-requirements" => Operation::SearchDecisionRequirements,
        "decision-instances" => Operation::SearchDecisionInstances,
        "message-subscriptions" | "correlated-message-subscriptions" => {
            Operation::SearchMessageSubscriptions
        }
        "audit-logs" => Operation::SearchAuditLog,
        "resources" => Operation::SearchResources,
        "batch-operation-parts" => Operation::SearchBatches,
        "batch-operation-items" => Operation::SearchBatchItems,
        "process-definitions" => Operation::SearchProcessDefinitions,
        _ => return None,
    })
}

async fn search_view(scope: &Scope, request: &SearchRequest) -> Result<Page> {
    let entity = Entity::named(&request.entity).filter(|it| operation(it.name).is_some());
    let entity = entity.ok_or_else(|| {
        let known: Vec<_> = skep_view::entity::ALL.iter().map(|it| it.name).collect();
        GatewayError::invalid(format!(
            "Expected one of {} to search for, but found '{}'",
            known.join(", "),
            request.entity
        ))
    })?;
    let search = ViewSearch::read(entity, &body(&request.query)?, Values::Cut)?;
    scope.search_view(&search).await
}

async fn search_state(scope: &Scope, request: &SearchRequest) -> Result<Page> {
    let query = body(&request.query);
    match request.entity.as_str() {
        "element-instances" => scope.search_state::<Element>(&query?).await,
        "user-tasks" => scope.search_state::<UserTask>(&query?).await,
        "incidents" => scope.search_state::<Incident>(&query?).await,
        "wait-states" => scope.search_state::<WaitState>(&query?).await,
        "timers" => scope.search_state::<Timer>(&query?).await,
        "buffered-messages" => scope.search_state::<BufferedMessage>(&query?).await,
        entity => Err(GatewayError::invalid(format!(
            "{}incidents', 'element-instances', 'user-tasks', 'wait-states', \
             'timers' or 'buffered-messages', but found '{entity}'",
            KnownError::UnknownEntity
        ))),
    }
}

/// The connectors of one process definition, without pages.
async fn connectors(scope: &Scope, request: &SearchRequest) -> Result<SearchResponse> {
    let key = body(&request.query)?["filter"]["processDefinitionKey"]
        .as_str()
        .and_then(|it| it.parse().ok());
    let key = key
        .ok_or_else(|| GatewayError::invalid("Expected a filter with one processDefinitionKey"))?;
    Ok(SearchResponse { answer: scope.connectors(key).await?.into_string(), missing: Vec::new() })
}

/// Whether a deployed process has a job type.
async fn job_types(call: Call, query: &str) -> Result<SearchResponse> {
    let filter = body(query).unwrap_or_default()["filter"].clone();
    let tenants = filter["tenantIds"].as_array().into_iter().flatten();
    let tenants: Vec<_> = tenants.filter_map(|it| Some(it.as_str()?.to_owned())).collect();
    let usage = call.for_worker(tenants.is_empty(), tenants).run(
        Operation::SearchProcessDefinitions,
        async |scope| {
            let job_type = filter["jobType"].as_str();
            let job_type = job_type
                .ok_or_else(|| GatewayError::invalid("Expected a filter with one jobType"))?;
            scope.job_type_usage(job_type).await
        },
    );
    Ok(SearchResponse { answer: Json::of(&usage.await?).into_string(), missing: Vec::new() })
}

fn body(query: &str) -> Result<Value> {
    match query.trim() {
        "" => Ok(Value::Null),
        query => serde_json::from_str(query)
            .map_err(|error| GatewayError::invalid(format!("Expected the query as JSON: {error}"))),
    }
}

fn response(page: Page) -> SearchResponse {
    let missing = page.missing.iter().map(|(partition, error)| MissingPartition {
        partition_id: i32::try_from(*partition).unwrap_or(i32::MAX),
        reason: error.message.clone(),
    });
    SearchResponse { missing: missing.collect(), answer: page.json().into_string() }
}

#[async_trait]
impl Search for SearchService {
    async fn search(
        &self,
        request: Request<SearchRequest>,
    ) -> Result<Response<SearchResponse>, Status> {
        let call = Call::new(&self.gateway, Protocol::Grpc, request.extensions());
        let request = request.into_inner();
        if request.entity == "connectors" {
            let found = call.run(Operation::GetProcessDefinition, async |scope| {
                connectors(&scope, &request).await
            });
            return Ok(Response::new(found.await?));
        }
        if request.entity == "job-types" {
            return Ok(Response::new(job_types(call, &request.query).await?));
        }
        // An unknown entity is rejected after authentication.
        let operation = operation(&request.entity).unwrap_or(Operation::SearchProcessDefinitions);
        let page = call.run(operation, async |scope| {
            let page = if request.history {
                search_view(&scope, &request).await?
            } else {
                search_state(&scope, &request).await?
            };
            if request.partial { Ok(page) } else { page.complete() }
        });
        let (page, caveats) = Caveats::collect(page).await;
        let mut response = response(page?);
        if let warnings @ [_, ..] = caveats.warnings().as_slice() {
            let mut answer = body(&response.answer)?;
            answer["warnings"] = warnings.into();
            response.answer = answer.to_string();
        }
        Ok(Response::new(response))
    }
}
