//! Forms, and other files that processes refer to.

use bytes::Bytes;

use crate::Key;
use crate::fields::Field;

crate::records! {
    /// Intents of FORM.
    pub enum FormIntent: u8 { Created = 0, Deleted = 1 }

    /// Value of FORM: the form of a user task or a start event.
    pub struct FormRecord {
        /// Its id.
        pub form_id: String = 1,
        /// Version, from 1.
        pub version: u32 = 2,
        /// Version tag, empty when none.
        pub version_tag: String = 3,
        /// This version of it.
        pub form_key: Key = 4,
        /// File that it came from.
        pub resource_name: String = 5,
        /// The file's content; empty on deletion.
        pub resource: Bytes = 6 [counted],
        /// Checksum of the file.
        pub checksum: Bytes = 7,
        "duplicate" => Field::Flag(false),
        /// The deployment that created it.
        pub deployment_key: Key = 8,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 9 [tenant],
        /// DELETED: it stays readable by its key, for the tasks that have it.
        pub is_retained: bool = 10 [internal],
    }

    /// A form that a deployment has created, or found to be a duplicate.
    pub struct FormMetadata {
        /// Its id.
        pub form_id: String = 1,
        /// Version, from 1.
        pub version: u32 = 2,
        /// Version tag, empty when none.
        pub version_tag: String = 7,
        /// This version of it.
        pub form_key: Key = 3,
        /// File that it came from.
        pub resource_name: String = 4,
        /// Checksum of the file.
        pub checksum: Bytes = 5,
        /// It is a duplicate of a deployed version.
        pub duplicate: bool = 6,
        /// The deployment that created it; for a duplicate an earlier one.
        pub deployment_key: Key = 8,
        "tenantId" => Field::RecordTenant,
    }

    /// Intents of RESOURCE: deployed files that are neither process, decision nor form.
    pub enum ResourceIntent: u8 { Created = 0, Deleted = 1 }

    /// Value of RESOURCE: a file that is neither process, decision nor form.
    pub struct DeployedResourceRecord {
        /// Its id.
        pub resource_id: String = 1,
        /// Version, from 1.
        pub version: u32 = 2,
        /// Version tag, empty when none.
        pub version_tag: String = 3,
        /// This version of it.
        pub resource_key: Key = 4,
        /// File that it came from.
        pub resource_name: String = 5,
        /// The file's content; empty on deletion.
        pub resource: Bytes = 6 [counted],
        /// Checksum of the file.
        pub checksum: Bytes = 7,
        "duplicate" => Field::Flag(false),
        /// The deployment that created it.
        pub deployment_key: Key = 8,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 9 [tenant],
    }

    /// Such a file that a deployment has created, or found to be a duplicate.
    pub struct ResourceMetadata {
        /// Its id.
        pub resource_id: String = 1,
        /// Version, from 1.
        pub version: u32 = 2,
        /// Version tag, empty when none.
        pub version_tag: String = 7,
        /// This version of it.
        pub resource_key: Key = 3,
        /// File that it came from.
        pub resource_name: String = 4,
        /// Checksum of the file.
        pub checksum: Bytes = 5,
        /// It is a duplicate of a deployed version.
        pub duplicate: bool = 6,
        /// The deployment that created it; for a duplicate an earlier one.
        pub deployment_key: Key = 8,
        "tenantId" => Field::RecordTenant,
    }
}
