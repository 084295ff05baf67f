//! Why a buffered message has not correlated.
//!
//! The reasons come from the state of all partitions (`skep_engine::read::Diagnosis`). The history adds what the state has
//! forgotten: the instances that took the message, and subscriptions that are closed. A source that does not respond is
//! reported as a problem, because its outage may be the very cause.

mod wording;

use serde::Deserialize;
use serde_json::{Value, json};
use skep_broker_api::read::{
    Deliveries, Reason, ReasonCode, Reasons, Recipient, StateQuery, StateResult,
};
use skep_protocol::{MessageRecord, NO_KEY, permission, tenant_or_default};
use skep_rest_model::Key;
use skep_rest_model::buffered_messages::{MessageExplanation, MessageReason, MessageRecipient};
use skep_view::entity::{MESSAGE_CORRELATIONS, MESSAGE_SUBSCRIPTIONS, PROCESS_INSTANCES};
use skep_view::{Entity, Values};

use super::state::buffered_messages::row;
use super::{ViewSearch, parse_row};
use crate::error::{GatewayError, Result};
use crate::json::{non_empty, optional_key, saturate, tenant};
use crate::limits::{REQUEST_TIMEOUT_DEFAULT, SEARCH_WINDOW_MAX};
use crate::service::Scope;

/// The fields that correlations, subscriptions and process instances have in the history.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct HistoryRow {
    process_definition_id: Option<String>,
    process_instance_key: Option<Key>,
    element_id: Option<String>,
    element_instance_key: Option<Key>,
}

impl HistoryRow {
    fn recipient(&self, message: &MessageRecord, is_suspended: bool) -> Recipient {
        Recipient {
            process_instance_key: self
                .process_instance_key
                .map_or(NO_KEY, |it| it.0.cast_unsigned()),
            is_suspended,
            element_id: self.element_id.clone().unwrap_or_default(),
            ..process(message, self.process_definition_id.as_deref().unwrap_or_default())
        }
    }
}

/// A process that has taken, or waited for, this message.
fn process(message: &MessageRecord, bpmn_process_id: &str) -> Recipient {
    Recipient {
        bpmn_process_id: bpmn_process_id.to_owned(),
        message_name: message.name.clone(),
        correlation_key: message.correlation_key.clone(),
        tenant_id: message.tenant_id.clone(),
        ..Recipient::default()
    }
}

impl Scope {
    /// Explains the message with this key, from what the caller may read.
    pub(crate) async fn explain_message(&self, key: i64) -> Result<MessageExplanation> {
        let diagnosis = *self.diagnose_message(key).await?;
        let (mut deliveries, mut reasons) = (diagnosis.deliveries, diagnosis.reasons);
        let mut problems = Vec::new();
        if deliveries.message.is_correlated {
            let receivers = self.receivers(key).await.unwrap_or_else(|error| {
                problems.push(format!(
                    "The instances that took the message, and whether they are suspended, are unknown: {}",
                    error.message
                ));
                Vec::new()
            });
            add_correlations(&mut reasons, &mut deliveries, &receivers);
        }
        let is_complete = self.add_subscribers(&deliveries, &mut reasons, &mut problems).await?;
        let message = &deliveries.message.record;
        if is_complete && !reasons.items.iter().any(|it| wording::is_of_match(it.code())) {
            match self.closed_subscription(message).await {
                Ok(Some(closed)) => {
                    reasons
                        .add(ReasonCode::SubscriptionClosed, || closed.recipient(message, false));
                }
                Ok(None) => {}
                Err(error) => problems
                    .push(format!("Closed subscriptions were not checked: {}", error.message)),
            }
            let with_name = [ReasonCode::SimilarCorrelationKey, ReasonCode::OtherCorrelationKey];
            if with_name.into_iter().all(|code| reasons.get(code).is_none()) {
                reasons.append(without_example(ReasonCode::NoSubscription));
            }
        }
        let read = [permission!(ProcessDefinition: ReadProcessInstance)];
        Ok(MessageExplanation {
            message: row(&deliveries.message, None),
            reasons: reasons.items.iter().map(|it| reason(it, message)).collect(),
            is_restricted: self.rights().is_some_and(|it| !it.covers_all(&read)),
            problems,
        })
    }

    /// Adds the reasons of every partition's subscriptions. False if one did not respond.
    async fn add_subscribers(
        &self,
        deliveries: &Deliveries,
        reasons: &mut Reasons,
        problems: &mut Vec<String>,
    ) -> Result<bool> {
        let query = StateQuery::MessageSubscribers(Box::new(deliveries.clone()));
        let results = self.read_all_partitions(query, REQUEST_TIMEOUT_DEFAULT).await?;
        let before = problems.len();
        for (partition, result) in (1..).zip(results) {
            match result {
                Ok(StateResult::MessageSubscribers(found)) => reasons.append(found),
                Ok(_) => return Err(GatewayError::unexpected_response("a search")),
                Err(error) => problems.push(format!(
                    "The subscriptions of partition {partition} were not checked: {}",
                    error.message
                )),
            }
        }
        Ok(problems.len() == before)
    }

