//! Reports a conversation to the agent instance API, if its element has a `zeebe:agentDefinition`.
//!
//! The cluster commits the items of a job when it completes, and discards those of other attempts. A report that fails is
//! logged, and does not stop the agent.

use std::time::Duration;

use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use skep_rest_model::documents::DocumentReference;

use super::Turn;
use super::context::AgentInstance;
use super::conversation::{Block, Message, Role};
use super::memory::time_in;
use super::provider::Reply;
use super::tools::{Tools, fingerprint};
use crate::cluster::api::{Api, ApiError, Retry};
use crate::limits::HISTORY_BLOCK_BYTES_MAX;
use crate::outbound::connector::{Call, Job};
use crate::secrets::Mask;

#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub(super) enum Status {
    ToolDiscovery,
    Thinking,
    ToolCalling,
    Idle,
}

/// The reports of one job.
pub(super) struct Reporter<'a> {
    api: Api,
    job: &'a Job,
    is_enabled: bool,
    /// The number of the current model call.
    pub(super) iteration: u64,
    items: usize,
    /// The agent instance that has accepted the first report.
    key: Option<String>,
}

impl<'a> Reporter<'a> {
    pub(super) fn new(call: &Call<'a>) -> Self {
        Self {
            api: call.api(),
            job: call.job,
            is_enabled: call.model.is_reported(&call.job.element_id),
            iteration: 1,
            items: 0,
            key: None,
        }
    }

    /// Reports the messages from `known` on, and the configuration if it has changed.
    pub(super) async fn begin(
        &mut self,
        turn: &mut Turn,
        known: usize,
        status: Status,
        mask: &Mask,
    ) {
        if !self.is_enabled {
            return;
        }
        let (job, settings) = (self.job, configuration(turn, mask));
        let digest = fingerprint(&settings.to_string());
        let settings = self.item("CONFIGURATION", settings);
        let mut history = vec![settings.clone()];
        for message in &turn.messages[known..] {
            history.extend(self.inputs(message, &turn.tools));
        }
        let metadata = &mut turn.context.metadata;
        // A context that is handed to another element or process starts another agent instance.
        let previous = metadata.agent_instance.as_ref().filter(|it| {
            it.process_instance_key == job.process_instance_key && it.element_id == job.element_id
        });
        let is_member = metadata.element_instance_key.as_ref() == Some(&job.element_instance_key);
        let report = async {
            if let Some(AgentInstance { key, configuration, .. }) = previous {
                let changes = &history[usize::from(*configuration == digest)..];
                match self.update(key, status, changes).await {
                    // It is completed, or a parallel instance of the element continues it.
                    Err(error) if !is_member && !error.is_transient() => {
                        tracing::info!(job = job.job_key, %error, "cannot continue an agent instance; creating another");
                    }
                    other => return other.map(|()| key.clone()),
                }
            }
            let key = self.create(settings).await?;
            // The configuration again, which is a duplicate unless an earlier attempt created the instance.
            self.update(&key, status, &history).await.map(|()| key)
        };
        let reported = Box::pin(report).await;
        match reported {
            Ok(key) => {
                self.key = Some(key.clone());
                metadata.agent_instance = Some(AgentInstance {
                    key,
                    process_instance_key: job.process_instance_key.clone(),
                    element_id: job.element_id.clone(),
                    configuration: digest,
                });
            }
            Err(error) => self.log(&error),
        }
    }

    /// Reports the end of the model call.
    pub(super) async fn end(&mut self, reply: Option<&Reply>, tools: &Tools, status: Status) {
        let Some(key) = self.key.clone() else { return };
        let item = reply.map(|Reply { message, usage, duration, .. }| {
            let calls = message.tool_calls.iter().map(|it| tool_call(&it.id, &it.name, &it.arguments, tools));
            let mut metrics = json!(usage);
            metrics["durationMs"] = json!(duration.as_millis());
            let details = json!({"content": content(message), "toolCalls": calls.collect::<Value>(), "metrics": metrics});
            self.item("ASSISTANT", details)
        });
        if let Err(error) = self.update(&key, status, item.as_slice()).await {
            self.log(&error);
        }
    }

    /// The id is that of this attempt, so that only a repeated request has duplicates.
    fn item(&mut self, role: &str, mut details: Value) -> Value {
        self.items += 1;
        let attempt = self.job.job_lease_token.as_ref().unwrap_or(&self.job.job_key);
        details["historyItemId"] = json!(format!("{attempt}-{}", self.items));
        details["loopIteration"] = json!(self.iteration);
        details["role"] = json!(role);
        details["producedAt"] = json!(time_in(Duration::ZERO));
        details
    }

