//! The generator's requests over gRPC and REST, encoded in advance.

use std::cell::Cell;

use bytes::Bytes;
use prost::Message;
use serde::Deserialize;
use skep_client::Tenants;
use skep_client::proto::{
    ActivateJobsRequest, CompleteJobRequest, CreateProcessInstanceRequest,
    CreateProcessInstanceWithResultRequest, PublishMessageRequest, StreamActivatedJobsRequest,
};
use skep_terminal::failure::Failure;

use super::grpc::{GrpcConnection, GrpcStream, Rpc};
use super::refusal::Refusal;
use super::rest::RestPool;
use super::wire::{self, Job, SEQUENCE_VARIABLE};
use super::workload::{JOB_TYPE, MESSAGE_NAME, REPLY_NAME, Start};
use crate::limits::{JOB_TIMEOUT, JOBS_PER_POLL, POLL_WAIT, REPLY_TIME_TO_LIVE, RESULT_WAIT};

/// The generator's worker name.
const WORKER_NAME: &str = "skep-bench";

/// The parameters of the requests.
#[derive(Debug, Clone)]
pub(crate) struct Plan {
    /// How instances start.
    pub start: Start,
    /// The deployed definition.
    pub process_definition_key: i64,
    /// Variables of the start, a JSON object.
    pub variables: String,
    /// Variables of each job's result.
    pub result: String,
    /// Distinguishes the correlation keys of this run from those of others.
    pub run_id: String,
    /// The tenant of instances, messages and jobs.
    pub tenant: Option<String>,
}

/// The cluster under load.
#[allow(clippy::large_enum_variant, reason = "there is one for each connection")]
pub(crate) enum Target {
    Grpc(GrpcTarget),
    Rest(RestTarget),
}

impl Target {
    /// Starts an instance. Returns the [`Job::instance`] of its jobs: its key, or `sequence` if instances are numbered.
    pub(crate) async fn start(&self, sequence: i64) -> Result<i64, Refusal> {
        match self {
            Self::Grpc(target) => target.start(sequence).await,
            Self::Rest(target) => target.start(sequence).await,
        }
    }

    /// Publishes the message that an instance waits for after a job.
    pub(crate) async fn reply(&self, instance: i64, number: i64) -> Result<(), Refusal> {
        let key = format!("{instance}-{number}");
        match self {
            Self::Grpc(target) => {
                let message = PublishMessageRequest::new(REPLY_NAME, key)
                    .with_tenant(&target.tenant)
                    .with_time_to_live(REPLY_TIME_TO_LIVE);
                target
                    .connection()
                    .unary(&target.publish_rpc, wire::framed(&message))
                    .await
                    .map(drop)
            }
            Self::Rest(target) => {
                let (time_ms, tenant) = (REPLY_TIME_TO_LIVE.as_millis(), &target.tenant);
                let body = format!(
                    r#"{{"name":"{REPLY_NAME}","correlationKey":"{key}","timeToLive":{time_ms}{tenant}}}"#
                );
                target.calls.post("/v2/messages/publication", body.into()).await.map(drop)
            }
        }
    }

    /// Completes a job.
    pub(crate) async fn complete(&self, job_key: i64) -> Result<(), Refusal> {
        match self {
            Self::Grpc(target) => {
                let frame = wire::framed_key(job_key, &target.complete_rest);
                target.connection().unary(&target.complete_rpc, frame).await.map(drop)
            }
            Self::Rest(target) => {
                let path = format!("/v2/jobs/{job_key}/completion");
                target.calls.post(&path, target.complete_body.clone()).await.map(drop)
            }
        }
    }

    /// Polls for jobs, with long polling if `wait` is set.
    pub(crate) async fn activate(&self, wait: bool) -> Result<Vec<Job>, Refusal> {
        match self {
            Self::Grpc(target) => target.activate(wait).await,
            Self::Rest(target) => target.activate(wait).await,
        }
    }

