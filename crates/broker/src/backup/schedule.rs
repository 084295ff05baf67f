//! Backup schedules: a fixed interval or a cron expression.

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
pub(crate) type Period = std::ops::Range<i64>;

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

    /// The period that contains this time.
    pub(crate) fn period(&self, now_ms: i64) -> Period {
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
