//! The RPCs.

use std::mem::take;
use std::pin::Pin;

use bytes::Bytes;
use futures::{Stream, StreamExt};
use skep_protocol::{
    DeploymentRecord, JobIntent, JobRecord, MessageRecord, ProcessInstanceIntent, ResourceRecord,
    SignalRecord,
};
use tonic::{Request, Response, Status, async_trait};

use super::convert::{
    business_id_out, creation, document_out, key_out, tenant_out, topology, version_out,
};
use super::decisions::{deployed, evaluation, process_metadata};
use super::jobs::{
    changed_priority, completion, failure, poll_response, pushed_jobs, thrown_error, worker,
};
use super::modification::{is_dry_run, migration, modification};
use super::status::{MessageLimit, status};
use crate::error::Result;
use crate::proto;
use crate::service::activation::{ActivationRequest, Messages};
use crate::service::command::{WAIT_FOR, WaitFor, created_instance};
use crate::service::{Call, Gateway, Operation, Protocol, Scope, validate};

/// The service over a gateway.
#[derive(Clone)]
pub struct GrpcService {
    gateway: Gateway,
}

type Reply<T> = Result<Response<T>, Status>;
type ReplyStream<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

impl GrpcService {
    /// The service over this gateway.
    #[must_use]
    pub fn new(gateway: Gateway) -> Self {
        Self { gateway }
    }

    /// Splits a request into its call and its message.
    fn call<T>(&self, request: Request<T>) -> (Call, T) {
        (Call::new(&self.gateway, Protocol::Grpc, request.extensions()), request.into_inner())
    }
}

/// Runs a unary call.
async fn unary<T: Send, F: Future<Output = Result<T>> + Send>(
    call: Call,
    operation: Operation,
    request: impl FnOnce(Scope) -> F,
) -> Reply<T> {
    Ok(Response::new(call.run(operation, request).await?))
}

/// No async function, whose future would have room for the record.
fn change_job<T: Default>(
    call: Call,
    key: i64,
    operation_reference: Option<u64>,
    intent: JobIntent,
    record: Result<JobRecord>,
) -> impl Future<Output = Reply<T>> {
    let mut dispatched = call.change_job(key, operation_reference.unwrap_or(0), intent, record);
    async move {
        dispatched.respond(|_, _, _| Ok(())).await?;
        Ok(Response::new(T::default()))
    }
}

async fn deploy(
    call: Call,
    resources: Vec<ResourceRecord>,
    wait_for: Result<WaitFor>,
    limit: MessageLimit,
) -> Result<DeploymentRecord, Status> {
    let deployed =
        call.run(Operation::Deploy, async |scope| scope.deploy(resources, wait_for?).await);
    deployed.await.map_err(|error| status(error, limit))
}

fn wait_for<T>(request: &Request<T>) -> Result<WaitFor> {
    WaitFor::read(request.metadata().get(WAIT_FOR).map(|value| value.as_bytes()))
}

#[async_trait]
impl proto::gateway_server::Gateway for GrpcService {
    async fn topology(
        &self,
        request: Request<proto::TopologyRequest>,
    ) -> Reply<proto::TopologyResponse> {
        let response = topology(&self.gateway.node().topology(), self.gateway.address());
        unary(self.call(request).0, Operation::Topology, async |_| Ok(response)).await
    }

    async fn deploy_process(
        &self,
        request: Request<proto::DeployProcessRequest>,
    ) -> Reply<proto::DeployProcessResponse> {
        let (wait_for, limit) = (wait_for(&request), MessageLimit::of(&request));
        let (call, request) = self.call(request);
        let resources = request.processes.into_iter().map(|process| ResourceRecord {
            name: process.name,
            content: Bytes::from(process.definition),
        });
        let deployed = deploy(call, resources.collect(), wait_for, limit).await?;
        Ok(Response::new(proto::DeployProcessResponse {
            key: key_out(deployed.deployment_key),
            processes: deployed
                .processes
                .into_iter()
                .map(|it| process_metadata(it, &deployed.tenant_id))
                .collect(),
        }))
    }

    async fn deploy_resource(
        &self,
        request: Request<proto::DeployResourceRequest>,
    ) -> Reply<proto::DeployResourceResponse> {
        let (wait_for, limit) = (wait_for(&request), MessageLimit::of(&request));
        let (call, request) = self.call(request);
        let resources = request.resources.into_iter().map(|resource| ResourceRecord {
            name: resource.name,
            content: Bytes::from(resource.content),
        });
        let call = call.for_tenants([request.tenant_id]);
        let record = deploy(call, resources.collect(), wait_for, limit).await?;
        Ok(Response::new(deployed(record)))
    }

