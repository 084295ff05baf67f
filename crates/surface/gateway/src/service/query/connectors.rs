//! The connectors of a process definition, and whether anything serves them.

use serde_json::Value;
use skep_bpmn::connectors::{EMAIL_INBOUND, EMAIL_UNCHECKED, Usage, WEBHOOK, usages};
use skep_rest_model::Items;
use skep_rest_model::connectors::Connector;
use skep_view::entity::PROCESS_DEFINITIONS;

use super::workers::connected;
use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::limits::CONSOLE_QUERY_TIMEOUT;
use crate::service::Scope;

impl Scope {
    /// A process definition, and the elements of its process that have a connector.
    pub(in crate::service) async fn connector_usages(
        &self,
        definition_key: i64,
    ) -> Result<(Value, Vec<Usage>)> {
        let definition: Value =
            serde_json::from_str(&self.get(&PROCESS_DEFINITIONS, definition_key).await?)
                .unwrap_or_default();
        let file = self.definition_file(&PROCESS_DEFINITIONS, definition_key).await?;
        let parsed =
            tokio::task::spawn_blocking(move || usages(&skep_text::xml(&file).unwrap_or_default()));
        let mut usages = parsed.await.map_err(GatewayError::internal)?;
        usages.retain(|it| definition["processDefinitionId"] == it.process_id);
        Ok((definition, usages))
    }

    /// A type is served if a worker has polled for it lately. Skep's webhook listener polls for its type too.
    pub(crate) async fn connectors(&self, definition_key: i64) -> Result<Json> {
        let (definition, usages) = self.connector_usages(definition_key).await?;
        let brokers = if usages.is_empty() {
            Default::default()
        } else {
            self.gateway().node().broker_reports(CONSOLE_QUERY_TIMEOUT).await
        };
        let has_inbound = usages.iter().any(|it| it.inbound.is_some());
        let workers = connected(brokers.values().flatten());
        let problems = match self.gateway().inner.webhook_problems.get() {
            Some(find) if has_inbound => find(definition_key).await,
            // The report of a runtime that has stopped says nothing.
            None if has_inbound && workers.contains_key(WEBHOOK) => {
                let reported = self.reported_webhook_problems(&definition).await?;
                let mail = usages.iter().filter(|it| it.connector_type == EMAIL_INBOUND);
                let unchecked =
                    mail.map(|it| (it.place.element_id.clone(), EMAIL_UNCHECKED.to_owned()));
                reported.unwrap_or_else(|| unchecked.collect())
            }
            _ => Default::default(),
        };
        let item = |usage: &Usage| {
            let problem = problems.get(&usage.place.element_id).filter(|it| !it.is_empty());
            Connector {
                element_id: usage.place.element_id.clone(),
                r#type: usage.connector_type.clone(),
                direction: if usage.inbound.is_some() { "INBOUND" } else { "OUTBOUND" }.to_owned(),
                is_served: problem.is_none() && workers.contains_key(&*usage.connector_type),
                advice: problem.cloned().unwrap_or_else(|| usage.advice()),
                is_misconfigured: problem.is_some(),
            }
        };
        Ok(Json::of(&Items { items: usages.iter().map(item).collect() }))
    }
}
