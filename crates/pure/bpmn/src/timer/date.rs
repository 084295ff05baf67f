//! Date-times that say where they are, and the text that clients get of them.

use jiff::civil::{self, DateTime};
use jiff::fmt::temporal::{DateTimePrinter, Pieces};
use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, ZonedDateTime};

use super::{TimerError, calendar, checked, shorten};

/// A date-time together with the zone or offset that its text names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Date {
    local: DateTime,
    offset: Offset,
    zone: TimeZone,
}

/// The instant of a date-time, see [`Date::parse`].
///
/// # Errors
/// When the text is not such a date-time.
pub fn parse_date(text: &str) -> Result<i64, TimerError> {
    Date::parse(text).map(|date| date.epoch_ms())
}

impl Date {
    /// Reads an ISO-8601 date-time, which has to say where it is: an offset (`2026-01-01T00:00:00Z`,
    /// `+01:00`), an offset and a zone (`+01:00[Europe/Berlin]`) or, as FEEL writes it, a zone
    /// (`@Europe/Berlin`).
    ///
    /// # Errors
    /// When the text is not such a date-time.
    pub fn parse(text: &str) -> Result<Date, TimerError> {
        read(checked(text)?).ok_or_else(|| {
            TimerError::new(format!(
                "`{}` is not a date-time with an offset or a zone and a year up to 9999; write it as 2026-01-31T13:00:00Z",
                shorten(text)
            ))
        })
    }

    /// Milliseconds since 1970-01-01T00:00:00Z. What is finer is rounded up: nothing is due early.
    #[must_use]
    pub fn epoch_ms(&self) -> i64 {
        let offset = SignedDuration::from_secs(i64::from(self.offset.seconds()));
        let since = self.local.duration_since(civil::date(1970, 1, 1).at(0, 0, 0, 0));
        calendar::milliseconds_up(since.saturating_sub(offset))
    }

    /// The zone or offset.
    #[must_use]
    pub fn zone(&self) -> &TimeZone {
        &self.zone
    }

    /// The date-time as clients get it: ISO-8601 with an offset and without the name of a zone, which
    /// Java, Python and JavaScript read. A text that has this form stays as it is.
    ///
    /// # Errors
    /// When the text is no date-time that says where it is, or one of a year that not all of them have.
    pub fn text_for_clients(text: &str) -> Result<String, TimerError> {
        let date = Date::parse(text)?;
        if date.local.year() < 1 {
            return Err(TimerError::new(format!(
                "`{}` is in a year that clients cannot read; use one from 1 to 9999",
                shorten(text)
            )));
        }
        let text = text.trim();
        if is_plain(text) {
            return Ok(text.to_owned());
        }
        let digits = match date.local.subsec_nanosecond() {
            0 => 0,
            fraction if fraction % 1_000_000 == 0 => 3,
            fraction if fraction % 1_000 == 0 => 6,
            _ => 9,
        };
        let print =
            |local| DateTimePrinter::new().precision(Some(digits)).datetime_to_string(local);
        let seconds = date.offset.seconds();
        if seconds % 60 != 0 {
            // Zones had such offsets long ago; not everybody reads them.
            let offset = SignedDuration::from_secs(i64::from(seconds));
            return Ok(format!("{}Z", print(&date.local.saturating_sub(offset))));
        }
        if seconds == 0 {
            return Ok(format!("{}Z", print(&date.local)));
        }
        let (sign, minutes) = (if seconds < 0 { '-' } else { '+' }, seconds.unsigned_abs() / 60);
        Ok(format!("{}{sign}{:02}:{:02}", print(&date.local), minutes / 60, minutes % 60))
    }
}

impl From<ZonedDateTime> for Date {
    fn from(date: ZonedDateTime) -> Date {
        Date { local: date.datetime(), offset: date.offset(), zone: date.time_zone().clone() }
    }
}

/// Whether a date-time is written as `2026-01-31T13:00`, with or without seconds and their fraction,
/// with `Z` or an offset like `+01:00`.
fn is_plain(text: &str) -> bool {
    let shape: String =
        text.chars().map(|part| if part.is_ascii_digit() { '0' } else { part }).collect();
    let local = ["Z", "+00:00", "-00:00"].iter().find_map(|offset| shape.strip_suffix(offset));
    let (seconds, fraction) = match local.map(|local| local.split_once('.').unwrap_or((local, "0")))
    {
        Some(("0000-00-00T00:00", "0")) => return true,
        Some(parts) => parts,
        None => return false,
    };
    seconds == "0000-00-00T00:00:00"
        && (1..=9).contains(&fraction.len())
        && fraction.bytes().all(|digit| digit == b'0')
}

fn read(text: &str) -> Option<Date> {
    // The readers below take more than ISO-8601 has: a space or `t` instead of `T`, for example.
    let is_iso = text.split_once('T').is_some_and(|(date, time)| {
        date.chars().all(|character| character.is_ascii_digit() || "+-".contains(character))
            && date.contains('-')
            && time.contains(':')
    });
    if !is_iso {
        return None;
    }
    if let Some((local, zone)) = text.split_once('@') {
        let local: Option<DateTime> = if has_offset(local) { None } else { local.parse().ok() };
        return Some(local?.to_zoned_datetime(TimeZone::get(zone).ok()?).ok()?.into());
    }
    let bracket = text.find('[');
    let before_bracket = bracket.and_then(|at| text.get(..at)).unwrap_or(text);
    if !has_offset(before_bracket) {
        return None;
    }
    if bracket.is_some() {
        return Some(text.parse::<ZonedDateTime>().ok()?.into());
    }
    let pieces = Pieces::parse(text).ok()?;
    let offset = pieces.to_numeric_offset()?;
    let local = pieces.date().to_datetime(pieces.time()?);
    Some(Date { local, offset, zone: TimeZone::fixed(offset) })
}

/// Whether the time of a date-time ends in `Z` or an offset.
fn has_offset(date_time: &str) -> bool {
    let time = date_time.split_once('T').map_or("", |(_, time)| time);
    time.ends_with(['Z', 'z']) || time.contains(['+', '-'])
}