    async fn create_process_instance(
        &self,
        request: Request<proto::CreateProcessInstanceRequest>,
    ) -> Reply<proto::CreateProcessInstanceResponse> {
        let (call, mut request) = self.call(request);
        let call = call.for_tenants([take(&mut request.tenant_id)]);
        let mut dispatched = call.create_instance(|| creation(request, Vec::new()));
        let response = dispatched.respond(|_, _, event| {
            let created = created_instance(event)?;
            Ok(proto::CreateProcessInstanceResponse {
                process_definition_key: key_out(created.process_definition_key),
                bpmn_process_id: take(&mut created.bpmn_process_id),
                version: created.version,
                process_instance_key: key_out(created.process_instance_key),
                tenant_id: tenant_out(take(&mut created.tenant_id)),
                tags: take(&mut created.tags),
                business_id: business_id_out(take(&mut created.business_id)),
            })
        });
        Ok(Response::new(response.await?))
    }

    async fn create_process_instance_with_result(
        &self,
        request: Request<proto::CreateProcessInstanceWithResultRequest>,
    ) -> Reply<proto::CreateProcessInstanceWithResultResponse> {
        let (call, request) = self.call(request);
        let mut instance = request.request.unwrap_or_default();
        let call = call.for_tenants([take(&mut instance.tenant_id)]);
        unary(call, Operation::CreateInstanceWithResult, async |scope| {
            let timeout_ms = request.request_timeout;
            let (operation_reference, record) = creation(instance, request.fetch_variables)?;
            let result =
                scope.create_instance_with_result(operation_reference, record, timeout_ms).await?;
            Ok(proto::CreateProcessInstanceWithResultResponse {
                process_definition_key: key_out(result.process_definition_key),
                bpmn_process_id: result.bpmn_process_id,
                version: version_out(result.version),
                process_instance_key: key_out(result.process_instance_key),
                variables: document_out(&result.variables)?,
                tenant_id: tenant_out(result.tenant_id),
                tags: result.tags,
                business_id: business_id_out(result.business_id),
            })
        })
        .await
    }

    async fn cancel_process_instance(
        &self,
        request: Request<proto::CancelProcessInstanceRequest>,
    ) -> Reply<proto::CancelProcessInstanceResponse> {
        let (call, request) = self.call(request);
        unary(call, Operation::CancelInstance, async |scope| {
            let reference = request.operation_reference.unwrap_or(0);
            let (key, intent) = (request.process_instance_key, ProcessInstanceIntent::Cancel);
            scope.change_instance(key, reference, intent).await?;
            Ok(proto::CancelProcessInstanceResponse {})
        })
        .await
    }

    async fn assign_process_instance_business_id(
        &self,
        request: Request<proto::AssignProcessInstanceBusinessIdRequest>,
    ) -> Reply<proto::AssignProcessInstanceBusinessIdResponse> {
        let (call, request) = self.call(request);
        unary(call, Operation::AssignBusinessId, async |scope| {
            scope.assign_business_id(request.process_instance_key, request.business_id).await?;
            Ok(proto::AssignProcessInstanceBusinessIdResponse {})
        })
        .await
    }

    async fn modify_process_instance(
        &self,
        request: Request<proto::ModifyProcessInstanceRequest>,
    ) -> Reply<proto::ModifyProcessInstanceResponse> {
        let (dry_run, limit) = (is_dry_run(&request), MessageLimit::of(&request));
        let (call, request) = self.call(request);
        call.run(Operation::ModifyInstance, async |scope| {
            let (key, reference) = (request.process_instance_key, request.operation_reference);
            let record = modification(request, dry_run?)?;
            scope.modify_instance(key, reference.unwrap_or(0), record).await
        })
        .await
        .map_err(|error| status(error, limit))?;
        Ok(Response::new(proto::ModifyProcessInstanceResponse {}))
    }

    async fn migrate_process_instance(
        &self,
        request: Request<proto::MigrateProcessInstanceRequest>,
    ) -> Reply<proto::MigrateProcessInstanceResponse> {
        let (dry_run, limit) = (is_dry_run(&request), MessageLimit::of(&request));
        let (call, request) = self.call(request);
        call.run(Operation::MigrateInstance, async |scope| {
            let (key, reference) = (request.process_instance_key, request.operation_reference);
            let record = migration(request.migration_plan, dry_run?)?;
            scope.migrate_instance(key, reference.unwrap_or(0), record).await
        })
        .await
        .map_err(|error| status(error, limit))?;
        Ok(Response::new(proto::MigrateProcessInstanceResponse {}))
    }

    type ActivateJobsStream = ReplyStream<proto::ActivateJobsResponse>;

