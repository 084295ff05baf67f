//! Buffered messages and job limits that the cluster has, and the source lacks.
//!
//! An earlier run may have imported them before they were deleted in the source. The API does not say where they came
//! from, and they may be the cluster's own, so they are warnings and not differences.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::{fnv, tenant_or_default};
use skep_rest_model::hierarchy::MovedMessage;
use skep_rest_model::imports::ExportedMessage;
use skep_terminal::failure::Failure;

use crate::cluster::{Cluster, Rejected, to_json};
use crate::job_limits::{self, MovedJobLimit};
use crate::limits::LEFTOVERS_NAMED_MAX;
use crate::messages::Message;

/// What the source has.
#[derive(Default)]
pub(super) struct Leftovers {
    /// The number of messages with each [`fingerprint`].
    messages: BTreeMap<u64, usize>,
    /// Tenants and job types.
    limits: BTreeSet<(String, String)>,
}

/// A hash of what an import keeps. The key changes, and a file may write the date in any offset.
fn fingerprint(tenant_id: &str, message: &MovedMessage) -> u64 {
    let MovedMessage { name, correlation_key, message_id, expiration_date, .. } = message;
    let expiration_ms = expiration_date.0.parse().map(jiff::Timestamp::as_millisecond).ok();
    let fields = (tenant_or_default(tenant_id), name, correlation_key, message_id, expiration_ms);
    fnv::hash(to_json(&fields).as_bytes())
}

impl Leftovers {
    pub(super) fn exclude_message(&mut self, it: &Message) {
        *self.messages.entry(fingerprint(&it.tenant_id, &it.message)).or_default() += 1;
    }

    pub(super) fn exclude_limit(&mut self, tenant_id: &str, limit: &MovedJobLimit) {
        self.limits.insert((tenant_id.to_owned(), limit.job_type.clone()));
    }

    /// At most one warning about a tenant's messages, and one about its job limits.
    pub(super) fn warnings(
        &mut self,
        cluster: &Cluster,
        tenant_id: &str,
    ) -> Result<Vec<String>, Failure> {
        let (mut messages, mut limits) = (Found::default(), Found::default());
        let listed = cluster.optional_items("/v2/exports/messages", tenant_id, |item| {
            let ExportedMessage { message, .. } = item;
            match self.messages.get_mut(&fingerprint(tenant_id, &message)) {
                Some(left) if *left > 0 => *left -= 1,
                _ => messages.add(message.key),
            }
            Ok(())
        })?;
        let messages = listed.map(|()| messages);
        let limits = job_limits::list(cluster)?.map(|all| {
            let all = all.into_iter().map(|(tenant_id, limit)| (tenant_id, limit.job_type));
            all.filter(|it| it.0 == tenant_id && !self.limits.contains(it))
                .for_each(|(_, job_type)| limits.add(format!("'{job_type}'")));
            limits
        });
        let tenant = tenant_or_default(tenant_id);
        let kinds = [
            (messages, "buffered messages", "`skep delete message KEY`"),
            (
                limits,
                "job limits or pauses",
                "`skep resume jobs TYPE` or `skep delete job-limit TYPE`",
            ),
        ];
        let warning = |(found, what, remedy)| match found {
            Ok(Found { count: 0, .. }) => None,
            Ok(Found { count, names }) => Some(format!(
                "the tenant '{tenant}' has {what} that the source lacks ({count}, such as {}). If an earlier run has \
                 imported them, remove them with {remedy} before the resumption",
                names.join(", ")
            )),
            Err(Rejected(reason)) => Some(format!(
                "cannot check whether the tenant '{tenant}' has {what} that the source lacks: {reason}"
            )),
        };
        Ok(kinds.into_iter().filter_map(warning).collect())
    }
}

#[derive(Default)]
struct Found {
    count: u64,
    /// Of the first few.
    names: Vec<String>,
}

impl Found {
    fn add(&mut self, name: String) {
        self.count += 1;
        if self.names.len() < LEFTOVERS_NAMED_MAX {
            self.names.push(name);
        }
    }
}
