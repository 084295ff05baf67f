//! The values of `java.time`, as ISO 8601 text.

use jiff::civil::{Date, Time};
use jiff::{SignedDuration, Timestamp};

use super::{Input, Parsed};

/// As a date variable is written, with more digits only if it has them.
pub(super) fn instant(ms: i64, nanos: i64) -> Option<String> {
    let time = Timestamp::from_nanosecond(i128::from(ms) * 1_000_000 + i128::from(nanos)).ok()?;
    Some(if nanos % 1_000_000 == 0 {
        skep_env::rfc3339(time.as_millisecond())
    } else {
        time.to_string()
    })
}

/// The local day of an instant, which is usually its midnight. The offset may be that of the other season.
pub(super) fn day(ms: i64, offset_ms: i64) -> Option<String> {
    const HOUR_MS: i64 = 3_600_000;
    let local_ms = ms.checked_add(offset_ms)?;
    let margin_ms = if local_ms % HOUR_MS == 0 { HOUR_MS } else { 0 };
    let time = Timestamp::from_millisecond(local_ms.checked_add(margin_ms)?).ok()?;
    Some(jiff::tz::Offset::UTC.to_datetime(time).date().to_string())
}

fn date(input: &mut Input<'_>) -> Parsed<Date> {
    let year = i16::try_from(input.int()?).map_err(|it| it.to_string())?;
    Date::new(year, input.byte()?.cast_signed(), input.byte()?.cast_signed())
        .map_err(|it| it.to_string())
}

/// The last part that is not zero is negated, unless that is the nanosecond.
fn time(input: &mut Input<'_>) -> Parsed<Time> {
    let (mut parts, mut is_complete) = ([0_i8; 3], false);
    for part in &mut parts {
        if !is_complete {
            let byte = input.byte()?.cast_signed();
            is_complete = byte < 0;
            *part = if is_complete { !byte } else { byte };
        }
    }
    let nanos = if is_complete { 0 } else { input.int()? };
    Time::new(parts[0], parts[1], parts[2], nanos).map_err(|it| it.to_string())
}

fn offset(input: &mut Input<'_>) -> Parsed<String> {
    let seconds = match input.byte()?.cast_signed() {
        i8::MAX => input.int()?,
        quarters => i32::from(quarters) * 900,
    };
    let (sign, total) = (if seconds < 0 { '-' } else { '+' }, seconds.unsigned_abs());
    Ok(match (total, total % 60) {
        (0, _) => "Z".to_owned(),
        (_, 0) => format!("{sign}{:02}:{:02}", total / 3600, total / 60 % 60),
        (_, rest) => format!("{sign}{:02}:{:02}:{rest:02}", total / 3600, total / 60 % 60),
    })
}

/// From the data of `java.time.Ser`, which begins with the type.
pub(super) fn text(input: &mut Input<'_>) -> Parsed<String> {
    const REGION: u8 = 7;
    let out_of_range = || "is out of range".to_owned();
    Ok(match input.byte()? {
        1 => {
            let (seconds, nanos) = (SignedDuration::from_secs(input.long()?), input.int()?);
            seconds
                .checked_add(SignedDuration::from_nanos(nanos.into()))
                .ok_or_else(out_of_range)?
                .to_string()
        }
        2 => {
            let (ms, nanos) = (input.long()?.checked_mul(1000), input.int()?);
            ms.and_then(|ms| instant(ms, nanos.into())).ok_or_else(out_of_range)?
        }
        3 => date(input)?.to_string(),
        4 => time(input)?.to_string(),
        5 => format!("{}T{}", date(input)?, time(input)?),
        6 => {
            let text = format!("{}T{}{}", date(input)?, time(input)?, offset(input)?);
            if input.byte()? == REGION {
                format!("{text}[{}]", input.short_string()?)
            } else {
                text
            }
        }
        9 => format!("{}{}", time(input)?, offset(input)?),
        10 => format!("{}T{}{}", date(input)?, time(input)?, offset(input)?),
        14 => match (input.int()?, input.int()?, input.int()?) {
            (0, 0, days) => format!("P{days}D"),
            (years, months, 0) => format!("P{years}Y{months}M"),
            (years, months, days) => format!("P{years}Y{months}M{days}D"),
        },
        _ => return Err("has an unknown type".to_owned()),
    })
}
