//! The connection and one method for each RPC.

use std::sync::Arc;
use std::time::Duration;

use http::HeaderValue;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::transport::Channel;
use tonic::{Code, Request, Response, Status};

use crate::jobs::{JobPoll, JobStream};
use crate::limits::{ANSWER_GRACE, ERROR_BYTES_MAX, MESSAGE_BYTES_MAX};
use crate::proto::gateway_client::GatewayClient;
use crate::proto::{
    ActivateJobsRequest, BroadcastSignalRequest, BroadcastSignalResponse,
    CancelProcessInstanceRequest, CompleteJobRequest, CreateProcessInstanceRequest,
    CreateProcessInstanceResponse, CreateProcessInstanceWithResultRequest,
    CreateProcessInstanceWithResultResponse, DeleteResourceRequest, DeleteResourceResponse,
    DeployProcessRequest, DeployProcessResponse, DeployResourceRequest, DeployResourceResponse,
    EvaluateConditionalRequest, EvaluateConditionalResponse, EvaluateDecisionRequest,
    EvaluateDecisionResponse, FailJobRequest, MigrateProcessInstanceRequest,
    ModifyProcessInstanceRequest, PublishMessageRequest, PublishMessageResponse,
    ResolveIncidentRequest, SetVariablesRequest, SetVariablesResponse, StreamActivatedJobsRequest,
    ThrowErrorRequest, TopologyRequest, TopologyResponse, UpdateJobPriorityRequest,
    UpdateJobRetriesRequest, UpdateJobTimeoutRequest,
};
use crate::search_proto::search_client::SearchClient;
use crate::search_proto::{SearchRequest, SearchResponse};
use crate::transport::Transport;
use crate::{ClientBuilder, Credentials, Error, Options, retry};

/// A connection to a gateway. Cloning is cheap and shares the connection, which is opened again
/// by itself when it breaks.
#[derive(Clone, Debug)]
pub struct Client {
    pub(crate) gateway: GatewayClient<Channel>,
    search: SearchClient<Channel>,
    pub(crate) transport: Arc<Transport>,
    pub(crate) credentials: Credentials,
    options: Options,
    tenant: Option<Arc<str>>,
}

/// Calls a unary RPC of the gateway service, optionally with a metadata entry that only Skep reads.
macro_rules! unary {
    ($self:ident, $rpc:ident, $request:expr $(, $name:literal => $value:literal)?) => {
        unary!($self, $rpc, $request, within $self.options.request_timeout $(, $name => $value)?)
    };
    ($self:ident, $rpc:ident, $request:expr, within $timeout:expr $(, $name:literal => $value:literal)?) => {
        $self
            .call($request, $timeout, &[$(($name, $value))?], |request| {
                let mut gateway = $self.gateway.clone();
                async move { gateway.$rpc(request).await }
            })
            .await
    };
}

impl Client {
    /// Connects to the gateway at `address`: `host:port`, `grpc://host:port` or `http://host:port`; with `grpcs://` or
    /// `https://`, over TLS with the system's root certificates. [`Client::builder`] has further settings.
    ///
    /// # Errors
    /// As [`ClientBuilder::connect`].
    pub async fn connect(address: &str, options: Options) -> Result<Self, Error> {
        Self::builder(address).with_options(options).connect().await
    }

    /// Like [`Client::connect`], but opens the connection at the first call.
    ///
    /// # Errors
    /// As [`ClientBuilder::connect_lazy`].
    pub fn connect_lazy(address: &str, options: Options) -> Result<Self, Error> {
        Self::builder(address).with_options(options).connect_lazy()
    }

    /// Configures TLS, credentials and a default tenant for the gateway at `address`.
    pub fn builder(address: &str) -> ClientBuilder {
        ClientBuilder::new(address)
    }