    /// The correlations of a message, each with whether its instance is suspended.
    async fn receivers(&self, key: i64) -> Result<Vec<(HistoryRow, bool)>> {
        let page = json!({"limit": SEARCH_WINDOW_MAX});
        let request = json!({"filter": {"messageKey": key.to_string()}, "page": page});
        let correlations = self.history_rows(&MESSAGE_CORRELATIONS, &request).await?;
        let keys: Vec<Key> = correlations.iter().filter_map(|it| it.process_instance_key).collect();
        if keys.is_empty() {
            return Ok(Vec::new());
        }
        let filter = json!({"processInstanceKey": {"$in": keys}, "state": "SUSPENDED"});
        let request = json!({"filter": filter, "page": page});
        let suspended = self.history_rows(&PROCESS_INSTANCES, &request).await?;
        let with_suspension = |correlation: HistoryRow| {
            let key = correlation.process_instance_key;
            (correlation, suspended.iter().any(|it| it.process_instance_key == key))
        };
        Ok(correlations.into_iter().map(with_suspension).collect())
    }

    /// The last subscription that would have taken the message.
    async fn closed_subscription(&self, message: &MessageRecord) -> Result<Option<HistoryRow>> {
        if message.correlation_key.is_empty() {
            return Ok(None);
        }
        let request = json!({
            "filter": {
                "messageName": message.name,
                "correlationKey": message.correlation_key,
                "tenantId": tenant_or_default(&message.tenant_id),
                "messageSubscriptionState": {"$in": ["CORRELATED", "DELETED"]},
            },
            "sort": [{"field": "lastUpdatedDate", "order": "DESC"}],
            "page": {"limit": 1},
        });
        Ok(self.history_rows(&MESSAGE_SUBSCRIPTIONS, &request).await?.pop())
    }

    async fn history_rows(
        &self,
        entity: &'static Entity,
        request: &Value,
    ) -> Result<Vec<HistoryRow>> {
        let search = ViewSearch::read(entity, request, Values::Cut)?;
        let page = self.search_view(&search).await?.complete()?;
        page.items().map(parse_row).collect()
    }
}

/// Adds a reason for each process that has taken the message, with its instance if the history has that.
fn add_correlations(
    reasons: &mut Reasons,
    deliveries: &mut Deliveries,
    receivers: &[(HistoryRow, bool)],
) {
    let message = &deliveries.message.record;
    let in_flight = reasons.get(ReasonCode::Delivering).into_iter().flat_map(|it| &it.examples);
    let mut known: Vec<String> = in_flight.map(|it| it.bpmn_process_id.clone()).collect();
    for (receiver, is_suspended) in receivers {
        let code =
            if *is_suspended { ReasonCode::InstanceSuspended } else { ReasonCode::Correlated };
        reasons.add(code, || receiver.recipient(message, *is_suspended));
        known.extend(receiver.process_definition_id.clone());
        deliveries.receivers.extend(receiver.element_instance_key.map(|it| it.0.cast_unsigned()));
    }
    for id in deliveries.correlated.iter().filter(|id| !known.contains(id)) {
        reasons.add(ReasonCode::Correlated, || process(message, id));
    }
    // The caller may read none of the processes.
    if known.is_empty() && deliveries.correlated.is_empty() {
        reasons.append(without_example(ReasonCode::Correlated));
    }
}

fn without_example(code: ReasonCode) -> Reasons {
    Reasons { items: vec![Reason { code: code.into(), ..Reason::default() }] }
}

fn reason(reason: &Reason, message: &MessageRecord) -> MessageReason {
    let example = |it: &Recipient| MessageRecipient {
        process_definition_id: it.bpmn_process_id.clone(),
        process_instance_key: optional_key(it.process_instance_key),
        is_suspended: it.is_suspended,
        element_id: non_empty(&it.element_id),
        message_name: it.message_name.clone(),
        correlation_key: non_empty(&it.correlation_key),
        business_id: non_empty(&it.business_id),
        tenant_id: tenant(&it.tenant_id),
        differences: it.differences.clone(),
    };
    MessageReason {
        code: reason.code().name().to_owned(),
        description: wording::describe(reason, message),
        count: saturate(reason.count),
        examples: reason.examples.iter().map(example).collect(),
    }
}
