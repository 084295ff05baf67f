//! Forms, and other files that processes refer to.

use bytes::Bytes;

use crate::Key;
use crate::fields::Field;

/// Value of FORM: what people fill in.
#[derive(Clone, PartialEq, prost::Message)]
pub struct FormRecord {
    /// Its id.
    #[prost(string, tag = "1")]
    pub form_id: String,
    /// Version, from 1.
    #[prost(uint32, tag = "2")]
    pub version: u32,
    /// Version tag, empty when none.
    #[prost(string, tag = "3")]
    pub version_tag: String,
    /// This version of it.
    #[prost(uint64, tag = "4")]
    pub form_key: Key,
    /// File that it came from.
    #[prost(string, tag = "5")]
    pub resource_name: String,
    /// The file's content; empty on deletion.
    #[prost(bytes = "bytes", tag = "6")]
    pub resource: Bytes,
    /// Checksum of the file.
    #[prost(bytes = "bytes", tag = "7")]
    pub checksum: Bytes,
    /// Deployment that made it.
    #[prost(uint64, tag = "8")]
    pub deployment_key: Key,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "9")]
    pub tenant_id: String,
}

/// A form that a deployment made or found again.
#[derive(Clone, PartialEq, prost::Message)]
pub struct FormMetadata {
    /// Its id.
    #[prost(string, tag = "1")]
    pub form_id: String,
    /// Version, from 1.
    #[prost(uint32, tag = "2")]
    pub version: u32,
    /// This version of it.
    #[prost(uint64, tag = "3")]
    pub form_key: Key,
    /// File that it came from.
    #[prost(string, tag = "4")]
    pub resource_name: String,
    /// Checksum of the file.
    #[prost(bytes = "bytes", tag = "5")]
    pub checksum: Bytes,
    /// It was there already.
    #[prost(bool, tag = "6")]
    pub duplicate: bool,
    /// Version tag, empty when none.
    #[prost(string, tag = "7")]
    pub version_tag: String,
}

/// Value of RESOURCE: a file that is neither process, decision nor form.
#[derive(Clone, PartialEq, prost::Message)]
pub struct DeployedResourceRecord {
    /// Its id.
    #[prost(string, tag = "1")]
    pub resource_id: String,
    /// Version, from 1.
    #[prost(uint32, tag = "2")]
    pub version: u32,
    /// Version tag, empty when none.
    #[prost(string, tag = "3")]
    pub version_tag: String,
    /// This version of it.
    #[prost(uint64, tag = "4")]
    pub resource_key: Key,
    /// File that it came from.
    #[prost(string, tag = "5")]
    pub resource_name: String,
    /// The file's content; empty on deletion.
    #[prost(bytes = "bytes", tag = "6")]
    pub resource: Bytes,
    /// Checksum of the file.
    #[prost(bytes = "bytes", tag = "7")]
    pub checksum: Bytes,
    /// Deployment that made it.
    #[prost(uint64, tag = "8")]
    pub deployment_key: Key,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "9")]
    pub tenant_id: String,
}

/// Such a file that a deployment made or found again.
#[derive(Clone, PartialEq, prost::Message)]
pub struct ResourceMetadata {
    /// Its id.
    #[prost(string, tag = "1")]
    pub resource_id: String,
    /// Version, from 1.
    #[prost(uint32, tag = "2")]
    pub version: u32,
    /// This version of it.
    #[prost(uint64, tag = "3")]
    pub resource_key: Key,
    /// File that it came from.
    #[prost(string, tag = "4")]
    pub resource_name: String,
    /// Checksum of the file.
    #[prost(bytes = "bytes", tag = "5")]
    pub checksum: Bytes,
    /// It was there already.
    #[prost(bool, tag = "6")]
    pub duplicate: bool,
    /// Version tag, empty when none.
    #[prost(string, tag = "7")]
    pub version_tag: String,
}

crate::fields::fields! {
    FormRecord {
        form_id "formId",
        version "version",
        version_tag "versionTag",
        form_key "formKey",
        resource_name "resourceName",
        resource "resource",
        checksum "checksum",
        + "duplicate" Field::Flag(false),
        deployment_key "deploymentKey",
        tenant_id "tenantId": Tenant,
    }
    FormMetadata {
        form_id "formId",
        version "version",
        version_tag "versionTag",
        form_key "formKey",
        resource_name "resourceName",
        checksum "checksum",
        duplicate "duplicate",
    }
    DeployedResourceRecord {
        resource_id "resourceId",
        version "version",
        version_tag "versionTag",
        resource_key "resourceKey",
        resource_name "resourceName",
        resource "resource",
        checksum "checksum",
        + "duplicate" Field::Flag(false),
        deployment_key "deploymentKey",
        tenant_id "tenantId": Tenant,
    }
    ResourceMetadata {
        resource_id "resourceId",
        version "version",
        version_tag "versionTag",
        resource_key "resourceKey",
        resource_name "resourceName",
        checksum "checksum",
        duplicate "duplicate",
    }
}