    /// Opens a job stream, where the protocol has one.
    pub(crate) async fn stream(&self) -> Result<Option<GrpcStream>, Refusal> {
        match self {
            Self::Grpc(target) => {
                let frame = target.stream_frame.clone();
                target.connection().call(&target.stream_rpc, frame).await.map(Some)
            }
            Self::Rest(_) => Ok(None),
        }
    }

    /// Reads a job that came over the stream.
    pub(crate) fn job(&self, message: &[u8]) -> Job {
        wire::job(message, matches!(self, Self::Grpc(target) if target.by_variable()))
    }

    /// Why the cluster cannot be reached any more, if so.
    pub(crate) fn broken(&self) -> Option<String> {
        match self {
            Self::Grpc(target) => target.connections.iter().find_map(GrpcConnection::broken),
            Self::Rest(target) => target.calls.broken().or_else(|| target.polls.broken()),
        }
    }
}

/// The gRPC connections and requests.
pub(crate) struct GrpcTarget {
    connections: Vec<GrpcConnection>,
    next: Cell<usize>,
    plan: Plan,
    start_rpc: Rpc,
    /// The whole request; unused if each instance has a number of its own.
    start_frame: Bytes,
    create: CreateProcessInstanceRequest,
    publish_rpc: Rpc,
    tenant: String,
    complete_rpc: Rpc,
    complete_rest: Vec<u8>,
    activate_rpc: Rpc,
    activate_waiting_frame: Bytes,
    activate_frame: Bytes,
    stream_rpc: Rpc,
    stream_frame: Bytes,
}

impl GrpcTarget {
    pub(crate) fn new(connections: Vec<GrpcConnection>, plan: &Plan) -> Result<Self, Failure> {
        let Some(first) = connections.first() else {
            return Err(Failure::Usage("at least one connection is needed".into()));
        };
        let tenant = plan.tenant.clone().unwrap_or_default();
        let tenants = plan.tenant.clone().map_or(Tenants::Default, |id| Tenants::Ids(vec![id]));
        let create = CreateProcessInstanceRequest::by_key(plan.process_definition_key)
            .with_tenant(&tenant)
            .with_variables(&plan.variables);
        let (rpc_name, start_frame) = match plan.start {
            Start::Create | Start::CreateNumbered => {
                ("CreateProcessInstance", wire::framed(&create))
            }
            Start::CreateWithResult => {
                let request: CreateProcessInstanceWithResultRequest =
                    create.clone().awaiting_result(RESULT_WAIT, Vec::new());
                ("CreateProcessInstanceWithResult", wire::framed(&request))
            }
            Start::Publish => ("PublishMessage", Bytes::new()),
        };
        let poll = ActivateJobsRequest::new(JOB_TYPE, WORKER_NAME, JOBS_PER_POLL, JOB_TIMEOUT)
            .with_tenants(tenants.clone());
        let stream = StreamActivatedJobsRequest::new(JOB_TYPE, WORKER_NAME, JOB_TIMEOUT)
            .with_tenants(tenants);
        let complete = CompleteJobRequest::new(0).with_variables(&plan.result);
        Ok(Self {
            plan: plan.clone(),
            start_rpc: first.rpc(rpc_name)?,
            start_frame,
            create,
            publish_rpc: first.rpc("PublishMessage")?,
            tenant,
            complete_rpc: first.rpc("CompleteJob")?,
            complete_rest: complete.encode_to_vec(),
            activate_rpc: first.rpc("ActivateJobs")?,
            activate_waiting_frame: wire::framed(&poll.clone().with_wait(POLL_WAIT)),
            activate_frame: wire::framed(&poll.without_wait()),
            stream_rpc: first.rpc("StreamActivatedJobs")?,
            stream_frame: wire::framed(&stream),
            next: Cell::new(0),
            connections,
        })
    }

    fn by_variable(&self) -> bool {
        self.plan.start.is_numbered()
    }

    /// The next connection, round-robin.
    fn connection(&self) -> &GrpcConnection {
        let next = (self.next.get() + 1) % self.connections.len();
        self.next.set(next);
        &self.connections[next]
    }

