//! Audit log entries for what reaches no partition: logins, denials in the gateway, management calls, reads of secrets
//! and calls of MCP tools.
//!
//! They wait in memory and are submitted once a second, identical ones as one entry with a count. Each kind has its
//! own limit, so failed logins cannot push out a management call. What exceeds a limit is counted in an entry.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::{StreamExt, stream};
use parking_lot::Mutex;
use skep_broker_api::Response;
use skep_protocol::{AuditRecord, Caller};
use tokio::sync::Notify;

use super::{Gateway, Operation};
use crate::limits::{
    AUDIT_ANONYMOUS_MAX, AUDIT_DENIALS_MAX, AUDIT_FLUSH_INTERVAL, AUDIT_IN_FLIGHT_MAX,
    AUDIT_OTHERS_MAX, AUDIT_READS_MAX,
};

/// The action of an MCP tool's call.
pub(super) const TOOL_CALL: &str = "call_mcp_tool";

/// The entries of one gateway that no partition has yet.
#[derive(Default)]
pub(super) struct AuditQueue {
    pending: Mutex<Pending>,
    has_entries: Notify,
    has_writer: AtomicBool,
    /// Held during a flush, so that a shutdown waits for the one in progress.
    flushing: tokio::sync::Mutex<()>,
}

/// Failures of anonymous callers, other failures, successes, tool calls, and revealed secrets.
const LIMITS: [usize; 5] =
    [AUDIT_ANONYMOUS_MAX, AUDIT_DENIALS_MAX, AUDIT_OTHERS_MAX, AUDIT_READS_MAX, AUDIT_READS_MAX];

#[derive(Default)]
struct Pending {
    /// For each kind: entries without time and count, to their first time and count.
    kinds: [BTreeMap<AuditRecord, (i64, u32)>; LIMITS.len()],
    /// The first time and the number of those that exceeded a limit.
    dropped: Option<(i64, u32)>,
}

impl Pending {
    fn add(&mut self, mut entry: AuditRecord) {
        let kind = match (&*entry.action, entry.reason.is_empty()) {
            ("login", false) => 0,
            (TOOL_CALL, _) => 3,
            (action, true) if action == Operation::ResolveSecrets.label() => 4,
            (_, false) => 1,
            (_, true) => 2,
        };
        let (time, count) = (std::mem::take(&mut entry.time_ms), std::mem::take(&mut entry.count));
        let entries = &mut self.kinds[kind];
        let total = if entries.len() < LIMITS[kind] || entries.contains_key(&entry) {
            entries.entry(entry).or_insert((time, 0))
        } else {
            metrics::counter!("skep_audit_entries_dropped_total").increment(count.into());
            self.dropped.get_or_insert((time, 0))
        };
        *total = (total.0.min(time), total.1.saturating_add(count));
    }

    fn take(&mut self) -> Vec<AuditRecord> {
        let Self { kinds, dropped } = std::mem::take(self);
        let overflow = dropped.map(|total| {
            tracing::warn!(
                count = total.1,
                "audit log entries exceeded the queue and were only counted"
            );
            (AuditRecord::new(&Caller::default(), "audit_overflow", 0), total)
        });
        let all = kinds.into_iter().flatten().chain(overflow);
        let mut entries: Vec<_> =
            all.map(|(entry, (time_ms, count))| AuditRecord { time_ms, count, ..entry }).collect();
        entries.sort_by_key(|entry| entry.time_ms);
        entries
    }
}

impl Gateway {
    /// Adds an entry to the audit log of a protected server. `failure` is the reason, if the action failed.
    pub(crate) fn audit(&self, caller: &Caller, action: &str, detail: &str, failure: Option<&str>) {
        self.audit_in_tenant("", caller, action, detail, failure);
    }

