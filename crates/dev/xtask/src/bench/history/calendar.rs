//! The cluster's clock during the benchmark, in hours since the first instance.

/// 2050-01-01T00:00:00Z. A fixed date makes runs repeatable, and one in the future never sets a new server's clock back.
const FIRST_MS: u64 = 2_524_608_000_000;

pub(super) const HOUR_MS: u64 = 60 * 60 * 1_000;

/// The length of the history: 30 days.
pub(super) const HOURS: u64 = 30 * 24;

/// The start of an hour, in epoch milliseconds.
pub(super) fn epoch_ms(hour: u64) -> u64 {
    FIRST_MS + hour * HOUR_MS
}

/// The start of an hour, as the API writes it.
pub(super) fn date(hour: u64) -> String {
    assert!(hour < 31 * 24, "the history fits into January");
    format!("2050-01-{:02}T{:02}:00:00.000Z", hour / 24 + 1, hour % 24)
}

/// A date of the history, rounded down to its hour. Any other text is unchanged.
pub(super) fn truncate(text: &str) -> String {
    match text.split_once(':') {
        Some((hour, _)) if hour.starts_with("2050-") => format!("{hour}:00:00.000Z"),
        _ => text.to_owned(),
    }
}
