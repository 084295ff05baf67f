//! [`RetentionPeriods`]: all periods of a broker's settings or of a rule, and their comparison.

use std::fmt;
use std::time::Duration;

use skep_protocol::{RetentionOverride, RetentionRule};

use super::{History, millis};

/// The retention periods of ended instances and of the audit log. It is displayed as the flags that set it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetentionPeriods {
    /// Of ended instances.
    pub history: History,
    /// Of audit log entries.
    pub audit_log: Duration,
}

impl From<&RetentionRule> for RetentionPeriods {
    fn from(rule: &RetentionRule) -> Self {
        let duration = |ms: i64| Duration::from_millis(ms.unsigned_abs());
        let mut history = History::from(duration(rule.default_ms));
        for RetentionOverride { tenant_id, process_id, period_ms } in &rule.overrides {
            let (overrides, id) = match (tenant_id.as_str(), process_id.as_str()) {
                ("", _) => (&mut history.of_processes, process_id),
                (_, "") => (&mut history.of_tenants, tenant_id),
                _ => {
                    (history.of_tenant_processes.entry(tenant_id.clone()).or_default(), process_id)
                }
            };
            overrides.insert(id.clone(), duration(*period_ms));
        }
        Self { history, audit_log: duration(rule.audit_log_ms) }
    }
}

impl RetentionPeriods {
    /// The rule that applies them up to a time.
    #[must_use]
    pub fn rule(&self, time_ms: i64) -> RetentionRule {
        let overrides = self.overrides().map(|(tenant, process, period)| RetentionOverride {
            tenant_id: tenant.to_owned(),
            process_id: process.to_owned(),
            period_ms: millis(period),
        });
        RetentionRule {
            time_ms,
            default_ms: millis(self.history.usual),
            audit_log_ms: millis(self.audit_log),
            overrides: overrides.collect(),
        }
    }

    /// Whether they keep anything longer than others do.
    #[must_use]
    pub fn exceeds(&self, other: &Self) -> bool {
        let named = || self.overrides().chain(other.overrides()).chain([("", "", Duration::ZERO)]);
        // The override of a tenant on one side can meet that of a process on the other.
        let tenants = named().filter(|(_, process, _)| process.is_empty());
        let crossed = tenants.flat_map(|(tenant, ..)| named().map(move |it| (tenant, it.1)));
        let is_longer = |(tenant, process)| {
            self.history.period(tenant, Some(process)) > other.history.period(tenant, Some(process))
        };
        self != other
            && (self.audit_log > other.audit_log
                || named().map(|it| (it.0, it.1)).chain(crossed).any(is_longer))
    }

    /// Tenant, process id and period; an empty name stands for all.
    fn overrides(&self) -> impl Iterator<Item = (&str, &str, Duration)> {
        let History { of_processes, of_tenants, of_tenant_processes, .. } = &self.history;
        let of_both = of_tenant_processes.iter().flat_map(|(tenant, periods)| {
            periods.iter().map(|(process, period)| (tenant.as_str(), process.as_str(), *period))
        });
        let of_processes = of_processes.iter().map(|(id, period)| ("", id.as_str(), *period));
        let of_tenants = of_tenants.iter().map(|(id, period)| (id.as_str(), "", *period));
        of_processes.chain(of_tenants).chain(of_both)
    }
}

impl fmt::Display for RetentionPeriods {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "--history {}", in_largest_unit(self.history.usual))?;
        for (tenant, process, period) in self.overrides() {
            let at = if tenant.is_empty() { "" } else { "@" };
            write!(f, ",{process}{at}{tenant}={}", in_largest_unit(period))?;
        }
        write!(f, " --audit-retention {}", in_largest_unit(self.audit_log))
    }
}

fn in_largest_unit(period: Duration) -> String {
    let ms = millis(period);
    let units = [(86_400_000, "d"), (3_600_000, "h"), (60_000, "m"), (1_000, "s")];
    let (size, unit) = units.into_iter().find(|(size, _)| ms % size == 0).unwrap_or((1, "ms"));
    format!("{}{unit}", ms / size)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn periods(default_ms: i64, overrides: &[(&str, &str, i64)]) -> RetentionPeriods {
        let overrides = overrides.iter().map(|&(tenant, process, period_ms)| RetentionOverride {
            tenant_id: tenant.to_owned(),
            process_id: process.to_owned(),
            period_ms,
        });
        let overrides = overrides.collect();
        (&RetentionRule { time_ms: 0, default_ms, audit_log_ms: 60_000, overrides }).into()
    }

    #[test]
    fn a_rule_and_the_flags_have_all_periods() {
        let all = periods(86_400_000, &[("", "a", 5), ("red", "", 2_000), ("red", "b", 7_200_000)]);
        assert_eq!(RetentionPeriods::from(&all.rule(9)), all);
        assert_eq!(all.to_string(), "--history 1d,a=5ms,@red=2s,b@red=2h --audit-retention 1m");
    }

    #[test]
    fn any_longer_period_exceeds() {
        let both = |one: &RetentionPeriods, other| (one.exceeds(&other), other.exceeds(one));
        let plain = periods(10, &[]);
        assert_eq!(both(&plain, periods(10, &[("", "a", 10)])), (false, false));
        assert_eq!(both(&plain, periods(10, &[("red", "a", 9)])), (true, false));
        assert_eq!(both(&plain, periods(9, &[("red", "", 11)])), (true, true));
        let audit_log = Duration::MAX;
        assert_eq!(both(&plain, RetentionPeriods { audit_log, ..plain.clone() }), (false, true));
        let by_process = periods(10, &[("", "a", 30)]);
        let by_tenant_too = periods(10, &[("", "a", 30), ("red", "", 20)]);
        assert_eq!(both(&by_process, by_tenant_too), (true, true), "a@red has 20 instead of 30");
    }
}