    async fn start(&self, sequence: i64) -> Result<i64, Refusal> {
        /// Number of the instance key in `CreateProcessInstanceResponse`.
        const INSTANCE_KEY_FIELD: u64 = 4;
        let frame = match self.plan.start {
            Start::Publish => wire::framed(&self.message(sequence)),
            Start::CreateNumbered => wire::framed(
                &self.create.clone().with_variables(numbered(&self.plan.variables, sequence)),
            ),
            Start::Create | Start::CreateWithResult => self.start_frame.clone(),
        };
        let response = self.connection().unary(&self.start_rpc, frame).await?;
        Ok(if self.by_variable() { sequence } else { wire::number(&response, INSTANCE_KEY_FIELD) })
    }

    fn message(&self, sequence: i64) -> PublishMessageRequest {
        PublishMessageRequest::new(MESSAGE_NAME, format!("{}-{sequence}", self.plan.run_id))
            .with_tenant(&self.tenant)
            .with_variables(numbered(&self.plan.variables, sequence))
    }

    async fn activate(&self, wait: bool) -> Result<Vec<Job>, Refusal> {
        let frame = if wait { &self.activate_waiting_frame } else { &self.activate_frame };
        let mut response = self.connection().call(&self.activate_rpc, frame.clone()).await?;
        let mut jobs = Vec::new();
        while let Some(message) = response.next().await? {
            jobs.append(&mut wire::jobs(&message, self.by_variable()));
        }
        Ok(jobs)
    }
}

/// The REST connections and requests.
pub(crate) struct RestTarget {
    calls: RestPool,
    /// Long polls have their own connections, so that they block no other request.
    polls: RestPool,
    plan: Plan,
    start_body: Bytes,
    /// The JSON member with its leading comma, or nothing.
    tenant: String,
    complete_body: Bytes,
    activate_waiting_body: Bytes,
    activate_body: Bytes,
}

/// The body that creates an instance over REST. `more` is further members, each with a leading comma.
fn creation_body(process_definition_key: i64, variables: &str, more: &str) -> String {
    format!(
        r#"{{"processDefinitionKey":"{process_definition_key}","variables":{variables}{more}}}"#
    )
}

