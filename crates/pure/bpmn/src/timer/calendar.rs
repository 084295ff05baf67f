//! Instants and the calendar, without failure: what is out of range becomes the end of the range.

use jiff::{SignedDuration, Timestamp, ZonedDateTime, tz::TimeZone};

/// The instant, or the nearest that the calendar can express. A day is kept free at both ends, so
/// that every zone can express it.
pub(crate) fn timestamp(ms: i64) -> Timestamp {
    let (first, last) = range();
    Timestamp::from_millisecond(ms.clamp(first, last)).unwrap_or(Timestamp::UNIX_EPOCH)
}

/// First and last instant that are used, in milliseconds.
pub(crate) fn range() -> (i64, i64) {
    const DAY_MS: i64 = 24 * 60 * 60 * 1000;
    (
        Timestamp::MIN.as_millisecond().saturating_add(2 * DAY_MS),
        Timestamp::MAX.as_millisecond().saturating_sub(2 * DAY_MS),
    )
}

pub(crate) fn zoned(ms: i64, zone: &TimeZone) -> ZonedDateTime {
    timestamp(ms).to_zoned_datetime(zone.clone())
}

/// Whole milliseconds, upwards: what is due at such a time is never early.
pub(crate) fn milliseconds_up(duration: SignedDuration) -> i64 {
    const MILLISECOND: i128 = 1_000_000;
    let milliseconds = -(-duration.as_nanos()).div_euclid(MILLISECOND);
    i64::try_from(milliseconds).unwrap_or(if milliseconds < 0 { i64::MIN } else { i64::MAX })
}
