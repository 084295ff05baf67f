//! What an exporter was told that is the same for every system.

use std::time::Duration;

use crate::arguments::{Arguments, SettingError};
use crate::batch::BatchLimits;
use crate::filter::Filter;
use crate::limits;
use crate::masks::Masks;

/// What becomes of a record that a system will never take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnRefusal {
    /// It becomes a dead letter, and the exporter continues.
    Skip,
    /// The exporter stands in front of it until somebody acts.
    Stop,
}

/// What happens when an exporter makes the log too long.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WhenFull {
    /// Nothing is lost: at last the engine refuses new work, when the disk is full.
    Refuse,
    /// Beyond so many bytes of log it gives up what it has not exported, and says so in a record.
    Drop(u64),
}

/// See the module.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) name: String,
    /// Version of the broker, as readers of records see it.
    pub(crate) version: String,
    pub(crate) filter: Filter,
    pub(crate) masks: Masks,
    pub(crate) batch: BatchLimits,
    /// Longest time that a record waits for others to be sent with.
    pub(crate) delay: Duration,
    pub(crate) on_refusal: OnRefusal,
    /// Consecutive rejections that are still blamed on the records.
    pub(crate) rejections_in_a_row: usize,
    /// Capacity of each partition's dead-letter queue.
    pub(crate) dead_letter_bytes: u64,
    pub(crate) when_full: WhenFull,
}

impl Plan {
    /// Takes what is common out of the settings. Exporters of the field have their filter `under` a name with a dot,
    /// and the delay in seconds.
    pub(crate) fn take(
        name: &str,
        version: &str,
        arguments: &mut Arguments,
        under: &str,
        delay: Duration,
    ) -> Result<Self, SettingError> {
        let records =
            arguments.number("bulk.size", limits::BATCH_RECORDS, 1..=limits::BATCH_RECORDS_MAX)?;
        let bytes = arguments.bytes("bulk.memory-limit", limits::BATCH_BYTES as u64)?;
        let bytes = usize::try_from(bytes).unwrap_or(usize::MAX);
        if !(1..=limits::BATCH_BYTES_MAX).contains(&bytes) {
            return Err(SettingError(format!(
                "bulk.memory-limit: expected 1 to {} bytes",
                limits::BATCH_BYTES_MAX
            )));
        }
        let delay_s = arguments.read("bulk.delay", |text| {
            let seconds = text.parse::<f64>().ok().filter(|it| (0.0..=3_600.0).contains(it));
            seconds.ok_or_else(|| "expected seconds from 0 to 3600".to_owned())
        })?;
        let on_refusal = arguments.read("on-refusal", |text| match text {
            "skip" => Ok(OnRefusal::Skip),
            "stop" => Ok(OnRefusal::Stop),
            _ => Err("expected skip or stop".to_owned()),
        })?;
        let rejections_in_a_row = arguments.number(
            "rejections-in-a-row",
            limits::REJECTIONS_IN_A_ROW,
            1..=limits::REJECTIONS_IN_A_ROW_MAX,
        )?;
        let dead_letter_bytes = arguments.bytes("dead-letter-limit", limits::DEAD_LETTER_BYTES)?;
        if dead_letter_bytes > limits::DEAD_LETTER_BYTES_MAX {
            return Err(SettingError(format!(
                "dead-letter-limit: expected at most {} bytes",
                limits::DEAD_LETTER_BYTES_MAX
            )));
        }
        let log_bytes = arguments.bytes("log-limit", limits::LOG_BYTES)?;
        let when_full = arguments.read("when-full", |text| match text {
            "refuse" => Ok(WhenFull::Refuse),
            "drop" => Ok(WhenFull::Drop(log_bytes)),
            _ => Err("expected refuse or drop".to_owned()),
        })?;
        if log_bytes != limits::LOG_BYTES && !matches!(when_full, Some(WhenFull::Drop(_))) {
            tracing::warn!(exporter = name, "log-limit has no effect without when-full: drop");
        }
        Ok(Self {
            name: name.to_owned(),
            version: version.to_owned(),
            filter: Filter::take(arguments, under)?,
            masks: Masks::take(arguments),
            batch: BatchLimits { records, bytes },
            delay: delay_s.map_or(delay, Duration::from_secs_f64),
            on_refusal: on_refusal.unwrap_or(OnRefusal::Skip),
            rejections_in_a_row,
            dead_letter_bytes,
            when_full: when_full.unwrap_or(WhenFull::Refuse),
        })
    }
}