    pub(crate) fn new(
        channel: Channel,
        transport: Transport,
        credentials: Credentials,
        options: Options,
        tenant: Option<Arc<str>>,
    ) -> Self {
        let search =
            SearchClient::new(channel.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX);
        let gateway = GatewayClient::new(channel)
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX);
        Self { gateway, search, transport: Arc::new(transport), credentials, options, tenant }
    }

    /// The tenant of requests that name none.
    pub fn tenant(&self) -> Option<&str> {
        self.tenant.as_deref()
    }

    /// The options that this client was made with.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// The brokers, the partitions and who leads them.
    pub async fn topology(&self) -> Result<TopologyResponse, Error> {
        unary!(self, topology, TopologyRequest {})
    }

    /// Deploys BPMN processes only; kept for old servers, [`Client::deploy_resource`] does more.
    pub async fn deploy_process(
        &self,
        request: DeployProcessRequest,
    ) -> Result<DeployProcessResponse, Error> {
        #[allow(deprecated)] // It is part of the contract, and old servers have nothing else.
        {
            unary!(self, deploy_process, request)
        }
    }

    /// Deploys processes, decisions and forms, all of them or none.
    pub async fn deploy_resource(
        &self,
        mut request: DeployResourceRequest,
    ) -> Result<DeployResourceResponse, Error> {
        self.fill_tenant(&mut request.tenant_id);
        unary!(self, deploy_resource, request)
    }

    /// Like [`Client::deploy_resource`], but answers when all partitions have what is deployed, also
    /// those that are away now. When the request times out before, it is deployed all the same, and
    /// reaches them later.
    pub async fn deploy_resource_everywhere(
        &self,
        mut request: DeployResourceRequest,
    ) -> Result<DeployResourceResponse, Error> {
        self.fill_tenant(&mut request.tenant_id);
        unary!(self, deploy_resource, request, "skep-wait-for" => "all-partitions")
    }

    /// Starts a process instance; answers once it exists durably.
    pub async fn create_process_instance(
        &self,
        mut request: CreateProcessInstanceRequest,
    ) -> Result<CreateProcessInstanceResponse, Error> {
        self.fill_tenant(&mut request.tenant_id);
        unary!(self, create_process_instance, request)
    }

    /// Starts a process instance and waits until it has completed.
    pub async fn create_process_instance_with_result(
        &self,
        mut request: CreateProcessInstanceWithResultRequest,
    ) -> Result<CreateProcessInstanceWithResultResponse, Error> {
        if let Some(create) = &mut request.request {
            self.fill_tenant(&mut create.tenant_id);
        }
        let timeout = self.patience(request.request_timeout);
        unary!(self, create_process_instance_with_result, request, within timeout)
    }

    /// Cancels a running process instance and everything in it.
    pub async fn cancel_process_instance(
        &self,
        request: CancelProcessInstanceRequest,
    ) -> Result<(), Error> {
        unary!(self, cancel_process_instance, request).map(drop)
    }

    /// Activates, terminates or moves elements of a running process instance, all or nothing.
    pub async fn modify_process_instance(
        &self,
        request: ModifyProcessInstanceRequest,
    ) -> Result<(), Error> {
        unary!(self, modify_process_instance, request).map(drop)
    }

    /// Says everything that stands in the way of a modification, and changes nothing. Only Skep knows this: any other
    /// server modifies the instance.
    pub async fn check_modification(
        &self,
        request: ModifyProcessInstanceRequest,
    ) -> Result<(), Error> {
        unary!(self, modify_process_instance, request, "skep-dry-run" => "true").map(drop)
    }

    /// Says everything that stands in the way of a migration, and changes nothing. Only Skep knows this: any other
    /// server migrates the instance.
    pub async fn check_migration(
        &self,
        request: MigrateProcessInstanceRequest,
    ) -> Result<(), Error> {
        unary!(self, migrate_process_instance, request, "skep-dry-run" => "true").map(drop)
    }

    /// Continues a running process instance on another process definition.
    pub async fn migrate_process_instance(
        &self,
        request: MigrateProcessInstanceRequest,
    ) -> Result<(), Error> {
        unary!(self, migrate_process_instance, request).map(drop)
    }

    /// Polls for jobs. The answer arrives in batches; [`JobPoll::collect`] takes them all.
    pub async fn activate_jobs(&self, request: ActivateJobsRequest) -> Result<JobPoll, Error> {
        let timeout = self.patience(request.request_timeout);
        let batches =
            unary!(self, activate_jobs, request.or_tenant(self.tenant()), within timeout)?;
        Ok(JobPoll::new(batches, timeout))
    }

    /// Opens a stream on which the server pushes jobs as they become activatable. The call is made
    /// when the stream is first polled, and the stream lives until it fails or is dropped.
    pub fn stream_activated_jobs(&self, request: StreamActivatedJobsRequest) -> JobStream {
        JobStream::new(self.clone(), request.or_tenant(self.tenant()))
    }

    /// Completes an activated job.
    pub async fn complete_job(&self, request: CompleteJobRequest) -> Result<(), Error> {
        unary!(self, complete_job, request).map(drop)
    }

    /// Reports that a job failed.
    pub async fn fail_job(&self, request: FailJobRequest) -> Result<(), Error> {
        unary!(self, fail_job, request).map(drop)
    }

    /// Throws a BPMN error from a job.
    pub async fn throw_error(&self, request: ThrowErrorRequest) -> Result<(), Error> {
        unary!(self, throw_error, request).map(drop)
    }

    /// Sets the retries of a job.
    pub async fn update_job_retries(&self, request: UpdateJobRetriesRequest) -> Result<(), Error> {
        unary!(self, update_job_retries, request).map(drop)
    }

    /// Gives an activated job a new deadline, counted from now.
    pub async fn update_job_timeout(&self, request: UpdateJobTimeoutRequest) -> Result<(), Error> {
        unary!(self, update_job_timeout, request).map(drop)
    }

    /// Changes the priority of a job.
    pub async fn update_job_priority(
        &self,
        request: UpdateJobPriorityRequest,
    ) -> Result<(), Error> {
        unary!(self, update_job_priority, request).map(drop)
    }

    /// Sets variables in the scope of an element instance.
    pub async fn set_variables(
        &self,
        request: SetVariablesRequest,
    ) -> Result<SetVariablesResponse, Error> {
        unary!(self, set_variables, request)
    }

    /// Publishes a message.
    pub async fn publish_message(
        &self,
        mut request: PublishMessageRequest,
    ) -> Result<PublishMessageResponse, Error> {
        self.fill_tenant(&mut request.tenant_id);
        unary!(self, publish_message, request)
    }

    /// Broadcasts a signal.
    pub async fn broadcast_signal(
        &self,
        mut request: BroadcastSignalRequest,
    ) -> Result<BroadcastSignalResponse, Error> {
        self.fill_tenant(&mut request.tenant_id);
        unary!(self, broadcast_signal, request)
    }

    /// Resolves an incident: what failed is tried again.
    pub async fn resolve_incident(&self, request: ResolveIncidentRequest) -> Result<(), Error> {
        unary!(self, resolve_incident, request).map(drop)
    }

    /// Searches entities of a kind, as `POST /v2/{entity}/search` does over REST: only Skep answers it.
    pub async fn search(&self, request: SearchRequest) -> Result<SearchResponse, Error> {
        self.call(request, self.options.request_timeout, &[], |request| {
            let mut search = self.search.clone();
            async move { search.search(request).await }
        })
        .await
        .map_err(Error::of_search)
    }

    /// Evaluates a decision. A failed evaluation is an answer with a failure message, not an error.
    pub async fn evaluate_decision(
        &self,
        mut request: EvaluateDecisionRequest,
    ) -> Result<EvaluateDecisionResponse, Error> {
        self.fill_tenant(&mut request.tenant_id);
        unary!(self, evaluate_decision, request)
    }

    /// Evaluates root-level conditional start events.
    pub async fn evaluate_conditional(
        &self,
        mut request: EvaluateConditionalRequest,
    ) -> Result<EvaluateConditionalResponse, Error> {
        self.fill_tenant(&mut request.tenant_id);
        unary!(self, evaluate_conditional, request)
    }

    /// Deletes a deployed process, decision or form.
    pub async fn delete_resource(
        &self,
        request: DeleteResourceRequest,
    ) -> Result<DeleteResourceResponse, Error> {
        unary!(self, delete_resource, request)
    }

    fn fill_tenant(&self, tenant_id: &mut String) {
        if tenant_id.is_empty() {
            tenant_id.push_str(self.tenant().unwrap_or_default());
        }
    }

    /// Sends a request with credentials, a timeout and the retry policy, and unwraps the response.
    async fn call<M: Clone, T, F>(
        &self,
        message: M,
        timeout: Duration,
        metadata: &[(&'static str, &'static str)],
        rpc: impl Fn(Request<M>) -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let attempt = |authorization: Option<HeaderValue>| {
            let mut request = authorized(message.clone(), authorization);
            request.set_timeout(timeout);
            // Servers shorten their errors for clients that do not state a limit.
            request.metadata_mut().insert("skep-error-bytes", MetadataValue::from(ERROR_BYTES_MAX));
            for (name, value) in metadata {
                request.metadata_mut().insert(*name, MetadataValue::from_static(value));
            }
            let response = tokio::time::timeout(timeout, rpc(request));
            async move {
                let response = response.await.map_err(|_| Error::timed_out(timeout))?;
                self.transport.check(response).map(Response::into_inner)
            }
        };
        let attempt = &attempt;
        retry::call(&self.options, || async move {
            self.credentials.authorize(attempt, is_unauthenticated).await?
        })
        .await
    }

    /// How long to wait for a call that the server may hold for `server_wait_ms`.
    fn patience(&self, server_wait_ms: i64) -> Duration {
        let server_wait = Duration::from_millis(u64::try_from(server_wait_ms).unwrap_or(0));
        self.options.request_timeout.max(server_wait.saturating_add(ANSWER_GRACE))
    }
}

pub(crate) fn authorized<T>(message: T, authorization: Option<HeaderValue>) -> Request<T> {
    let headers = authorization.map(|value| (http::header::AUTHORIZATION, value));
    let mut request = Request::new(message);
    *request.metadata_mut() = MetadataMap::from_headers(headers.into_iter().collect());
    request
}

pub(crate) fn is_unauthenticated<T>(outcome: &Result<T, Error>) -> bool {
    outcome.as_ref().is_err_and(|error| error.code() == Some(Code::Unauthenticated))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ErrorKind;

    #[tokio::test]
    async fn a_closed_port_is_unavailable_and_not_accepted() {
        let address = skep_ports::address().expect("a free port").to_string();
        let error = Client::connect(&address, Options::default()).await.expect_err("closed");
        assert_eq!(error.kind(), ErrorKind::Unavailable);
        assert!(error.is_not_accepted());
        let options = Options { retries_max: 0, ..Options::default() };
        let lazy = Client::connect_lazy(&address, options).expect("a good address");
        let error = lazy.topology().await.expect_err("closed");
        assert_eq!(error.kind(), ErrorKind::Unavailable);
        assert!(error.is_not_accepted(), "{error:?}");
    }
}