    fn inputs(&mut self, message: &Message, tools: &Tools) -> Vec<Value> {
        if message.role == Role::User {
            return vec![self.item("USER", json!({"content": content(message)}))];
        }
        let items = message.results.iter().map(|result| {
            let block = match &result.content {
                Value::Object(_) | Value::Array(_) => object(&result.content),
                _ => text(&result.labelled_text()),
            };
            let call = tool_call(&result.id, &result.name, &Value::Null, tools);
            self.item("TOOL_RESULT", json!({"content": [block], "toolCalls": [call]}))
        });
        items.collect()
    }

    fn request(&self, history: &[Value]) -> Value {
        let Job { element_instance_key, job_key, job_lease_token, .. } = self.job;
        json!({
            "elementInstanceKey": element_instance_key, "jobKey": job_key, "jobLeaseToken": job_lease_token,
            "history": history,
        })
    }

    /// The key of a new agent instance, or of the one that an earlier attempt has created.
    async fn create(&self, configuration: Value) -> Result<String, ApiError> {
        let key = |it: &Value| it["agentInstanceKey"].as_str().map(str::to_owned);
        match self.api.post("/v2/agent-instances", &self.request(&[configuration])).await {
            Ok(created) => {
                key(&created).ok_or_else(|| ApiError::unavailable("the response has no key"))
            }
            Err(error) if error.status == 409 => {
                let filter = json!({
                    "processInstanceKey": self.job.process_instance_key,
                    "elementInstanceKeys": [self.job.element_instance_key],
                });
                let api = self.api.retrying(Retry::Never);
                let found =
                    api.post("/v2/agent-instances/search", &json!({"filter": filter})).await?;
                key(&found["items"][0]).ok_or(error)
            }
            Err(error) => Err(error),
        }
    }

    async fn update(&self, key: &str, status: Status, history: &[Value]) -> Result<(), ApiError> {
        let mut request = self.request(history);
        request["status"] = json!(status);
        // The key is process data, and must not name another route.
        let key: u64 = key.parse().map_err(ApiError::unavailable)?;
        self.api
            .json(Method::PATCH, &format!("/v2/agent-instances/{key}"), &request)
            .await
            .map(drop)
    }

    /// A job that was cancelled, replaced or given to another worker is not found, and its items are discarded anyway.
    fn log(&self, error: &ApiError) {
        let (job, instance) = (&self.job.job_key, &self.job.process_instance_key);
        if error.status == 404 {
            tracing::info!(job, instance, %error, "an agent instance has rejected the report of a job that has ended");
        } else {
            tracing::warn!(job, instance, %error, "cannot report to an agent instance; its history has a gap");
        }
    }
}

fn configuration(Turn { settings, provider, tools, .. }: &Turn, mask: &Mask) -> Value {
    let prompt = settings.system_prompt.as_deref().map_or("(none)".to_owned(), |it| mask.text(it));
    let tools = tools.offered.iter();
    let tools = tools.map(
        |it| json!({"name": it.name, "description": it.description, "elementId": it.element_id}),
    );
    let calls_max = i32::try_from(settings.model_calls_max).unwrap_or(i32::MAX);
    json!({
        "content": [], "model": mask.text(&provider.model), "provider": mask.text(&provider.name),
        "systemPrompt": [text(&prompt)], "tools": tools.collect::<Value>(),
        "limits": {"maxModelCalls": calls_max, "maxToolCalls": -1, "maxTokens": -1},
    })
}

fn tool_call(id: &str, name: &str, arguments: &Value, tools: &Tools) -> Value {
    let element_id = tools.find(name).map(|it| &it.element_id);
    json!({"toolCallId": id, "toolName": name, "elementId": element_id, "arguments": arguments.as_object()})
}

fn content(message: &Message) -> Value {
    let blocks = message.content.iter().map(|block| match block {
        Block::Text { text: it } => text(it),
        Block::Document { document } => match DocumentReference::<Map<_, _>>::deserialize(document)
        {
            Ok(it) if it.document_type == "camunda" => {
                json!({"contentType": "DOCUMENT", "documentReference": it})
            }
            _ => object(document),
        },
    });
    blocks.collect()
}

fn text(text: &str) -> Value {
    omitted(text.len()).unwrap_or_else(|| json!({"contentType": "TEXT", "text": text}))
}

fn object(object: &Value) -> Value {
    omitted(object.to_string().len())
        .unwrap_or_else(|| json!({"contentType": "OBJECT", "object": object}))
}

fn omitted(bytes: usize) -> Option<Value> {
    (bytes > HISTORY_BLOCK_BYTES_MAX).then(|| {
        text(&format!("({bytes} bytes, which the model got, are too many for the history)"))
    })
}
