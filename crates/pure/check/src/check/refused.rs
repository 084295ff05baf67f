//! A command that was reported as not accepted leaves no trace, so the client may safely retry it elsewhere.

use std::collections::BTreeSet;

use crate::evidence::Evidence;
use crate::history::{Call, Reply};

pub(super) fn check(evidence: &Evidence) -> Result<(), String> {
    let referenced = |call: &&Call| call.reference != 0;
    let taken: BTreeSet<u64> = evidence
        .calls
        .iter()
        .filter(referenced)
        .filter(|call| !matches!(call.reply, Reply::NotTaken(_)))
        .map(|call| call.reference)
        .collect();
    let seen: BTreeSet<u64> =
        evidence.recorded.all().map(|(_, record)| record.operation_reference).collect();
    let traced = evidence.calls.iter().filter(referenced).find(|call| {
        matches!(call.reply, Reply::NotTaken(_))
            && !taken.contains(&call.reference)
            && seen.contains(&call.reference)
    });
    match traced {
        Some(call) => Err(format!(
            "{} at {} ms with reference {} was reported as not accepted ({:?}), but it is in \
             the log",
            call.what, call.invoked_ms, call.reference, call.reply
        )),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::testing::{Made, published};
    use crate::history::CallKind;

    fn made(reply: Reply) -> Made {
        let mut made = Made::new(1);
        let mut record = published(7, "");
        record.operation_reference = 1;
        made.entry(1, vec![record]);
        made.call(CallKind::Publish, reply);
        made
    }

    #[test]
    fn an_unknown_outcome_may_leave_traces() {
        let made = made(Reply::Unknown("lost".to_owned()));
        assert_eq!(check(&made.evidence), Ok(()));
    }

    #[test]
    fn a_refusal_may_not() {
        let mut made = made(Reply::NotTaken("no leader".to_owned()));
        assert!(check(&made.evidence).is_err());
        // Unless it was sent again with the same reference.
        made.call(CallKind::Create, Reply::Unknown("lost".to_owned())).reference = 1;
        assert_eq!(check(&made.evidence), Ok(()));
    }
}
