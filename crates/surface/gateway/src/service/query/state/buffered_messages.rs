//! Buffered messages. Only the engine's state has them.

use skep_broker_api::read::{
    BufferedMessage, BufferedMessageField as Of, Diagnosis, StateQuery, StateResult,
};
use skep_protocol::NO_KEY;
use skep_rest_model::buffered_messages as model;
use skep_search::{Field, FieldKind as Kind};

use super::{StateEntity, queried_as};
use crate::error::{GatewayError, Result};
use crate::json::{Json, MessagePack, non_empty, tenant, time};
use crate::limits::{CLOCK_MS_MAX, REQUEST_TIMEOUT_DEFAULT};
use crate::service::Scope;
use crate::service::query::not_found;

impl StateEntity for BufferedMessage {
    fn fields() -> Vec<Field> {
        vec![
            Field::new("messageKey", Of::MessageKey as i32, Kind::Key),
            Field::new("name", Of::Name as i32, Kind::Text),
            Field::new("correlationKey", Of::CorrelationKey as i32, Kind::Text),
            Field::new("similarCorrelationKey", Of::SimilarCorrelationKey as i32, Kind::Text)
                .only_filters(),
            Field::new("messageId", Of::MessageId as i32, Kind::Text),
            Field::new("businessId", Of::BusinessId as i32, Kind::Text),
            Field::new("isCorrelated", Of::IsCorrelated as i32, Kind::Boolean).only_filters(),
            Field::new("publicationDate", Of::PublicationDate as i32, Kind::Time),
            Field::new("expirationDate", Of::ExpirationDate as i32, Kind::Time),
            Field::new("tenantId", Of::TenantId as i32, Kind::Text),
        ]
    }

    fn partition_local() -> &'static [&'static str] {
        &["messageKey"]
    }

    queried_as!(BufferedMessages);

    fn json(&self) -> Json {
        Json::of(&row::<Json>(self, None))
    }
}

/// A message in a response.
pub(in crate::service) fn row<V: Default>(
    message: &BufferedMessage,
    variables: Option<V>,
) -> model::BufferedMessage<V> {
    let record = &message.record;
    model::BufferedMessage {
        message_key: message.key.into(),
        name: record.name.clone(),
        correlation_key: non_empty(&record.correlation_key),
        message_id: non_empty(&record.message_id),
        business_id: non_empty(&record.business_id),
        is_correlated: message.is_correlated,
        publication_date: message.publication_ms().map(time),
        // Publishers pass the largest time to live for "never", which RFC 3339 cannot express.
        expiration_date: (record.deadline_ms <= CLOCK_MS_MAX).then(|| time(record.deadline_ms)),
        tenant_id: tenant(&record.tenant_id),
        variables,
    }
}

impl Scope {
    /// The message with this key, with its variables.
    pub(crate) async fn buffered_message(&self, key: i64) -> Result<Json> {
        let diagnosis = self.diagnose_message(key).await?;
        let variables = Some(MessagePack(&diagnosis.variables));
        Json::transcoding(&row(&diagnosis.deliveries.message, variables))
    }

    /// What the partition of a message knows about it.
    pub(in crate::service) async fn diagnose_message(&self, key: i64) -> Result<Box<Diagnosis>> {
        const GONE: &str =
            "it may have expired or been deleted, and one without a time to live is never buffered";
        let (partition, key) = self.gateway().locate(key)?;
        let query = StateQuery::MessageDiagnosis(key);
        match self.read_state(partition, query, REQUEST_TIMEOUT_DEFAULT).await? {
            StateResult::MessageDiagnosis(it) if it.deliveries.message.key != NO_KEY => Ok(it),
            StateResult::MessageDiagnosis(_) => Err(not_found("a buffered message", key, GONE)),
            _ => Err(GatewayError::unexpected_response("a message")),
        }
    }
}
