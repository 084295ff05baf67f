//! Timestamps as text.

use jiff::Timestamp;
use jiff::tz::Offset;

/// The Gregorian calendar repeats after 400 years, which are this many milliseconds.
const CYCLE_MS: i64 = 146_097 * 86_400_000;

/// Formats epoch milliseconds as RFC 3339 in UTC.
#[must_use]
pub fn rfc3339(epoch_ms: i64) -> String {
    // `jiff` ends at the year 9999, and a due date may be later.
    let in_cycle = Timestamp::from_millisecond(epoch_ms.rem_euclid(CYCLE_MS)).unwrap_or_default();
    let time = Offset::UTC.to_datetime(in_cycle);
    let year = i64::from(time.year()) + epoch_ms.div_euclid(CYCLE_MS) * 400;
    format!("{year:04}-{:02}-{:02}T{:.3}Z", time.month(), time.day(), time.time())
}

/// Reads an RFC 3339 timestamp with any offset as epoch milliseconds, also the later years that [`rfc3339`] writes.
#[must_use]
pub fn parse_rfc3339(text: &str) -> Option<i64> {
    let (year, rest) = text.split_once('-')?;
    let year = i64::from(year.parse::<u32>().ok()?);
    let cycles = (year - 2000).max(0) / 400;
    let in_cycle: Timestamp = format!("{:04}-{rest}", year - cycles * 400).parse().ok()?;
    cycles.checked_mul(CYCLE_MS)?.checked_add(in_cycle.as_millisecond())
}

#[cfg(test)]
mod tests {
    use super::{parse_rfc3339, rfc3339};

    #[test]
    fn points_in_time_are_written_by_the_calendar() {
        for (epoch_ms, text) in [
            (0, "1970-01-01T00:00:00.000Z"),
            (-1, "1969-12-31T23:59:59.999Z"),
            (951_782_400_000, "2000-02-29T00:00:00.000Z"),
            (1_700_000_000_123, "2023-11-14T22:13:20.123Z"),
            (4_102_444_799_000, "2099-12-31T23:59:59.000Z"),
            (253_402_300_800_000, "10000-01-01T00:00:00.000Z"),
        ] {
            assert_eq!(rfc3339(epoch_ms), text);
            assert_eq!(parse_rfc3339(text), Some(epoch_ms));
        }
        assert_eq!(parse_rfc3339("1970-01-01T02:00:01+0200"), Some(1_000));
        assert_eq!(parse_rfc3339("1970-01-01T02:00:01"), None);
    }
}