    async fn activate_jobs(
        &self,
        request: Request<proto::ActivateJobsRequest>,
    ) -> Reply<Self::ActivateJobsStream> {
        let (call, request) = self.call(request);
        let scope = worker(call, request.tenant_filter, request.tenant_ids)?
            .authorize(Operation::ActivateJobs)?;
        let poll = scope.poll_jobs(ActivationRequest {
            job_type: request.r#type,
            worker: request.worker,
            timeout_ms: request.timeout,
            jobs_max: request.max_jobs_to_activate,
            fetch_variables: request.fetch_variable,
            request_timeout_ms: request.request_timeout,
            with_lease: request.with_lease,
        })?;
        let deliveries = futures::stream::unfold(poll, |mut poll| async {
            let next = poll.next().await.transpose()?;
            Some((next, poll))
        });
        let messages = Messages::new(deliveries, poll_response);
        Ok(Response::new(Box::pin(messages.map(|message| message.map_err(Status::from)))))
    }

    type StreamActivatedJobsStream = ReplyStream<proto::ActivatedJob>;

    async fn stream_activated_jobs(
        &self,
        request: Request<proto::StreamActivatedJobsRequest>,
    ) -> Reply<Self::StreamActivatedJobsStream> {
        let (call, request) = self.call(request);
        let scope = worker(call, request.tenant_filter, request.tenant_ids)?
            .authorize(Operation::StreamJobs)?;
        let request = ActivationRequest {
            job_type: request.r#type,
            worker: request.worker,
            timeout_ms: request.timeout,
            fetch_variables: request.fetch_variable,
            with_lease: request.with_lease,
            ..ActivationRequest::default()
        };
        let messages = Messages::new(scope.stream_jobs(request)?, pushed_jobs);
        Ok(Response::new(Box::pin(messages.map(|message| message.map_err(Status::from)))))
    }

    async fn complete_job(
        &self,
        request: Request<proto::CompleteJobRequest>,
    ) -> Reply<proto::CompleteJobResponse> {
        let (call, request) = self.call(request);
        let key = request.job_key;
        change_job(call, key, None, JobIntent::Complete, completion(request)).await
    }

    async fn fail_job(
        &self,
        request: Request<proto::FailJobRequest>,
    ) -> Reply<proto::FailJobResponse> {
        let (call, request) = self.call(request);
        let key = request.job_key;
        change_job(call, key, None, JobIntent::Fail, failure(request)).await
    }

    async fn throw_error(
        &self,
        request: Request<proto::ThrowErrorRequest>,
    ) -> Reply<proto::ThrowErrorResponse> {
        let (call, request) = self.call(request);
        let key = request.job_key;
        change_job(call, key, None, JobIntent::ThrowError, thrown_error(request)).await
    }

    async fn update_job_retries(
        &self,
        request: Request<proto::UpdateJobRetriesRequest>,
    ) -> Reply<proto::UpdateJobRetriesResponse> {
        let (call, request) = self.call(request);
        let lease_token = request.job_lease_token.unwrap_or_default();
        let record = JobRecord { retries: request.retries, lease_token, ..JobRecord::default() };
        let reference = request.operation_reference;
        change_job(call, request.job_key, reference, JobIntent::UpdateRetries, Ok(record)).await
    }

    async fn update_job_timeout(
        &self,
        request: Request<proto::UpdateJobTimeoutRequest>,
    ) -> Reply<proto::UpdateJobTimeoutResponse> {
        let (call, request) = self.call(request);
        let lease_token = request.job_lease_token.unwrap_or_default();
        let record = JobRecord { timeout_ms: request.timeout, lease_token, ..JobRecord::default() };
        let reference = request.operation_reference;
        change_job(call, request.job_key, reference, JobIntent::UpdateTimeout, Ok(record)).await
    }

    async fn update_job_priority(
        &self,
        request: Request<proto::UpdateJobPriorityRequest>,
    ) -> Reply<proto::UpdateJobPriorityResponse> {
        let (call, request) = self.call(request);
        let (key, reference) = (request.job_key, request.operation_reference);
        change_job(call, key, reference, JobIntent::Update, changed_priority(request)).await
    }

    async fn set_variables(
        &self,
        request: Request<proto::SetVariablesRequest>,
    ) -> Reply<proto::SetVariablesResponse> {
        let (call, request) = self.call(request);
        unary(call, Operation::SetVariables, async |scope| {
            let variables = validate::document("variables", &request.variables)?;
            let reference = request.operation_reference.unwrap_or(0);
            let (key, local) = (request.element_instance_key, request.local);
            let key = scope.set_variables(key, local, reference, variables).await?;
            Ok(proto::SetVariablesResponse { key: key_out(key) })
        })
        .await
    }

