//! Messages and signals.

use skep_protocol::{
    Command, Key, MessageCorrelationIntent, MessageCorrelationRecord, MessageIntent, MessageRecord,
    NO_KEY, PartitionId, Payload, SignalIntent, SignalRecord, key,
};

use crate::error::{GatewayError, Result};
use crate::limits::REQUEST_TIMEOUT_DEFAULT;
use crate::service::{Call, Dispatched, Operation, Scope, validate};

impl Call {
    /// Publishes a message, whose `record` is made after authorization. The key of the event is that of the message.
    pub(crate) fn publish_message(
        self,
        record: impl FnOnce() -> Result<MessageRecord>,
    ) -> Dispatched {
        self.dispatch(Operation::PublishMessage, |scope| {
            let mut record = record()?;
            validate::name("the name of a message", &record.name)?;
            validate::text("a correlation key", &record.correlation_key)?;
            validate::text("the id of a message", &record.message_id)?;
            let partition = scope.partition_of_message(&record.correlation_key)?;
            record.tenant_id = scope.record_tenant();
            let payload = Payload::Message(MessageIntent::Publish, record);
            Ok((Some(partition), Command::new(NO_KEY, payload)))
        })
    }
}

impl Scope {
    /// Publishes a message and waits until it has correlated.
    pub(crate) async fn correlate_message(
        &self,
        record: MessageCorrelationRecord,
    ) -> Result<MessageCorrelationRecord> {
        validate::name("the name of a message", &record.name)?;
        validate::text("a correlation key", &record.correlation_key)?;
        let partition = self.partition_of_message(&record.correlation_key)?;
        let record = MessageCorrelationRecord { tenant_id: self.record_tenant(), ..record };
        let payload = Payload::MessageCorrelation(MessageCorrelationIntent::Correlate, record);
        let accepted = self.execute(partition, 0, payload).await?;
        match accepted.payload {
            Payload::MessageCorrelation(_, mut correlated) => {
                if correlated.message_key == NO_KEY {
                    correlated.message_key = accepted.key;
                }
                Ok(correlated)
            }
            _ => Err(GatewayError::unexpected_response("MESSAGE_CORRELATION CORRELATE")),
        }
    }

    /// Removes a message from the buffer.
    pub(crate) async fn delete_message(&self, key: i64) -> Result<()> {
        let payload = |_| Payload::Message(MessageIntent::Delete, MessageRecord::default());
        self.execute_by_key(key, 0, payload).await.map(drop)
    }

    fn partition_of_message(&self, correlation_key: &str) -> Result<PartitionId> {
        Ok(key::partition_of_correlation_key(correlation_key, self.gateway().hash_partitions()?))
    }

    /// Broadcasts a signal and returns its key.
    pub(crate) async fn broadcast_signal(&self, record: SignalRecord) -> Result<Key> {
        validate::name("the name of a signal", &record.signal_name)?;
        let record = SignalRecord { tenant_id: self.record_tenant(), ..record };
        let payload = Payload::Signal(SignalIntent::Broadcast, record);
        let command = Command::new(NO_KEY, payload);
        Ok(self.execute_anywhere(command, REQUEST_TIMEOUT_DEFAULT).await?.key)
    }
}
