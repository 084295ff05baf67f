//! The part of the identity data that every partition needs: the names of groups, and which tenants exist.

use crate::EntityType;
use crate::fields::{Field, Fields, See};

/// A group or a tenant.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct IdentityIndexEntry {
    /// GROUP or TENANT.
    #[prost(enumeration = "EntityType", tag = "1")]
    pub entity_type: i32,
    /// Its id.
    #[prost(string, tag = "2")]
    pub id: String,
    /// The name of a group.
    #[prost(string, tag = "3")]
    pub name: String,
    /// It no longer exists.
    #[prost(bool, tag = "4")]
    pub is_deleted: bool,
}

/// Value of IDENTITY_INDEX.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct IdentityIndexRecord {
    /// The entries that are written or deleted.
    #[prost(message, repeated, tag = "1")]
    pub entries: Vec<IdentityIndexEntry>,
    /// A backfill continues after this entity.
    #[prost(message, optional, tag = "2")]
    pub cursor: Option<IdentityIndexEntry>,
    /// A backfill ends with these entries, so the index has every group and tenant.
    #[prost(bool, tag = "3")]
    pub is_complete: bool,
}

impl Fields for IdentityIndexRecord {
    fn visit<'a>(&'a self, see: &mut See<'a, '_>) {
        see("entryCount", Field::Number(self.entries.len() as u64));
        see("complete", Field::Flag(self.is_complete));
    }

    fn visit_own<'a>(&'a self, _: &mut See<'a, '_>) {}
}