    /// The same for an action in a tenant, which only its members can read.
    pub(super) fn audit_in_tenant(
        &self,
        tenant_id: &str,
        caller: &Caller,
        action: &str,
        detail: &str,
        failure: Option<&str>,
    ) {
        if !self.policy().authenticates {
            return;
        }
        let entry = AuditRecord {
            tenant_id: tenant_id.to_owned(),
            entity_description: detail.to_owned(),
            reason: failure.unwrap_or_default().to_owned(),
            ..AuditRecord::new(caller, action, self.inner.clock.now_ms())
        };
        self.queue_for_audit(entry.bounded());
    }

    /// Takes over the entries that another gateway could not write, such as those from recovery mode. Call it after that
    /// gateway's shutdown.
    pub fn inherit_audit_log(&self, predecessor: &Self) {
        let entries = predecessor.inner.audit.pending.lock().take();
        entries.into_iter().for_each(|entry| self.queue_for_audit(entry));
    }

    fn queue_for_audit(&self, entry: AuditRecord) {
        let queue = &self.inner.audit;
        queue.pending.lock().add(entry);
        queue.has_entries.notify_one();
        if !queue.has_writer.swap(true, Ordering::Relaxed) {
            tokio::spawn(self.clone().write_audit_log());
        }
    }

    async fn write_audit_log(self) {
        loop {
            tokio::select! {
                () = self.inner.audit.has_entries.notified() => self.flush_audit_log().await,
                () = self.stopping() => return,
            }
            tokio::time::sleep(AUDIT_FLUSH_INTERVAL).await;
        }
    }

    /// Submits the pending entries. Those that no partition confirms stay pending.
    pub(crate) async fn flush_audit_log(&self) {
        let queue = &self.inner.audit;
        let _flushing = queue.flushing.lock().await;
        let entries = queue.pending.lock().take();
        let submit = |entry: AuditRecord| async move {
            let response = self.node().submit_audit(self.next_partition(), entry.clone()).await;
            if !matches!(response, Ok(Response::Accepted { .. })) {
                queue.pending.lock().add(entry);
                queue.has_entries.notify_one();
            }
        };
        stream::iter(entries).for_each_concurrent(AUDIT_IN_FLIGHT_MAX, submit).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(action: &str, address: usize, reason: &str, time_ms: i64) -> AuditRecord {
        AuditRecord {
            source_address: address.to_string(),
            reason: reason.to_owned(),
            ..AuditRecord::new(&Caller::default(), action, time_ms)
        }
    }

    #[test]
    fn identical_entries_become_one_with_their_first_time() {
        let mut pending = Pending::default();
        for time in [7, 5, 9] {
            pending.add(entry("login", 1, "wrong password", time));
        }
        let expected = AuditRecord { count: 3, ..entry("login", 1, "wrong password", 5) };
        assert_eq!(pending.take(), [expected]);
        assert_eq!(pending.take(), []);
    }

    #[test]
    fn a_flood_of_failed_logins_is_counted_and_displaces_nothing() {
        let mut pending = Pending::default();
        for address in 0..1000 {
            pending.add(entry("login", address, "wrong password", 1));
        }
        pending.add(entry("take_backup", 1, "FORBIDDEN", 2));
        pending.add(entry("take_backup", 1, "", 3));
        let entries = pending.take();
        let count = |action| {
            entries.iter().filter(|it| it.action == action).map(|it| it.count).sum::<u32>()
        };
        assert_eq!((count("login") + count("audit_overflow"), count("take_backup")), (1000, 2));
        assert_eq!(entries.len(), AUDIT_ANONYMOUS_MAX + 3);
    }

    #[test]
    fn a_flood_of_tool_calls_hides_no_other_entry() {
        let mut pending = Pending::default();
        for address in 0..AUDIT_OTHERS_MAX {
            pending.add(entry(TOOL_CALL, address, "", 1));
            pending.add(entry(TOOL_CALL, address, "NOT_FOUND", 1));
        }
        for (action, reason) in
            [("resolve_secrets", ""), ("take_backup", ""), ("deploy", "FORBIDDEN")]
        {
            pending.add(entry(action, 1, reason, 2));
        }
        assert_eq!(pending.take().iter().filter(|it| it.time_ms == 2).count(), 3);
    }
}
