//! The AI agent, as a task and as an ad-hoc sub-process. See ADR 58.
//!
//! A job gets one valid response of the model, and runs no tool: its completion stores the conversation in a variable and names
//! the elements to activate. The engine runs them, and the next job brings their results.
//!
//! | module | job |
//! |---|---|
//! | `settings` | the inputs under `data` |
//! | `tools`, `schema` | the tools that the model is offered, and the validation of its calls |
//! | `context` | the state between jobs, and how a prompt, results and events advance it |
//! | `conversation`, `memory` | messages, the context window, and their storage |
//! | `provider` | the model call, with one file for each wire format in `wire` |
//! | `report` | the agent instance API |

mod context;
mod conversation;
mod memory;
mod provider;
mod report;
mod schema;
mod settings;
#[cfg(test)]
mod tests;
mod tools;

use std::collections::BTreeMap;

use async_trait::async_trait;
use serde_json::{Map, Value, json};
use skep_feel::Value as FeelValue;

use self::context::{Context, Inbox, Progress};
use self::conversation::Message;
use self::provider::{Finish, Provider, Reply};
use self::report::{Reporter, Status};
use self::settings::{Format, Settings};
use self::tools::{Activation, Tools};
use super::connector::input::Input;
use super::connector::known::Known;
use super::connector::step::Step;
use super::connector::{Call, Connector, Descriptor};
use super::http::oauth::Tokens;
use super::http::upstream::quote;
use crate::data::feel;
use crate::declaration::Group;
use crate::declaration::agent::{OF_TASK, SETTINGS};
use crate::failure::Failure;
use crate::limits::CORRECTIONS_MAX;
use crate::secrets::Mask;

const INVALID_RESPONSE: &str = "FAILED_TO_PARSE_RESPONSE_CONTENT";

pub(super) struct Agent {
    descriptor: Descriptor,
    is_sub_process: bool,
    known: Known,
    tokens: Tokens,
}

/// The state of one job.
struct Turn {
    settings: Settings,
    provider: Provider,
    tools: Tools,
    context: Context,
    messages: Vec<Message>,
}

#[async_trait]
impl Connector for Agent {
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn endpoint(&self, input: &Input) -> Option<String> {
        Some(Provider::read(input).map(|it| it.endpoint()).unwrap_or_default())
    }

    fn check(&self, mappings: &BTreeMap<String, String>) -> Result<(), String> {
        provider::check(mappings)?;
        let chosen = mappings.get("provider.type").map_or("", |it| it.trim());
        self.known.check_mappings(mappings, &|path| provider::is_leftover(chosen, path))
    }

    async fn execute(&self, call: &mut Call<'_>, input: Input) -> Result<FeelValue, Failure> {
        if self.is_sub_process != call.job.is_ad_hoc() {
            let kind = if self.is_sub_process { "an ad-hoc sub-process" } else { "a task" };
            let job_type = self.descriptor.job_type;
            return Err(format!("the job type '{job_type}' is only for {kind}").into());
        }
        let (mut turn, inbox) = Box::pin(self.read(call, input)).await?;
        let known = turn.messages.len();
        let cancels_running = match turn.context.receive(&mut turn.messages, inbox, &turn.tools)? {
            Progress::Ready { cancels_running } => cancels_running,
            Progress::Waiting(missing) => return Box::pin(self.wait(call, &missing)).await,
        };
        let (result, activations) = Box::pin(self.advance(call, &mut turn, known)).await?;
        let Turn { settings, mut context, messages, .. } = turn;
        context.metadata.element_instance_key = Some(call.job.element_instance_key.clone());
        let context = Box::pin(memory::store(call, &settings.storage, context, messages)).await?;
        let mut result = Value::Object(result);
        if settings.includes_context || !self.is_sub_process {
            result["context"] = context.clone();
        }
        if !self.is_sub_process {
            result["toolCalls"] = activations.into_iter().map(|it| it.tool_call).collect();
            return Ok(feel::from_json(&result));
        }
        let (response, is_final) = (feel::from_json(&result), activations.is_empty());
        let mut variables = Map::from_iter(is_final.then(|| ("agent".to_owned(), result)));
        variables.insert("agentContext".to_owned(), context);
        // A result that arrives meanwhile replaces this job, so none is lost.
        variables.insert("toolCallResults".to_owned(), json!([]));
        let activations = activations.into_iter().map(Activation::into_element).collect();
        call.step = Some(Step { variables, activations, cancels_running, is_final });
        Ok(response)
    }
}

