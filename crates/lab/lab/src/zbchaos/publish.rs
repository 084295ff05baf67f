//! `zbchaos publish`: publishes a message to a given partition.

use std::time::Duration;

use clap::Args;
use skep_client::proto::PublishMessageRequest;
use skep_protocol::key;
use skep_terminal::failure::Failure;

use super::context::Context;
use crate::target::Target;

/// The message's time to live.
const TIME_TO_LIVE: Duration = Duration::from_secs(3_600);

/// Candidates for one-character correlation keys.
const KEYS: std::ops::RangeInclusive<u8> = b'0'..=b'~';

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos publish --partitionId 3")]
pub(super) struct PublishArgs {
    /// Target partition
    #[arg(long = "partitionId", value_name = "N", default_value_t = 1)]
    partition: u32,

    /// Message name
    #[arg(long = "msgName", value_name = "NAME", default_value = "msg")]
    name: String,
}

impl PublishArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let client = context.client().await?;
        let partitions = partitions(context).await?;
        let correlation_key = correlation_key(self.partition, partitions).ok_or_else(|| {
            Failure::Usage(format!(
                "no correlation key maps to partition {}: messages are routed to {partitions} \
                 partitions",
                self.partition
            ))
        })?;
        let request = PublishMessageRequest::new(context.run.name(&self.name), correlation_key)
            .with_time_to_live(TIME_TO_LIVE);
        let key = client.publish_message(request).await?.key;
        let partition = partition_of(key);
        context.info(&format!(
            "Message was sent and returned key {key}, which corresponds to partition: {partition}"
        ))?;
        if partition != self.partition {
            return Err(Failure::Answer(format!(
                "the message was routed to partition {partition}, not to {}",
                self.partition
            )));
        }
        Ok(())
    }
}

/// How many partitions messages are spread over.
async fn partitions(context: &Context) -> Result<u32, Failure> {
    let routed = match context.target {
        Target::Local(_) | Target::Kubernetes(_) => {
            context.target.status().ok().map(|it| it.routing.message_correlation.partition_count)
        }
        Target::Remote(..) => None,
    };
    match routed.filter(|count| *count > 0) {
        Some(count) => Ok(count),
        None => Ok(context.topology().await?.partitions),
    }
}

/// The first one-character key that routes to a partition.
fn correlation_key(partition: u32, partitions: u32) -> Option<String> {
    if partitions == 0 {
        return None;
    }
    let mut texts = KEYS.clone().map(|code| char::from(code).to_string());
    texts.find(|text| key::partition_of_correlation_key(text, partitions) == partition)
}

/// The partition encoded in a client-visible key.
pub(crate) fn partition_of(key: i64) -> u32 {
    key::partition_of(u64::try_from(key).unwrap_or(key::NO_KEY))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_lead_where_the_original_says() {
        for count in [1, 2, 3, 4, 6, 8] {
            assert_eq!(correlation_key(1, count).as_deref(), Some("0"), "{count}");
        }
        assert_eq!(correlation_key(3, 3).as_deref(), Some("2"));
        assert_eq!(correlation_key(4, 4).as_deref(), Some("3"));
        assert_eq!(correlation_key(4, 3), None);
        assert_eq!(correlation_key(1, 0), None);
    }

    #[test]
    fn a_key_names_its_partition() {
        assert_eq!(partition_of(2_251_799_813_685_249), 1);
        assert_eq!(partition_of(3 << 51), 3);
    }
}
