//! The part of the identity data that every partition needs: the names of groups, and which tenants exist.

use crate::EntityType;
use crate::fields::Field;

crate::records! {
    /// A group or a tenant.
    #[no_export]
    pub struct IdentityIndexEntry {
        /// GROUP or TENANT.
        pub entity_type: i32 = 1 [enum = EntityType],
        /// Its id.
        pub id: String = 2,
        /// The name of a group.
        pub name: String = 3,
        /// It no longer exists.
        pub is_deleted: bool = 4,
    }

    /// Intents of IDENTITY_INDEX.
    pub enum IdentityIndexIntent: u8 { Backfill = 0, Distribute = 1, Updated = 2 }

    /// Value of IDENTITY_INDEX.
    pub struct IdentityIndexRecord {
        /// The entries that are written or deleted.
        pub entries: Vec<IdentityIndexEntry> = 1 [hidden],
        "entryCount" => Field::Number(self.entries.len() as u64),
        /// A backfill continues after this entity.
        pub cursor: Option<IdentityIndexEntry> = 2 [hidden],
        /// A backfill ends with these entries, so the index has every group and tenant.
        pub is_complete: bool = 3 [name = "complete"],
    }
}
