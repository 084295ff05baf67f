//! Backup schedules: a fixed interval or a cron expression.

use std::num::NonZeroU32;
use std::time::Duration;

use jiff::tz::TimeZone;
use skep_bpmn::timer::Cron;

use crate::limits;

/// The times at which backups are due. Every broker computes the same ticks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedule(Ticks);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Ticks {
    /// Multiples of this many milliseconds since the epoch.
    Every(i64),
    /// The times that match any of the expressions.
    Cron(Vec<Cron>, TimeZone),
}

/// The time from one tick to the next, in epoch milliseconds. It needs one completed backup.
pub type Period = std::ops::Range<i64>;

impl Schedule {
    /// An interval, counted from the epoch so that restarts do not shift it.
    ///
    /// # Errors
    /// When it is too short or too long.
    pub fn every(interval: Duration) -> Result<Self, String> {
        match i64::try_from(interval.as_millis()) {
            Ok(_) if interval < limits::BACKUP_SCHEDULE_POLL => {
                Err("the backup interval must be at least 1s".to_owned())
            }
            Ok(ms) => Ok(Self(Ticks::Every(ms))),
            Err(_) => Err("the backup interval is too long".to_owned()),
        }
    }

    /// A cron expression of five fields (crontab), six fields (Spring, seconds first) or a macro such as `@daily`.
    /// It is in UTC unless it starts with `CRON_TZ=ZONE`.
    ///
    /// # Errors
    /// When it is invalid or never matches.
    pub fn cron(text: &str) -> Result<Self, String> {
        let mut fields: Vec<&str> = text.split_whitespace().collect();
        let mut zone = TimeZone::UTC;
        if let Some(name) = fields.first().and_then(|it| it.strip_prefix("CRON_TZ=")) {
            zone = TimeZone::get(name)
                .map_err(|_| format!("'{name}' is not a time zone such as Europe/Berlin"))?;
            fields.remove(0);
        }
        let expressions = match fields[..] {
            // If crontab restricts both kinds of day, either may match. Spring requires both.
            [minute, hour, day, month, weekday]
                if !day.starts_with(['*', '?']) && !weekday.starts_with(['*', '?']) =>
            {
                vec![
                    format!("0 {minute} {hour} {day} {month} *"),
                    format!("0 {minute} {hour} * {month} {weekday}"),
                ]
            }
            [_, _, _, _, _] => vec![format!("0 {}", fields.join(" "))],
            [_, _, _, _, _, _] => vec![fields.join(" ")],
            [name] if Cron::parse(name).is_ok() => vec![name.to_owned()],
            _ => {
                return Err(format!(
                    "'{text}' is neither an interval such as 6h nor a cron expression such as '0 2 * * *'"
                ));
            }
        };
        let crons = expressions.iter().map(|it| Cron::parse(it).map_err(|error| error.reason));
        let schedule = Self(Ticks::Cron(crons.collect::<Result<_, _>>()?, zone));
        match schedule.next_after(0) {
            Some(_) => Ok(schedule),
            None => Err(format!("the cron expression '{text}' matches no date")),
        }
    }

    fn next_after(&self, at_ms: i64) -> Option<i64> {
        match &self.0 {
            Ticks::Every(ms) => (at_ms.div_euclid(*ms) + 1).checked_mul(*ms),
            Ticks::Cron(crons, zone) => {
                crons.iter().filter_map(|cron| cron.next_after(at_ms, zone)).min()
            }
        }
    }

    /// The longest of the next periods, in milliseconds. A cron expression may skip nights or weekends.
    pub fn longest_period_ms(&self, now_ms: i64) -> i64 {
        let ticks = || std::iter::successors(self.next_after(now_ms), |at| self.next_after(*at));
        let periods = ticks().zip(ticks().skip(1)).take(limits::BACKUP_PERIODS_SAMPLED);
        periods.map(|(from, to)| to - from).max().unwrap_or(i64::MAX)
    }

    /// The period that contains this time.
    pub fn period(&self, now_ms: i64) -> Period {
        // Cron only looks forward, so the last tick is found by bisection.
        let (mut before, mut tick) = (-1, now_ms);
        while tick - before > 1 {
            let middle = before + (tick - before) / 2;
            if self.next_after(middle).is_some_and(|next| next <= now_ms) {
                before = middle;
            } else {
                tick = middle;
            }
        }
        tick..self.next_after(now_ms).unwrap_or(i64::MAX)
    }
}

/// How the log is archived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Archiving {
    /// The longest time that a record waits for its upload.
    pub interval: Duration,
    /// Also records a restore point in every interval.
    pub is_continuous: bool,
}

/// A completed backup is kept if either rule keeps it, so the newest one is never deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// This many of the newest are kept.
    pub count: NonZeroU32,
    /// Those that started within this time are kept.
    pub age: Option<Duration>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(time: &str) -> i64 {
        format!("2026-{time}:00Z").parse::<jiff::Timestamp>().unwrap().as_millisecond()
    }

    #[test]
    fn an_interval_is_aligned_to_the_epoch() {
        let schedule = Schedule::every(Duration::from_secs(6 * 3_600)).unwrap();
        for now in [ms("03-04T06:00"), ms("03-04T09:13"), ms("03-04T12:00") - 1] {
            assert_eq!(schedule.period(now), ms("03-04T06:00")..ms("03-04T12:00"));
        }
        assert!(Schedule::every(Duration::from_millis(999)).is_err());
        assert!(Schedule::every(Duration::MAX).is_err());
    }

    #[test]
    fn cron_has_five_or_six_fields_and_a_zone() {
        // A Wednesday.
        let now = ms("03-04T09:13");
        for (text, from, to) in [
            ("0 2 * * *", "03-04T02:00", "03-05T02:00"),
            ("0 */5 * * * *", "03-04T09:10", "03-04T09:15"),
            ("@weekly", "03-01T00:00", "03-08T00:00"),
            ("CRON_TZ=Europe/Berlin 0 2 * * *", "03-04T01:00", "03-05T01:00"),
            ("0 0 3 * FRI", "03-03T00:00", "03-06T00:00"),
            ("0 0 0 13 * FRI", "02-13T00:00", "03-13T00:00"),
        ] {
            assert_eq!(Schedule::cron(text).unwrap().period(now), ms(from)..ms(to), "{text}");
        }
    }

    #[test]
    fn an_invalid_expression_is_rejected_with_its_cause() {
        for (text, cause) in [
            ("daily", "neither an interval"),
            ("", "neither an interval"),
            ("0 25 * * *", "hour"),
            ("0 0 31 4 *", "matches no date"),
            ("CRON_TZ=Mars 0 2 * * *", "time zone"),
        ] {
            let error = Schedule::cron(text).unwrap_err();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }
}