impl Agent {
    pub(super) fn task(job_type: &'static str) -> Self {
        let data_inputs = &["/data/context", "/data/tools/toolCallResults"];
        let descriptor = Descriptor { data_inputs, ..Descriptor::new(job_type, SETTINGS) };
        Self::new(descriptor, &[SETTINGS, OF_TASK].concat(), false)
    }

    pub(super) fn sub_process(job_type: &'static str) -> Self {
        let descriptor = Descriptor {
            variables: &["agentContext", "toolCallResults", "adHocSubProcessElements"],
            data_inputs: &["/agentContext", "/toolCallResults", "/adHocSubProcessElements"],
            ..Descriptor::new(job_type, SETTINGS)
        };
        Self::new(descriptor, SETTINGS, true)
    }

    fn new(descriptor: Descriptor, declared: &[Group], is_sub_process: bool) -> Self {
        let descriptor = Descriptor { is_agent: true, ..descriptor };
        let known = Known::new(declared, &[provider::INPUTS, settings::ALIASES]);
        Self { descriptor, is_sub_process, known, tokens: Tokens::default() }
    }

    async fn read(&self, call: &mut Call<'_>, input: Input) -> Result<(Turn, Inbox), Failure> {
        let (job, model) = (call.job, call.model);
        let variables = serde_json::from_str(job.variables.get())
            .map(Input)
            .map_err(|error| format!("the input cannot be read: {error}"))?;
        settings::reject_secret_in_prompt(&job.custom_headers, &variables, &input)?;
        let provider = Provider::read(&input)
            .map_err(|cause| Failure::permanent("UNSUPPORTED_MODEL_CONFIGURATION", cause))?;
        let settings = Settings::read(&input)?;
        self.known.check_input(&input, &|path| provider::is_leftover(&provider.name, path))?;
        let (context, results, tools) = if self.is_sub_process {
            let elements = variables.get("adHocSubProcessElements");
            ("agentContext", "toolCallResults", Tools::read(elements)?)
        } else {
            let container = input.text("data.tools.containerElementId")?;
            let elements = container.map(|it| model.elements_of(it.trim())).transpose()?;
            let tools = Tools::read(elements.unwrap_or(&Value::Null))?;
            ("data.context", "data.tools.toolCallResults", tools)
        };
        let mut context = Context::read(&variables, context)?;
        let is_own =
            context.metadata.element_instance_key.as_ref() == Some(&job.element_instance_key);
        // Without a mapping, an agent that is a tool sees the variable of the agent around it.
        if self.is_sub_process && !is_own && model.omits(&job.element_id, "agentContext") {
            context = Context::default();
        }
        let messages = memory::load(call, context.conversation.take()).await?;
        let inbox = Inbox {
            prompt: settings::prompt(&input)?,
            results: context::results(&variables, results)?,
            is_sub_process: self.is_sub_process,
            is_new_instance: !is_own,
            cancels_on_event: settings.cancels_on_event,
        };
        Ok((Turn { settings, provider, tools, context, messages }, inbox))
    }

    /// Ends a job that lacks results. The end of each running tool creates another.
    async fn wait(&self, call: &mut Call<'_>, missing: &[String]) -> Result<FeelValue, Failure> {
        let missing = quote(&missing.join(", "), &call.mask);
        if !self.is_sub_process {
            return Err(format!(
                "the tool calls {missing} have no result; map their results to the input \
                 'data.tools.toolCallResults', each as {{id, name, content}}"
            )
            .into());
        }
        let filter =
            json!({"elementInstanceScopeKey": call.job.element_instance_key, "state": "ACTIVE"});
        // If the last tool has just ended, this job is cancelled and its failure is rejected.
        let running = call.api().exists("/v2/element-instances/search", &filter).await;
        if let Err(error) = &running {
            tracing::warn!(job = call.job.job_key, %error, "cannot tell whether the tools of an agent still run; it waits for them");
        }
        if matches!(running, Ok(false)) {
            return Err(format!(
                "the tool calls {missing} have ended without a result; give zeebe:adHoc the outputCollection \
                 toolCallResults and the outputElement \
                 ={{id: toolCall._meta.id, name: toolCall._meta.name, content: toolCallResult}}"
            )
            .into());
        }
        call.step = Some(Step::default());
        Ok(FeelValue::Null)
    }

