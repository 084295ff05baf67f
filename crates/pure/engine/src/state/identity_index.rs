//! Queries over a partition's index of groups and tenants (`command/identity/index.rs`).

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use skep_protocol::limits::IDENTITY_TEXT_CHARS_MAX;
use skep_protocol::{
    DEFAULT_TENANT, EntityType, IdentityIndexEntry, IdentityRecord, tenant_or_default,
};

use super::State;

/// Key of the only row of `identity_index_progress`.
pub(crate) const IDENTITY_INDEX_ROW: u8 = 0;

skep_protocol::messages! {
    pub(crate) struct IdentityIndexProgress {
        /// On partition 1, while a backfill is in progress: it continues after this entity.
        pub(crate) cursor: Option<IdentityIndexEntry> = 1,
        /// A backfill has ended. A later one, for a new partition, does not reset this.
        pub(crate) is_complete: bool = 2,
    }
}

impl State {
    /// `None` before the first backfill.
    pub(crate) fn identity_index_progress(&self) -> Option<IdentityIndexProgress> {
        self.identity_index_progress.get(&IDENTITY_INDEX_ROW)
    }

    fn has_identity_index(&self) -> bool {
        self.identity_index_progress.read(&IDENTITY_INDEX_ROW, |it| it.is_complete) == Some(true)
    }

    /// Whether this is partition 1, and has identity data.
    fn has_identity_data(&self) -> bool {
        self.identity_summary.first().is_some()
    }

    /// Whether this partition has to begin or continue a backfill.
    pub(crate) fn needs_identity_backfill(&self) -> bool {
        self.has_identity_data()
            && self.identity_index_progress().is_none_or(|it| it.cursor.is_some())
    }

    /// Whether the data of this tenant has outlived it. Without identity data every tenant counts as existing.
    pub(crate) fn is_tenant_deleted(&self, tenant_id: &str) -> bool {
        if tenant_or_default(tenant_id) == DEFAULT_TENANT {
            false
        } else if self.has_identity_data() {
            !self.has_identity(&IdentityRecord::entity(EntityType::Tenant, tenant_id))
        } else {
            let key = (EntityType::Tenant as u8, tenant_id.to_owned());
            self.has_identity_index() && !self.identity_index.contains(&key)
        }
    }

    /// Replaces the names of groups by their ids, unless the list has that id already.
    pub(crate) fn resolve_groups(&self, groups: Vec<String>) -> Vec<String> {
        if groups.is_empty() || !self.has_identity_index() {
            return groups;
        }
        let mut listed: BTreeSet<String> = groups.iter().cloned().collect();
        let resolve = |group: String| match self.group_named(&group) {
            Some(id) => listed.insert(id.clone()).then_some(id),
            None => Some(group),
        };
        groups.into_iter().filter_map(resolve).collect()
    }

    /// The id of the group with this name. An id wins over a name. Names are not unique, and an ambiguous one selects
    /// no group: a guess would grant access.
    fn group_named(&self, name: &str) -> Option<String> {
        if name.chars().nth(IDENTITY_TEXT_CHARS_MAX).is_some()
            || self.identity_index.contains(&(EntityType::Group as u8, name.to_owned()))
        {
            return None;
        }
        let mut ids = Vec::new();
        self.groups_by_name.scan(
            &(name.to_owned(), String::new()),
            None,
            &mut |(found, id), ()| {
                if found != name {
                    return ControlFlow::Break(());
                }
                ids.push(id.clone());
                if ids.len() > 1 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            },
        );
        ids.pop().filter(|_| ids.is_empty())
    }
}
