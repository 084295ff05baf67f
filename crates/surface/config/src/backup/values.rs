//! The syntax of backup URLs, schedules and retentions.

use std::num::NonZeroU32;
use std::time::Duration;

use skep_broker_api::limits::BACKUP_SCHEDULE_POLL;
use skep_broker_api::{Retention, Schedule};

use crate::values::Value;

/// A duration as `6h`, or in ISO 8601 as `PT6H` or `P7D`.
fn duration(text: &str) -> Option<Duration> {
    if !text.starts_with(['P', 'p']) {
        return Duration::parse(text).ok();
    }
    let span: jiff::Span = text.parse().ok()?;
    span.to_duration(jiff::SpanRelativeTo::days_are_24_hours()).ok()?.try_into().ok()
}

/// An interval, a cron expression or `none`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BackupSchedule(pub Option<Schedule>);

impl Value for BackupSchedule {
    fn parse(text: &str) -> Result<Self, String> {
        let text = text.trim();
        if text.is_empty() || text.eq_ignore_ascii_case("none") {
            return Ok(Self(None));
        }
        duration(text)
            .map_or_else(|| Schedule::cron(text), Schedule::every)
            .map(|it| Self(Some(it)))
    }
}

/// A duration of at least a second.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BackupInterval(pub Duration);

impl Value for BackupInterval {
    fn parse(text: &str) -> Result<Self, String> {
        let interval = duration(text.trim()).filter(|it| *it >= BACKUP_SCHEDULE_POLL);
        interval.map(Self).ok_or_else(|| {
            format!("'{text}' is not a duration of at least 1s, such as 30s or PT5M")
        })
    }
}

/// A count, an age or both: `7`, `30d`, `30d,7`.
impl Value for Retention {
    fn parse(text: &str) -> Result<Self, String> {
        let (mut count, mut age) = (None, None);
        for part in text.split(',').map(str::trim) {
            match (part.parse::<NonZeroU32>(), duration(part)) {
                (Ok(number), _) if count.is_none() => count = Some(number),
                (_, Some(time)) if age.is_none() && !time.is_zero() => age = Some(time),
                _ => {
                    return Err(format!(
                        "'{text}' is not a number of backups from 1, an age such as 30d, or both as 30d,7"
                    ));
                }
            }
        }
        Ok(Self { count: count.unwrap_or(NonZeroU32::MIN), age })
    }
}
