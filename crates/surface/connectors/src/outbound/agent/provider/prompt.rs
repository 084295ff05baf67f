//! The input of a model call, independent of the wire format.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;

use super::settings::Provider;
use crate::data::file::File;
use crate::data::media;
use crate::failure::Failure;
use crate::outbound::agent::Turn;
use crate::outbound::agent::conversation::{self, Block, Medium, Message};
use crate::outbound::agent::settings::Format;
use crate::outbound::agent::tools::Tool;
use crate::outbound::connector::Call;

/// A block of a message, with its document loaded.
pub(super) enum Part {
    Text(String),
    Image { media_type: String, base64: String },
    Pdf { name: String, base64: String },
}

pub(super) struct Prompt<'a> {
    pub(super) provider: &'a Provider,
    pub(super) system: Option<&'a str>,
    pub(super) messages: Vec<(&'a Message, Vec<Part>)>,
    pub(super) tools: &'a [Tool],
    pub(super) format: &'a Format,
}

impl<'a> Prompt<'a> {
    /// The context window of the conversation, with its documents loaded.
    pub(super) async fn load(call: &mut Call<'_>, turn: &'a Turn) -> Result<Self, Failure> {
        let Turn { settings, provider, tools, messages, .. } = turn;
        let mut prompt = Self {
            provider,
            system: settings.system_prompt.as_deref(),
            messages: Vec::new(),
            tools: &tools.offered,
            format: &settings.format,
        };
        for message in conversation::window(messages, settings.window) {
            let mut parts = Vec::new();
            for block in &message.content {
                match block {
                    Block::Text { text } => parts.push(Part::Text(text.clone())),
                    Block::Document { document } => {
                        parts.extend(parts_of(call.document(document).await?)?)
                    }
                }
            }
            prompt.messages.push((message, parts));
        }
        Ok(prompt)
    }

    /// The message as the provider sent it, unless the wire format has changed since.
    pub(super) fn native<'m>(&self, message: &'m Message) -> Option<&'m Value> {
        let native = message.native.as_ref();
        native.filter(|it| it.format == self.provider.wire.name()).map(|it| &it.value)
    }
}

/// A document, after its name, by which the model can match it with a reference.
fn parts_of(File { name, media_type, content }: File) -> Result<[Part; 2], String> {
    let (essence, parameters) = media_type.split_once(';').unwrap_or((&media_type, ""));
    let part = match Medium::of(essence) {
        Some(Medium::Text) => {
            let charset = parameters.split_once("charset=").unwrap_or_default().1;
            let decoded = media::decode(&content, charset.split(';').next().unwrap_or_default());
            let text = decoded.exact().ok_or_else(|| {
                format!(
                    "the document '{name}' is not valid text in its charset, by default UTF-8; name the right one in \
                     its content type"
                )
            })?;
            Part::Text(if text.trim().is_empty() {
                "(empty)".to_owned()
            } else {
                text.into_owned()
            })
        }
        Some(Medium::Image) => Part::Image {
            media_type: essence.trim().to_ascii_lowercase().replace("/jpg", "/jpeg"),
            base64: BASE64_STANDARD.encode(&content),
        },
        Some(Medium::Pdf) => {
            Part::Pdf { name: name.clone(), base64: BASE64_STANDARD.encode(&content) }
        }
        None => {
            return Err(format!(
                "the document '{name}' is {essence}, and a model reads only text, PDF, JPEG, PNG, GIF and WebP; \
                 leave it out"
            ));
        }
    };
    Ok([Part::Text(format!("Document '{name}':")), part])
}