impl RestTarget {
    pub(crate) fn new(calls: RestPool, polls: RestPool, plan: &Plan) -> Self {
        let variables = &plan.variables;
        let id = plan.tenant.as_deref().map(serde_json::Value::from);
        let tenant = id.as_ref().map(|id| format!(r#","tenantId":{id}"#)).unwrap_or_default();
        let tenants = id.map(|id| format!(r#","tenantIds":[{id}]"#)).unwrap_or_default();
        let awaiting = match plan.start {
            Start::CreateWithResult => {
                let wait_ms = RESULT_WAIT.as_millis();
                format!(r#","awaitCompletion":true,"requestTimeout":{wait_ms}"#)
            }
            _ => String::new(),
        };
        let start_body =
            creation_body(plan.process_definition_key, variables, &(awaiting + &tenant));
        let timeout_ms = JOB_TIMEOUT.as_millis();
        let activate = |wait_ms: i64| {
            Bytes::from(format!(
                r#"{{"type":"{JOB_TYPE}","worker":"{WORKER_NAME}","timeout":{timeout_ms},"maxJobsToActivate":{JOBS_PER_POLL},"requestTimeout":{wait_ms}{tenants}}}"#
            ))
        };
        Self {
            plan: plan.clone(),
            start_body: start_body.into(),
            complete_body: format!(r#"{{"variables":{}}}"#, plan.result).into(),
            activate_waiting_body: activate(POLL_WAIT.as_millis() as i64),
            activate_body: activate(-1),
            tenant,
            calls,
            polls,
        }
    }

    async fn start(&self, sequence: i64) -> Result<i64, Refusal> {
        if self.plan.start == Start::Publish {
            let body = format!(
                r#"{{"name":"{MESSAGE_NAME}","correlationKey":"{}-{sequence}","timeToLive":0,"variables":{}{}}}"#,
                self.plan.run_id,
                numbered(&self.plan.variables, sequence),
                self.tenant
            );
            self.calls.post("/v2/messages/publication", body.into()).await?;
            return Ok(sequence);
        }
        if self.plan.start == Start::CreateNumbered {
            let variables = numbered(&self.plan.variables, sequence);
            let body = creation_body(self.plan.process_definition_key, &variables, &self.tenant);
            self.calls.post("/v2/process-instances", body.into()).await?;
            return Ok(sequence);
        }
        let response = self.calls.post("/v2/process-instances", self.start_body.clone()).await?;
        let started: StartedInstance = parsed(&response)?;
        Ok(started.process_instance_key.0)
    }

    async fn activate(&self, wait: bool) -> Result<Vec<Job>, Refusal> {
        let body = if wait { &self.activate_waiting_body } else { &self.activate_body };
        let response = self.polls.post("/v2/jobs/activation", body.clone()).await?;
        let activated: ActivatedJobs = parsed(&response)?;
        let by_variable = self.plan.start.is_numbered();
        Ok(activated
            .jobs
            .into_iter()
            .map(|job| Job {
                key: job.job_key.0,
                instance: match by_variable {
                    true => job.variables.bench.unwrap_or(0),
                    false => job.process_instance_key.0,
                },
                reply: job.variables.bench_reply,
            })
            .collect())
    }
}

/// The variables with the generator's number in front.
fn numbered(variables: &str, sequence: i64) -> String {
    match variables.strip_prefix('{') {
        None | Some("}") => format!(r#"{{"{SEQUENCE_VARIABLE}":{sequence}}}"#),
        Some(members) => format!(r#"{{"{SEQUENCE_VARIABLE}":{sequence},{members}"#),
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct StartedInstance {
    process_instance_key: Key,
}

#[derive(Deserialize)]
struct ActivatedJobs {
    jobs: Vec<RestJob>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct RestJob {
    #[serde(alias = "key")]
    job_key: Key,
    process_instance_key: Key,
    #[serde(default)]
    variables: NumberedVariables,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct NumberedVariables {
    bench: Option<i64>,
    bench_reply: Option<i64>,
}

/// A key: text in the current API, a number in that of 8.6.
#[derive(Deserialize)]
#[serde(untagged)]
pub(crate) enum KeyForm {
    Number(i64),
    Text(String),
}

#[derive(Deserialize)]
#[serde(try_from = "KeyForm")]
pub(crate) struct Key(pub(crate) i64);

impl TryFrom<KeyForm> for Key {
    type Error = std::num::ParseIntError;

    fn try_from(form: KeyForm) -> Result<Self, Self::Error> {
        match form {
            KeyForm::Number(key) => Ok(Self(key)),
            KeyForm::Text(text) => text.parse().map(Self),
        }
    }
}

fn parsed<'a, T: Deserialize<'a>>(body: &'a [u8]) -> Result<T, Refusal> {
    serde_json::from_slice(body).map_err(|error| Refusal {
        code: "UNREADABLE".into(),
        message: format!("unexpected response: {error}"),
        is_backpressure: false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_number_goes_in_front_of_the_variables() {
        assert_eq!(numbered("{}", 7), r#"{"bench":7}"#);
        assert_eq!(numbered(r#"{"a":1}"#, 7), r#"{"bench":7,"a":1}"#);
    }

    #[test]
    fn keys_are_read_as_numbers_and_as_text() {
        let old = br#"{"jobs":[{"key":1,"processInstanceKey":2,"variables":{"bench":9,"b":[]}}]}"#;
        let new = br#"{"jobs":[{"jobKey":"1","processInstanceKey":"2","variables":{"x":1}}]}"#;
        let old: ActivatedJobs = parsed(old).expect("8.6");
        let new: ActivatedJobs = parsed(new).expect("8.8");
        assert_eq!((old.jobs[0].job_key.0, old.jobs[0].variables.bench), (1, Some(9)));
        assert_eq!((new.jobs[0].process_instance_key.0, new.jobs[0].variables.bench), (2, None));
        assert_eq!(parsed::<StartedInstance>(b"{}").err().expect("refused").code, "UNREADABLE");
    }
}
