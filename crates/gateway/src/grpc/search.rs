//! The searches of REST over gRPC.

use serde_json::Value;
use skep_broker::read::{Element, Incident, UserTask, WaitState};
use skep_protocol::{Caller, PartitionId};
use skep_view::Values;
use tonic::{Request, Response, Status, async_trait};

use super::by::{call, caller_of};
use crate::call::Operation;
use crate::error::GatewayError;
use crate::gateway::Gateway;
use crate::search::{Entity, ViewSearch, Wanted};
use crate::search_proto::search_server::Search;
use crate::search_proto::{MissingPartition, SearchRequest, SearchResponse};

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

    async fn page<E: Entity>(
        &self,
        caller: &Caller,
        operation: Operation,
        request: SearchRequest,
    ) -> Result<SearchResponse, GatewayError> {
        self.gateway.run(call(operation, caller), self.found::<E>(request)).await
    }

    /// What the views have, and what REST answers.
    async fn view_page(
        &self,
        caller: &Caller,
        request: SearchRequest,
    ) -> Result<SearchResponse, GatewayError> {
        let operation = match request.entity.as_str() {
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
            "resources" => Operation::SearchResources,
            "batch-operation-parts" => Operation::SearchBatches,
            "batch-operation-items" => Operation::SearchBatchItems,
            _ => Operation::SearchProcessDefinitions,
        };
        let found = async {
            let entity = skep_view::Entity::named(&request.entity).ok_or_else(|| {
                let known: Vec<_> = skep_view::entity::ALL.iter().map(|it| it.name).collect();
                GatewayError::invalid(format!(
                    "Expected one of {} to search for, but found '{}'",
                    known.join(", "),
                    request.entity
                ))
            })?;
            let search = ViewSearch::read(entity, &body(&request.query)?, Values::Cut)?;
            let mut found = self.gateway.search_view(&search).await?;
            if !request.partial {
                found = found.complete()?;
            }
            let missing = missing(&found.missing);
            Ok(SearchResponse { answer: found.json().end(), missing })
        };
        self.gateway.run(call(operation, caller), found).await
    }

    async fn found<E: Entity>(
        &self,
        request: SearchRequest,
    ) -> Result<SearchResponse, GatewayError> {
        let query = body(&request.query)?;
        let mut found = self.gateway.search(&Wanted::<E>::read(&query)?).await?;
        if !request.partial {
            found = found.complete()?;
        }
        let answer = found.json(E::json_of_skep);
        Ok(SearchResponse { answer: answer.end(), missing: missing(&found.missing) })
    }
}

/// The query of a request.
fn body(query: &str) -> Result<Value, GatewayError> {
    match query.trim() {
        "" => Ok(Value::Null),
        query => serde_json::from_str(query)
            .map_err(|error| GatewayError::invalid(format!("Expected the query as JSON: {error}"))),
    }
}

/// Partitions that did not answer, and why.
fn missing(missing: &[(PartitionId, GatewayError)]) -> Vec<MissingPartition> {
    let missing = missing.iter().map(|(partition, error)| MissingPartition {
        partition_id: i32::try_from(*partition).unwrap_or(i32::MAX),
        reason: error.message.clone(),
    });
    missing.collect()
}

#[async_trait]
impl Search for SearchService {
    async fn search(
        &self,
        request: Request<SearchRequest>,
    ) -> Result<Response<SearchResponse>, Status> {
        let caller = caller_of(&request);
        let request = request.into_inner();
        let answer = match request.entity.as_str() {
            _ if request.history => self.view_page(&caller, request).await,
            "element-instances" => {
                self.page::<Element>(&caller, Operation::SearchElementInstances, request).await
            }
            "user-tasks" => {
                self.page::<UserTask>(&caller, Operation::SearchUserTasks, request).await
            }
            "incidents" => {
                self.page::<Incident>(&caller, Operation::SearchIncidents, request).await
            }
            "wait-states" => {
                self.page::<WaitState>(&caller, Operation::SearchWaitStates, request).await
            }
            entity => {
                let refused = GatewayError::invalid(format!(
                    "Expected an entity that can be searched, which is 'incidents', 'element-instances', 'user-tasks' or \
                     'wait-states', but found '{entity}'"
                ));
                let operation = call(Operation::SearchIncidents, &caller);
                self.gateway.run(operation, async { Err(refused) }).await
            }
        };
        answer.map(Response::new).map_err(Status::from)
    }
}
