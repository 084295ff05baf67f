//! Correlation of inbound events: creates a process instance, or publishes or correlates a message.

use std::time::Duration;

use serde_json::{Value, json};

use super::Definition;
use super::properties::{Properties, constant, missing};
use crate::cluster::api::{Api, ApiError};
use crate::cluster::documents;
use crate::data::created::Created;
use crate::data::feel::{self, Feel, ResultMapping, Scope};
use crate::data::media;
use crate::limits::WEBHOOK_TIMEOUT;

pub(crate) struct Correlation {
    condition: Option<Feel>,
    pub(crate) consumes_unmatched: bool,
    result: ResultMapping,
    /// `None` for a plain start event.
    message_name: Option<String>,
    key: Option<Feel>,
    message_id: Option<Feel>,
    time_to_live: Duration,
    is_synchronous: bool,
    /// The text of the result expression.
    mapping: String,
}

/// A request to the cluster.
#[derive(PartialEq)]
pub(crate) struct Command {
    pub(crate) path: &'static str,
    pub(crate) body: Value,
}

impl Command {
    /// Deletes the new documents whose id is in none of its variables.
    pub(crate) async fn delete_unused(&self, api: &Api, created: &Created) {
        if !created.references().is_empty() {
            documents::delete(api, &created.unreferenced(&self.body.to_string())).await;
        }
    }
}

impl Correlation {
    pub(crate) fn read(properties: &mut Properties<'_>) -> Result<Self, String> {
        let inbound = properties.inbound;
        // What the cluster stores keeps its placeholders.
        let mut stored = Properties::new(inbound, None);
        let message_name = inbound
            .message_name
            .as_deref()
            .map(|it| constant("the message name", it))
            .transpose()?;
        let key = stored.expression(&["correlationKeyExpression"])?;
        let mode = properties.choice("correlationRequired", &["", "required", "notRequired"])?;
        if !inbound.starts_instance && message_name.is_none() {
            return Err("the element needs a message".to_owned());
        }
        // The Modeler also saves start events that have `required` and no key.
        if key.is_none() && !inbound.starts_instance {
            return Err(missing("correlationKeyExpression"));
        }
        let mappings = ["resultExpression", "inbound.variableMapping"];
        Ok(Self {
            mapping: mappings
                .iter()
                .filter_map(|it| inbound.properties.get(*it))
                .cloned()
                .collect(),
            condition: properties
                .expression(&["activationCondition", "inbound.activationCondition"])?,
            consumes_unmatched: properties.flag("consumeUnmatchedEvents")?,
            result: ResultMapping {
                variable: stored.text("resultVariable")?,
                expression: stored.expression(&mappings)?,
            },
            message_name: message_name.as_ref().map(media::plain),
            key: key.filter(|_| !inbound.starts_instance || mode != "notRequired"),
            message_id: stored.expression(&["messageIdExpression"])?,
            time_to_live: feel::duration(
                "messageTtl",
                properties.text("messageTtl")?.as_deref().unwrap_or("PT1H"),
            )?,
            is_synchronous: properties.flag("synchronousResponse")?,
        })
    }

    /// For a source of events that takes no response.
    pub(crate) fn asynchronous(self) -> Self {
        Self { is_synchronous: false, ..self }
    }

    pub(crate) fn has_message(&self) -> bool {
        self.message_name.is_some()
    }

    /// Whether this entry of an event can become a variable.
    pub(crate) fn may_map(&self, entry: &str) -> bool {
        self.result.variable.is_some()
            || [entry, "response"].iter().any(|it| self.mapping.contains(it))
    }

    pub(crate) fn is_activated(&self, event: &Scope) -> Result<bool, String> {
        self.condition.as_ref().map_or(Ok(true), |it| Ok(it.evaluate(event)? == true))
    }

    pub(crate) fn key(&self, event: &Scope) -> Result<Option<String>, String> {
        match self.key.as_ref().map(|it| it.evaluate(event)).transpose()? {
            key @ (None | Some(Value::String(_) | Value::Number(_))) => {
                Ok(key.as_ref().map(media::plain))
            }
            Some(_) => {
                Err("correlationKeyExpression finds no string or number in the event".to_owned())
            }
        }
    }

    /// The command with previews of the documents that the result expression creates.
    pub(crate) fn preview(
        &self,
        definition: &Definition,
        event: &Value,
    ) -> Result<Command, String> {
        self.command(definition, event, &Created::default())
    }

    /// Stores the documents that the result expression creates, for [`Self::command`].
    pub(crate) async fn create_documents(
        &self,
        api: &Api,
        definition: &Definition,
        event: &Value,
        created: &Created,
    ) -> Result<(), ApiError> {
        if !self.result.creates_documents() {
            return Ok(());
        }
        // This evaluation only collects the files. The command reports a failure.
        let _ = self.result.apply(event, created);
        let metadata = json!({"processDefinitionId": definition.process_definition_id});
        documents::create(api, &definition.tenant_id, created, &metadata).await
    }

    pub(crate) fn command(
        &self,
        definition: &Definition,
        event: &Value,
        created: &Created,
    ) -> Result<Command, String> {
        let mut body = json!({"tenantId": definition.tenant_id});
        body["variables"] = self.result.apply(event, created)?.into();
        let Some(name) = &self.message_name else {
            body["processDefinitionKey"] = json!(definition.process_definition_key);
            if self.is_synchronous {
                (body["awaitCompletion"], body["requestTimeout"]) =
                    (json!(true), json!(WEBHOOK_TIMEOUT.as_millis()));
            }
            return Ok(Command { path: "/v2/process-instances", body });
        };
        body["name"] = json!(name);
        let scope = Scope::of(event);
        if let Some(key) = self.key(&scope)? {
            body["correlationKey"] = key.into();
        }
        if self.is_synchronous {
            return Ok(Command { path: "/v2/messages/correlation", body });
        }
        let id = self.message_id.as_ref().map(|it| it.evaluate(&scope)).transpose()?;
        body["messageId"] = id.filter(|it| !it.is_null()).as_ref().map(media::plain).into();
        body["timeToLive"] = json!(self.time_to_live.as_millis());
        Ok(Command { path: "/v2/messages/publication", body })
    }
}

#[cfg(test)]
mod tests {
    use skep_bpmn::connectors::Inbound;

    use super::*;

    #[test]
    fn only_a_start_event_needs_no_key() {
        let read = |starts_instance: bool| {
            let properties = [("correlationRequired".to_owned(), "required".to_owned())].into();
            let inbound =
                Inbound { starts_instance, message_name: Some("m".to_owned()), properties };
            Correlation::read(&mut Properties::new(&inbound, None)).map(|it| it.key.is_some())
        };
        assert_eq!(read(true), Ok(false));
        assert_eq!(read(false), Err(missing("correlationKeyExpression")));
    }
}
