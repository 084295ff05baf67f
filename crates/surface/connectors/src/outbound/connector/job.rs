//! An activated job.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use bytes::Bytes;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::secrets::FUNCTION_KEY;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Job {
    pub(crate) job_key: String,
    pub(crate) tenant_id: String,
    pub(crate) process_definition_id: String,
    pub(crate) process_definition_key: String,
    pub(crate) process_instance_key: String,
    pub(crate) element_id: String,
    pub(crate) element_instance_key: String,
    kind: String,
    pub(crate) job_lease_token: Option<String>,
    pub(crate) retries: i64,
    pub(crate) custom_headers: BTreeMap<String, String>,
    /// Raw, so that one job's invalid input does not fail the whole activation.
    pub(crate) variables: Box<RawValue>,
    /// A large response counts against its endpoint's limit until the outcome is reported.
    #[serde(skip)]
    pub(crate) response: OnceLock<Bytes>,
}

impl Job {
    pub(crate) fn is_ad_hoc(&self) -> bool {
        self.kind == "AD_HOC_SUB_PROCESS"
    }

    /// The metadata of a document that it creates.
    pub(crate) fn document_metadata(&self) -> Value {
        json!({"processDefinitionId": self.process_definition_id, "processInstanceKey": self.process_instance_key})
    }

    /// Whether its input has secrets or functions.
    pub(crate) fn needs_grants(&self) -> bool {
        ["secrets.", FUNCTION_KEY].iter().any(|it| self.variables.get().contains(it))
            || self.custom_headers.contains_key(skep_bpmn::connectors::SECRETS_HEADER)
    }

    /// Whether an expression passes the response, or its headers, on to the process.
    pub(crate) fn stores_response(&self) -> bool {
        let header = |name| self.custom_headers.get(name).map_or("", |it| it.trim());
        !header("resultVariable").is_empty()
            || ["resultExpression", "errorExpression"].into_iter().map(header).any(|text| {
                let mut words = text.split(|it: char| !it.is_alphanumeric() && it != '.');
                words.any(|it| it.ends_with("response") || it.ends_with("headers"))
            })
    }
}
