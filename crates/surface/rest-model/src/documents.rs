//! Documents.

use serde_json::value::RawValue;

use crate::{File, Key, Object, Time};

requests! {
    pub struct Destination {
        pub store_id: Option<String>,
        /// The id of a single document; random by default.
        pub document_id: Option<String>,
        /// The owner, a Skep extension. By default the tenant of the instance or process in the metadata, or the caller's tenants.
        pub tenant_id: Option<String>,
    }

    /// The metadata of a request. It takes precedence over the headers of the file's part.
    #[derive(Default)]
    pub struct Given {
        pub content_type: Option<String>,
        pub file_name: Option<String>,
        pub expires_at: Option<String>,
        /// The reference has the measured size.
        pub size: Option<i64>,
        pub process_definition_id: Option<String>,
        pub process_instance_key: Option<Key>,
        #[schemars(with = "Option<Object>")]
        pub custom_properties: Option<Box<RawValue>>,
    }

    pub struct Source {
        pub store_id: Option<String>,
        /// The hash in the document's reference; required, except to delete a document of one's own tenants.
        pub content_hash: Option<String>,
        /// Looks only in this tenant, a Skep extension. By default in all of the caller's.
        pub tenant_id: Option<String>,
    }

    #[derive(Default)]
    pub struct Lifetime {
        /// In milliseconds: an hour by default, and at most a week.
        pub time_to_live: Option<i64>,
    }
}

/// Other parameters are ignored, because mail programs add their own to links.
#[derive(serde::Deserialize, schemars::JsonSchema)]
pub struct Signed {
    pub expires: i64,
    pub signature: String,
}

forms! {
    pub struct DocumentForm {
        pub file: File,
        #[serde(default)]
        pub metadata: Object,
    }

    pub struct DocumentBatchForm {
        pub files: Vec<File>,
        #[serde(default)]
        pub metadata_list: Vec<Object>,
    }
}

responses! {
    pub struct DocumentReference<P: Default = Object> {
        #[serde(rename = "camunda.document.type")]
        #[schemars(extend("enum" = ["camunda"]))]
        pub document_type: String,
        pub store_id: String,
        pub document_id: String,
        pub content_hash: String,
        pub metadata: DocumentMetadata<P>,
    }

    pub struct DocumentMetadata<P: Default = Object> {
        pub content_type: String,
        pub file_name: String,
        pub expires_at: Option<Time>,
        pub size: i64,
        pub process_definition_id: Option<String>,
        pub process_instance_key: Option<Key>,
        pub custom_properties: P,
    }

    pub struct DocumentBatch<P: Default = Object> {
        pub created_documents: Vec<DocumentReference<P>>,
        pub failed_documents: Vec<FailedDocument>,
    }

    pub struct FailedDocument {
        pub file_name: String,
        pub status: i64,
        pub title: String,
        pub detail: String,
    }

    pub struct DocumentLink {
        pub url: String,
        pub expires_at: Time,
    }
}
