//! The connectors of a process, and the durable state of connector runtimes.

use std::collections::BTreeMap;

requests! {
    #[derive(serde::Serialize)]
    pub struct Claim {
        /// The SHA-256 of `inbound.context`, in base64url.
        pub path_hash: String,
        /// A definition with this webhook. Its tenant gets the path unless it has an owner.
        pub process_definition_key: Option<String>,
    }

    pub struct Assignment {
        /// `inbound.context`, with the values of its secrets.
        pub path: String,
        /// The new owner.
        pub tenant_id: String,
    }

    #[derive(serde::Serialize)]
    pub struct Report {
        /// Why webhooks get no events, by element id.
        pub problems: BTreeMap<String, String>,
    }

    #[derive(serde::Serialize)]
    pub struct Swap {
        /// Derived from the configured token.
        pub id: String,
        pub tenant_id: Option<String>,
        /// The process whose job needs the token.
        pub process_definition_id: String,
        /// The value to replace; null if there is none.
        pub expected: Option<String>,
        /// Null deletes it.
        pub value: Option<String>,
    }
}

responses! {
    pub struct Connector {
        pub element_id: String,
        pub r#type: String,
        #[schemars(extend("enum" = ["INBOUND", "OUTBOUND"]))]
        pub direction: String,
        pub is_served: bool,
        pub advice: String,
        /// A runtime is connected, but cannot serve this element; `advice` says why.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        pub is_misconfigured: bool,
    }

    pub struct WebhookPathOwner {
        pub has_owner: bool,
        /// Null unless the caller belongs to that tenant.
        pub tenant_id: Option<String>,
    }

    pub struct StoredToken {
        pub value: Option<String>,
    }
}