    /// Discovers tools, or calls the model until its tool calls are valid. The messages from `known` on are new in this job.
    async fn advance(
        &self,
        call: &mut Call<'_>,
        turn: &mut Turn,
        mut known: usize,
    ) -> Result<(Map<String, Value>, Vec<Activation>), Failure> {
        let discovery = turn.context.discover(&turn.tools);
        turn.tools.add_discovered(&turn.context.tool_definitions)?;
        let (mut reporter, mut corrections) = (Reporter::new(call), 0);
        loop {
            let calls = turn.context.metrics.model_calls.max(call.attempts.model_calls);
            let calls_max = turn.settings.model_calls_max;
            reporter.iteration = calls.saturating_add(1);
            if calls >= calls_max {
                reporter.begin(turn, known, Status::Idle, &call.mask).await;
                return Err(Failure::permanent(
                    "MAXIMUM_NUMBER_OF_MODEL_CALLS_REACHED",
                    format!(
                        "the agent has reached its limit of {calls_max} model calls; raise the input \
                         'data.limits.maxModelCalls'"
                    ),
                ));
            }
            if !discovery.is_empty() {
                reporter.begin(turn, known, Status::ToolDiscovery, &call.mask).await;
                return Ok((Map::new(), discovery));
            }
            turn.context.metrics.model_calls = calls + 1;
            reporter.begin(turn, known, Status::Thinking, &call.mask).await;
            let mut reply = match Box::pin(provider::complete(call, &self.tokens, turn)).await {
                Ok(reply) => reply,
                Err(failure) => {
                    reporter.end(None, &turn.tools, Status::Idle).await;
                    return Err(failure);
                }
            };
            let decided = decide(&reply, turn, &call.mask);
            if decided.as_ref().is_ok_and(|(result, _)| result.contains_key("responseJson")) {
                call.losses.rounded.add(&reply.message.text());
            }
            let calls_tools =
                decided.as_ref().is_ok_and(|(_, activations)| !activations.is_empty());
            // A rejected reply is reported too, because its tokens are spent.
            let status = if calls_tools { Status::ToolCalling } else { Status::Idle };
            reporter.end(Some(&reply), &turn.tools, status).await;
            turn.context.metrics.add(&reply);
            let may_correct =
                decided.is_err() && reply.check().is_ok() && corrections < CORRECTIONS_MAX;
            let rejections = may_correct
                .then(|| turn.tools.rejections(&mut reply.message, &call.mask))
                .flatten();
            turn.messages.push(reply.message);
            let Some(rejections) = rejections else { return decided };
            (known, corrections) = (turn.messages.len(), corrections + 1);
            turn.messages.push(rejections);
        }
    }
}

/// The result of a reply, and the tools that it calls: all of them, or a failure.
fn decide(
    reply: &Reply,
    turn: &Turn,
    mask: &Mask,
) -> Result<(Map<String, Value>, Vec<Activation>), Failure> {
    reply.check()?;
    let calls = reply.message.tool_calls.iter();
    let activations =
        calls.map(|it| turn.tools.activation(it, mask)).collect::<Result<Vec<_>, _>>()?;
    let (text, mut result) = (reply.message.text(), Map::new());
    if !text.is_empty() || activations.is_empty() {
        result.insert("responseText".to_owned(), text.as_str().into());
    }
    match (&turn.settings.format, parse_json(&text)) {
        (Format::Text { parses_json: false }, _) => {}
        (Format::Json { schema: expected, .. }, Ok(json))
            if !expected.is_null() && activations.is_empty() =>
        {
            if let Some(cause) = schema::violation(expected, &json)? {
                let message =
                    format!("the model's response violates its schema: {}", quote(&cause, mask));
                return Err(Failure::retryable(INVALID_RESPONSE, message));
            }
            result.insert("responseJson".to_owned(), json);
        }
        (_, Ok(json)) => drop(result.insert("responseJson".to_owned(), json)),
        (Format::Json { .. }, Err(error)) if activations.is_empty() => {
            let cause =
                if reply.finish == Finish::Length { ", as it reached the token limit" } else { "" };
            return Err(Failure::retryable(
                INVALID_RESPONSE,
                format!(
                    "the model's response is not JSON{cause} ({error}): {}",
                    quote(&text, mask)
                ),
            ));
        }
        (_, Err(_)) => {}
    }
    if reply.finish == Finish::Length {
        result.insert("isTruncated".to_owned(), true.into());
    }
    if turn.settings.includes_message {
        let message = Message { native: None, ..reply.message.clone() };
        result.insert("responseMessage".to_owned(), json!(message));
    }
    Ok((result, activations))
}

/// Models often put JSON into a Markdown code block.
fn parse_json(text: &str) -> serde_json::Result<Value> {
    let fenced = text.trim().strip_prefix("```").and_then(|it| it.strip_suffix("```"));
    serde_json::from_str(fenced.map_or(text, |it| it.trim_start_matches("json")))
}
