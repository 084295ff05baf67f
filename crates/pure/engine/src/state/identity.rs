//! The rows that accompany identity data, and queries over its tables (`access` in `skep_protocol`).

use std::ops::ControlFlow;

use skep_protocol::access::{ADMIN_ROLE, is_built_in};
use skep_protocol::{EntityType, IdentityKey, IdentityRecord};

use super::{State, Table, TableValue};

/// Key of the only row of `identity_summary`.
pub(crate) const IDENTITY_SUMMARY_ROW: u8 = 0;

/// A point in the history of identity data. The default is its beginning.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub struct IdentityVersion {
    /// The number of changes so far.
    #[prost(uint64, tag = "1")]
    pub number: u64,
    /// Tells apart histories that have forked, as after a restore.
    #[prost(fixed64, tag = "2")]
    pub checksum: u64,
}

skep_protocol::messages! {
    pub(crate) struct IdentitySummary {
        pub(crate) version: IdentityVersion = 1,
        /// The number of rows of `identities`.
        pub(crate) rows: u64 = 2,
        /// The role `admin` has had a member.
        pub(crate) is_set_up: bool = 3,
    }
}

/// An entry of the change log that gateways follow.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct IdentityChange {
    /// The checksum of the version that it led to.
    #[prost(fixed64, tag = "1")]
    pub(crate) checksum: u64,
    /// The primary key of the row that was written or deleted.
    #[prost(message, required, tag = "2")]
    pub(crate) row: IdentityRecord,
}

/// The key by which `identities_initialized` knows a configured row. A configured authorization has no id, so its content
/// is its key.
pub(crate) fn initialization_key(row: &IdentityRecord) -> IdentityKey {
    if row.entity_type() != EntityType::Authorization {
        return row.row_key();
    }
    let content = [
        row.resource_type.as_str(),
        &row.permission_types.join(","),
        &row.resource_property_name,
        &row.resource_id,
    ];
    let owner_type = row.member_type() as u8;
    (EntityType::Authorization as u8, content.join(":"), owner_type, row.member_id.clone())
}

/// Visits the keys that pair this entity with another one.
fn scan_pairs<V: TableValue>(
    table: &Table<IdentityKey, V>,
    (entity_type, id): (EntityType, &str),
    mut visit: impl FnMut(&IdentityKey) -> ControlFlow<()>,
) {
    let bound = |other_type: u8| (entity_type as u8, id.to_owned(), other_type, String::new());
    table.scan(&bound(1), Some(&bound(u8::MAX)), &mut |key, _| visit(key));
}

impl State {
    pub(crate) fn identity_summary(&self) -> IdentitySummary {
        self.identity_summary.get(&IDENTITY_SUMMARY_ROW).unwrap_or_default()
    }

    /// Whether this entity or membership is stored or built in.
    pub(crate) fn has_identity(&self, row: &IdentityRecord) -> bool {
        // The row of a built-in membership is a tombstone.
        is_built_in(row) != self.identities.contains(&row.row_key())
    }

    /// The keys of an entity's members, memberships and authorizations; `None` if there are more than `rows_max`.
    pub(crate) fn identity_dependents(
        &self,
        entity: &IdentityRecord,
        rows_max: usize,
    ) -> Option<Vec<IdentityKey>> {
        let (mut keys, entity) = (Vec::new(), (entity.entity_type(), entity.id.as_str()));
        let mut add = |key: IdentityKey| {
            keys.push(key);
            if keys.len() > rows_max { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        scan_pairs(&self.identities, entity, |key| add(key.clone()));
        scan_pairs(&self.identities_by_member, entity, |key| {
            let (member_type, member_id, entity_type, id) = key.clone();
            add(IdentityRecord::of_row_key((entity_type, id, member_type, member_id)).row_key())
        });
        (keys.len() <= rows_max).then_some(keys)
    }

    /// Whether anybody has the role `admin`, not counting the memberships for which `is_removed` holds.
    ///
    /// A stored group counts if it has a member. Any other member counts, as it may belong to an identity provider.
    pub(crate) fn has_administrator(&self, is_removed: &dyn Fn(&IdentityKey) -> bool) -> bool {
        let has_member = |entity: (EntityType, &str), counts: &dyn Fn(&IdentityKey) -> bool| {
            let mut is_found = false;
            scan_pairs(&self.identities, entity, |key| {
                is_found = !is_removed(key) && counts(key);
                if is_found { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
            is_found
        };
        has_member((EntityType::Role, ADMIN_ROLE), &|(_, _, member_type, id)| {
            *member_type != EntityType::Group as u8
                || !self.has_identity(&IdentityRecord::entity(EntityType::Group, id))
                || has_member((EntityType::Group, id), &|_| true)
        })
    }
}
