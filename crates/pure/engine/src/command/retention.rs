//! RETENTION UPDATE: sets the retention periods of the partition's history, and how far expiry has come.
//!
//! The engine deletes nothing; the views do. A view may skip events, so each has all the rules that still matter.

use skep_protocol::{NO_KEY, Payload, RetentionIntent, RetentionRecord, RetentionRule};

use super::rejection::{Verdict, invalid_argument};
use crate::context::Context;
use crate::limits::RETENTION_RULES_MAX;

pub(super) fn update(context: &mut Context<'_>, value: &RetentionRecord) -> Verdict {
    let is_valid =
        |it: &RetentionRule| it.instance_periods_ms().chain([it.audit_log_ms]).all(|it| it >= 0);
    let rule = match value.rules.as_slice() {
        [rule] if is_valid(rule) => rule,
        _ => return Err(invalid_argument("Expected one retention rule without negative periods")),
    };
    let mut record = context.state.retention();
    // Otherwise the sender has missed an update, and the event repeats that for its view.
    if value.sequence == record.sequence + 1 {
        record.sequence = value.sequence;
        add(&mut record.rules, rule);
    }
    context.accept(NO_KEY, Payload::Retention(RetentionIntent::Updated, record));
    Ok(())
}

fn add(rules: &mut Vec<RetentionRule>, new: &RetentionRule) {
    // After a clock was set back, a rule from the future would expire new rows.
    rules.iter_mut().for_each(|it| it.time_ms = it.time_ms.min(new.time_ms));
    rules.retain(|old| !subsumes(new, old));
    rules.push(new.clone());
    rules.drain(..rules.len().saturating_sub(RETENTION_RULES_MAX));
}

/// Whether a rule is sure to expire all that an earlier one does.
fn subsumes(new: &RetentionRule, old: &RetentionRule) -> bool {
    let cutoff = |rule: &RetentionRule, period_ms| rule.time_ms.saturating_sub(period_ms);
    let of_instances = if new.overrides == old.overrides {
        cutoff(new, new.default_ms) >= cutoff(old, old.default_ms)
    } else {
        old.instance_periods_ms().all(|it| new.oldest_kept_ms() >= cutoff(old, it))
    };
    of_instances && cutoff(new, new.audit_log_ms) >= cutoff(old, old.audit_log_ms)
}

#[cfg(test)]
mod tests {
    use skep_protocol::RetentionOverride;

    use super::*;

    fn rule(time_ms: i64, default_ms: i64) -> RetentionRule {
        RetentionRule { time_ms, default_ms, ..RetentionRule::default() }
    }

    fn after(updates: impl IntoIterator<Item = RetentionRule>) -> Vec<RetentionRule> {
        let mut rules = Vec::new();
        updates.into_iter().for_each(|it| add(&mut rules, &it));
        rules
    }

    #[test]
    fn a_shorter_period_stays_until_the_longer_one_has_passed_it() {
        let updates = [rule(100, 50), rule(110, 5), rule(120, 50), rule(154, 50)];
        assert_eq!(after(updates), [rule(110, 5), rule(154, 50)]);
        assert_eq!(after([rule(110, 5), rule(155, 50)]), [rule(155, 50)]);
    }

    #[test]
    fn overrides_and_the_audit_log_count_too() {
        let overrides = vec![RetentionOverride { period_ms: 1, ..RetentionOverride::default() }];
        let short = RetentionRule { overrides, ..rule(100, 50) };
        assert_eq!(after([short.clone(), rule(120, 50)]), [short, rule(120, 50)]);
        let long = RetentionRule { audit_log_ms: 50, ..rule(120, 50) };
        assert_eq!(after([rule(100, 50), long.clone()]), [rule(100, 50), long]);
    }

    #[test]
    fn no_rule_is_later_than_the_last_and_their_number_is_bounded() {
        assert_eq!(after([rule(900, 5), rule(100, 50)]), [rule(100, 5), rule(100, 50)]);
        let rules = after((0..100).map(|it| rule(1_000, it)));
        assert_eq!((rules.len(), rules.last()), (RETENTION_RULES_MAX, Some(&rule(1_000, 99))));
    }
}
