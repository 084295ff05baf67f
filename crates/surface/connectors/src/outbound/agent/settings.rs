//! The inputs under `data`.

use std::collections::BTreeMap;

use serde_json::Value;
use skep_bpmn::connectors::SECRETS_HEADER;

use super::conversation::{Block, Message, Role, text_of};
use super::memory::Storage;
use super::schema;
use crate::cluster::documents::DOCUMENT_KEY;
use crate::data::media;
use crate::limits::{CONTEXT_WINDOW_DEFAULT, MODEL_CALLS_DEFAULT};
use crate::outbound::connector::input::{Input, invalid};
use crate::outbound::connector::known::Names;

const USER_PROMPT: &str = "data.userPrompt.prompt";
const FORMAT: &str = "data.response.format.type";
const SCHEMA: &str = "data.response.format.schema";

pub(super) const ALIASES: Names = &[("data.memory", "maxMessages")];

pub(super) enum Format {
    Text {
        parses_json: bool,
    },
    /// The schema is an object, or null.
    Json {
        name: String,
        schema: Value,
    },
}

pub(super) struct Settings {
    pub(super) system_prompt: Option<String>,
    pub(super) storage: Storage,
    pub(super) window: usize,
    pub(super) model_calls_max: u64,
    pub(super) cancels_on_event: bool,
    pub(super) format: Format,
    pub(super) includes_message: bool,
    pub(super) includes_context: bool,
}

impl Settings {
    pub(super) fn read(input: &Input) -> Result<Self, String> {
        let schema = input.context(SCHEMA)?;
        if !schema.is_null() {
            schema::violation(&schema, &Value::Null)
                .map_err(|it| invalid(SCHEMA, &format!("a JSON Schema: {it}")))?;
        }
        let format = match input.text(FORMAT)?.as_deref() {
            None | Some("text") if !schema.is_null() => {
                return Err(invalid(FORMAT, "json, because there is a schema"));
            }
            None | Some("text") => {
                Format::Text { parses_json: input.flag("data.response.format.parseJson")? }
            }
            Some("json") => Format::Json {
                name: input.text("data.response.format.schemaName")?.unwrap_or("Response".into()),
                schema,
            },
            Some(_) => return Err(invalid(FORMAT, "text or json")),
        };
        let cancels_on_event = match input.text("data.events.behavior")?.as_deref() {
            None | Some("WAIT_FOR_TOOL_CALL_RESULTS") => false,
            Some("CANCEL_TOOL_CALLS" | "INTERRUPT_TOOL_CALLS") => true,
            Some(_) => {
                let expected = "WAIT_FOR_TOOL_CALL_RESULTS or CANCEL_TOOL_CALLS";
                return Err(invalid("data.events.behavior", expected));
            }
        };
        // The first template has both names.
        let window = input.count("data.memory.contextWindowSize")?;
        let window = window.or(input.count("data.memory.maxMessages")?);
        Ok(Self {
            system_prompt: text_of(input.get("data.systemPrompt.prompt")),
            storage: Storage::read(input)?,
            window: window.unwrap_or(CONTEXT_WINDOW_DEFAULT) as usize,
            model_calls_max: input
                .count("data.limits.maxModelCalls")?
                .unwrap_or(MODEL_CALLS_DEFAULT),
            cancels_on_event,
            format,
            includes_message: input.flag("data.response.includeAssistantMessage")?,
            includes_context: input.flag("data.response.includeAgentContext")?,
        })
    }
}

/// The user's message; `None` without text and documents.
pub(super) fn prompt(input: &Input) -> Result<Option<Message>, String> {
    const DOCUMENTS: &str = "data.userPrompt.documents";
    let mut content =
        Vec::from_iter(text_of(input.get(USER_PROMPT)).map(|text| Block::Text { text }));
    for document in media::items(input.get(DOCUMENTS)).iter().filter(|it| !it.is_null()) {
        if document.get(DOCUMENT_KEY).is_none() {
            return Err(invalid(DOCUMENTS, "a list of document references"));
        }
        content.push(Block::Document { document: document.clone() });
    }
    Ok((!content.is_empty()).then(|| Message::new(Role::User, content)))
}

/// Variables store the user prompt. `variables` has the input before the substitution of `{{secrets.NAME}}`, and a header
/// the paths at which the gateway has resolved `camunda.secrets`.
pub(super) fn reject_secret_in_prompt(
    headers: &BTreeMap<String, String>,
    variables: &Input,
    input: &Input,
) -> Result<(), &'static str> {
    let ranges =
        headers.get(SECRETS_HEADER).and_then(|it| serde_json::from_str::<Vec<Value>>(it).ok());
    let is_resolved =
        ranges.iter().flatten().any(|it| it[0][0] == "data" && it[0][1] == "userPrompt");
    let (written, mapped) = (variables.get(USER_PROMPT), input.get(USER_PROMPT));
    if is_resolved || (written != mapped && written.to_string().contains("secrets.")) {
        return Err(
            "the conversation would store the secret in the user prompt; give it to a tool instead",
        );
    }
    Ok(())
}
