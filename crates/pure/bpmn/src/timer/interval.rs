//! ISO-8601 durations as timers use them: years and months together with days and times.

use jiff::{Span, tz::TimeZone};

use super::{TimerError, calendar, checked, shorten};

/// A duration. Years, months, weeks and days follow the calendar of a zone; hours, minutes and
/// seconds are exact.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Interval {
    /// Years and months, in months.
    pub months: i64,
    /// Weeks and days, in days.
    pub days: i64,
    /// Hours, minutes and seconds, in milliseconds; what is finer is rounded up.
    pub time_ms: i64,
}

impl Interval {
    /// Reads `P1Y2M3W4DT5H6M7.8S`, each part optional, with a sign before the whole or before a part.
    ///
    /// # Errors
    /// When the text is not a duration.
    pub fn parse(text: &str) -> Result<Interval, TimerError> {
        let invalid = || {
            TimerError::new(format!(
                "`{}` is not an ISO-8601 duration; write it as PT30S, PT1H30M or P1DT12H",
                shorten(text)
            ))
        };
        read(checked(text)?).ok_or_else(invalid)
    }

    /// The interval after an instant. Beyond the calendar the result is the end of the calendar.
    #[must_use]
    pub fn add_to(self, from_ms: i64, zone: &TimeZone) -> i64 {
        let (first_ms, last_ms) = calendar::range();
        let limit_ms = if self.rough_ms() < 0 { first_ms } else { last_ms };
        self.checked_add_to(from_ms, zone).unwrap_or(limit_ms)
    }

    /// The first time after `after_ms` that is a number of whole intervals behind `from_ms`: the end of
    /// the month and a month later is the end of the next one. `None` beyond the calendar, and for an
    /// interval that takes no time.
    ///
    /// However many there are between, it takes some hundred additions at most.
    #[must_use]
    pub fn first_after(self, from_ms: i64, after_ms: i64, zone: &TimeZone) -> Option<i64> {
        if !self.is_positive() {
            return None;
        }
        let nth = |count: i64| self.times(count)?.checked_add_to(from_ms, zone);
        let is_after = |count: i64| nth(count).is_none_or(|nth_ms| nth_ms > after_ms);
        let (mut before, mut after) = (0, 1);
        while !is_after(after) {
            (before, after) = (after, after.saturating_mul(2));
        }
        while after - before > 1 {
            let middle = before + (after - before) / 2;
            if is_after(middle) { after = middle } else { before = middle }
        }
        nth(after)
    }

    /// Whether `at_ms` is a number of whole intervals behind `from_ms`.
    pub(super) fn reaches(self, from_ms: i64, at_ms: i64, zone: &TimeZone) -> bool {
        from_ms == at_ms || self.first_after(from_ms, at_ms.saturating_sub(1), zone) == Some(at_ms)
    }

    fn times(self, count: i64) -> Option<Interval> {
        Some(Interval {
            months: self.months.checked_mul(count)?,
            days: self.days.checked_mul(count)?,
            time_ms: self.time_ms.checked_mul(count)?,
        })
    }

    /// The interval after an instant; nothing beyond the calendar.
    fn checked_add_to(self, from_ms: i64, zone: &TimeZone) -> Option<i64> {
        let (first_ms, last_ms) = calendar::range();
        let moved_ms = if self.months == 0 && self.days == 0 {
            from_ms
        } else {
            // In turn: signs may differ, which one span cannot express.
            let months = Span::new().try_months(self.months).ok()?;
            let days = Span::new().try_days(self.days).ok()?;
            let moved = calendar::zoned(from_ms, zone).checked_add(months).ok()?.checked_add(days);
            moved.ok()?.timestamp().as_millisecond()
        };
        let moved_ms = moved_ms.checked_add(self.time_ms)?;
        (first_ms..=last_ms).contains(&moved_ms).then_some(moved_ms)
    }

    /// Whether the interval takes time: an endless cycle of an interval that takes none would never
    /// stop firing.
    #[must_use]
    pub fn is_positive(self) -> bool {
        self.rough_ms() > 0
    }

    /// Length when a month has 30 days, to compare with zero.
    fn rough_ms(self) -> i128 {
        const DAY_MS: i128 = 24 * 60 * 60 * 1000;
        (i128::from(self.months) * 30 + i128::from(self.days)) * DAY_MS + i128::from(self.time_ms)
    }
}

/// Reads a duration; nothing if the text is not one.
fn read(text: &str) -> Option<Interval> {
    // Unlike FEEL, a timer may have a decimal comma, and only its seconds have decimal places, even if they are 0.
    let text = text.replace(',', ".");
    let is_seconds = |fraction: &str| fraction.trim_start_matches(char::is_numeric) == "S";
    if !text.split('.').skip(1).all(is_seconds) {
        return None;
    }
    let duration = skep_feel::temporal::parse_duration(&text)?;
    // Rounded up, so that nothing is due early. The leading sign applies after that.
    let sign = if text.starts_with('-') { -1 } else { 1 };
    let time_ms = sign * (sign * duration.exact.as_nanos() + 999_999).div_euclid(1_000_000);
    Some(Interval {
        months: duration.months,
        days: duration.days,
        time_ms: time_ms.try_into().ok()?,
    })
}