    async fn publish_message(
        &self,
        request: Request<proto::PublishMessageRequest>,
    ) -> Reply<proto::PublishMessageResponse> {
        let (call, mut request) = self.call(request);
        let call = call.for_tenants([take(&mut request.tenant_id)]);
        let mut dispatched = call.publish_message(|| {
            validate::business_id(request.business_id.as_deref())?;
            Ok(MessageRecord {
                business_id: request.business_id.unwrap_or_default(),
                variables: validate::document("variables", &request.variables)?,
                name: request.name,
                correlation_key: request.correlation_key,
                message_id: request.message_id,
                time_to_live_ms: request.time_to_live,
                ..MessageRecord::default()
            })
        });
        let response = dispatched.respond(|scope, key, _| {
            let tenant_id = tenant_out(scope.record_tenant());
            Ok(proto::PublishMessageResponse { key: key_out(key), tenant_id })
        });
        Ok(Response::new(response.await?))
    }

    async fn broadcast_signal(
        &self,
        request: Request<proto::BroadcastSignalRequest>,
    ) -> Reply<proto::BroadcastSignalResponse> {
        let (call, mut request) = self.call(request);
        let call = call.for_tenants([take(&mut request.tenant_id)]);
        unary(call, Operation::BroadcastSignal, async |scope| {
            let record = SignalRecord {
                variables: validate::document("variables", &request.variables)?,
                signal_name: request.signal_name,
                ..SignalRecord::default()
            };
            let key = scope.broadcast_signal(record).await?;
            let tenant_id = tenant_out(scope.record_tenant());
            Ok(proto::BroadcastSignalResponse { key: key_out(key), tenant_id })
        })
        .await
    }

    async fn resolve_incident(
        &self,
        request: Request<proto::ResolveIncidentRequest>,
    ) -> Reply<proto::ResolveIncidentResponse> {
        let (call, request) = self.call(request);
        unary(call, Operation::ResolveIncident, async |scope| {
            let reference = request.operation_reference.unwrap_or(0);
            scope.resolve_incident(request.incident_key, reference, Bytes::new()).await?;
            Ok(proto::ResolveIncidentResponse {})
        })
        .await
    }

    async fn evaluate_decision(
        &self,
        request: Request<proto::EvaluateDecisionRequest>,
    ) -> Reply<proto::EvaluateDecisionResponse> {
        let (call, mut request) = self.call(request);
        let call = call.for_tenants([take(&mut request.tenant_id)]);
        unary(call, Operation::EvaluateDecision, async |scope| {
            let variables = validate::document("variables", &request.variables)?;
            let key = validate::key(request.decision_key);
            let evaluated = scope.evaluate_decision(key, request.decision_id, variables).await?;
            evaluation(evaluated)
        })
        .await
    }

    async fn evaluate_conditional(
        &self,
        request: Request<proto::EvaluateConditionalRequest>,
    ) -> Reply<proto::EvaluateConditionalResponse> {
        let (call, request) = self.call(request);
        let call = call.for_tenants([request.tenant_id]);
        unary(call, Operation::EvaluateConditionals, async |scope| {
            let variables = validate::document("variables", &request.variables)?;
            let definition = validate::key(request.process_definition_key.unwrap_or(0));
            let (key, started) = scope.evaluate_conditionals(definition, variables).await?;
            let reference = |it: skep_protocol::StartedInstance| proto::ProcessInstanceReference {
                process_definition_key: key_out(it.process_definition_key),
                process_instance_key: key_out(it.process_instance_key),
            };
            Ok(proto::EvaluateConditionalResponse {
                process_instances: started.into_iter().map(reference).collect(),
                conditional_evaluation_key: key_out(key),
                tenant_id: tenant_out(scope.record_tenant()),
            })
        })
        .await
    }

    async fn delete_resource(
        &self,
        request: Request<proto::DeleteResourceRequest>,
    ) -> Reply<proto::DeleteResourceResponse> {
        let (call, request) = self.call(request);
        unary(call, Operation::DeleteResource, async |scope| {
            let reference = request.operation_reference.unwrap_or(0);
            let history = request.delete_history.unwrap_or(false);
            let operation = scope.delete_resource(request.resource_key, reference, history).await?;
            Ok(proto::DeleteResourceResponse {
                resource_key: request.resource_key.to_string(),
                batch_operation: operation.map(|it| proto::BatchOperationCreatedResult {
                    batch_operation_key: it.batch_operation_key.to_string(),
                    batch_operation_type: it.batch_operation_type,
                }),
            })
        })
        .await
    }
}
