//! Where a conversation is stored: in the agent's context, or in a document that the context refers to.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_env::{Clock, SystemClock};

use super::context::Context;
use super::conversation::Message;
use crate::cluster::documents;
use crate::data::file::File;
use crate::failure::Failure;
use crate::limits::{AGENT_CONTEXT_BYTES_MAX, CONVERSATION_BYTES_MAX};
use crate::outbound::connector::Call;
use crate::outbound::connector::input::{Input, invalid};

const TYPE: &str = "data.memory.storage.type";

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
pub(super) enum Conversation {
    InProcess { messages: Vec<Message> },
    CamundaDocument { document: Value },
}

pub(super) enum Storage {
    InProcess,
    Document { time_to_live: Option<Duration>, properties: Value },
}

/// The content of a conversation's document.
#[derive(Serialize, Deserialize)]
struct Stored {
    messages: Vec<Message>,
}

impl Storage {
    pub(super) fn read(input: &Input) -> Result<Self, String> {
        match input.text(TYPE)?.as_deref() {
            None | Some("in-process") => Ok(Self::InProcess),
            Some("camunda-document") => Ok(Self::Document {
                time_to_live: input.duration("data.memory.storage.timeToLive")?,
                properties: input.context("data.memory.storage.customProperties")?,
            }),
            Some(_) => Err(invalid(TYPE, "in-process or camunda-document")),
        }
    }
}

pub(super) async fn load(
    call: &mut Call<'_>,
    conversation: Option<Conversation>,
) -> Result<Vec<Message>, Failure> {
    let document = match conversation {
        None => return Ok(Vec::new()),
        Some(Conversation::InProcess { messages }) => return Ok(messages),
        Some(Conversation::CamundaDocument { document }) => document,
    };
    let unreadable = |cause: &dyn std::fmt::Display| {
        format!("the document with the conversation cannot be read: {cause}")
    };
    let file = call.document(&document).await;
    let file = file.map_err(|it| Failure { message: unreadable(&it.message), ..it })?;
    let stored: Stored = serde_json::from_slice(&file.content).map_err(|it| unreadable(&it))?;
    Ok(stored.messages)
}

/// The context as a variable. Each job writes a new document, because it may yet be replaced by another job.
pub(super) async fn store(
    call: &Call<'_>,
    storage: &Storage,
    mut context: Context,
    messages: Vec<Message>,
) -> Result<Value, Failure> {
    context.conversation = Some(match storage {
        Storage::InProcess => Conversation::InProcess { messages },
        Storage::Document { time_to_live, properties } => {
            let content = serde_json::to_vec(&Stored { messages }).map_err(|it| it.to_string())?;
            if content.len() > CONVERSATION_BYTES_MAX {
                return Err(format!(
                    "the conversation exceeds {CONVERSATION_BYTES_MAX} bytes; let tools return less, or documents"
                )
                .into());
            }
            let mut metadata = call.job.document_metadata();
            metadata["expiresAt"] = json!(time_to_live.map(time_in));
            metadata["customProperties"] = properties.clone();
            let file = File::new("conversation.json", "application/json", content.into());
            let document =
                documents::upload(&call.api(), &call.job.tenant_id, &file, metadata).await?;
            Conversation::CamundaDocument { document }
        }
    });
    let context = json!(context);
    if context.to_string().len() > AGENT_CONTEXT_BYTES_MAX {
        return Err(format!(
            "the agent's context exceeds {AGENT_CONTEXT_BYTES_MAX} bytes; set the input '{TYPE}' to \
             camunda-document, let tools return less, or filter the tools of MCP servers"
        )
        .into());
    }
    Ok(context)
}

/// The time after a delay, in RFC 3339.
pub(super) fn time_in(delay: Duration) -> String {
    let millis = SystemClock.now_ms().saturating_add_unsigned(delay.as_millis() as u64);
    Timestamp::from_millisecond(millis).unwrap_or(Timestamp::MAX).to_string()
}
