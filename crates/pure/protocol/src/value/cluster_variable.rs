//! Variables that the expressions of all processes can read.

use bytes::Bytes;

use crate::fields::Field;

crate::records! {
    /// Intents of CLUSTER_VARIABLE.
    pub enum ClusterVariableIntent: u8 {
        Create = 0, Created = 1, Update = 2, Updated = 3, Delete = 4, Deleted = 5,
    }

    /// Value of CLUSTER_VARIABLE.
    pub struct ClusterVariableRecord {
        /// Name; unique in its scope.
        pub name: String = 1,
        /// Value in MessagePack.
        pub value: Bytes = 2 [value],
        /// Empty for a global variable. The default tenant is `<default>`, unlike in other records.
        pub tenant_id: String = 3,
        /// Labels, as a MessagePack map. An update without any bytes keeps the stored ones.
        pub metadata: Bytes = 4 [value],
        "scope" => Field::Text(self.scope()),
        /// The precondition of an update or a deletion: the stored value. Only commands on connector state have it.
        pub expected_value: Option<Bytes> = 5 [hidden],
        /// Its kind is SECRET_REFERENCE: its strings may name secrets. An update keeps the stored kind.
        pub has_secret_references: bool = 6 [hidden],
        "kind" => Field::Text(self.kind()),
    }
}

impl ClusterVariableRecord {
    /// The names of the two scopes.
    pub const SCOPES: &[&str] = &[scope_of(""), scope_of(crate::DEFAULT_TENANT)];

    /// The names of the two kinds.
    pub const KINDS: &[&str] = &[kind_of(false), kind_of(true)];

    /// The scope of the connectors' own state, in place of a tenant id. No expression or listing sees it, and only
    /// partition 1 has it.
    pub const CONNECTOR_SCOPE: &str = "<connectors>";

    /// Whether it is in [`Self::CONNECTOR_SCOPE`].
    #[must_use]
    pub fn is_connector_state(&self) -> bool {
        self.tenant_id == Self::CONNECTOR_SCOPE
    }

    /// `GLOBAL` or `TENANT`.
    #[must_use]
    pub fn scope(&self) -> &'static str {
        scope_of(&self.tenant_id)
    }

    /// `JSON` or `SECRET_REFERENCE`.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        kind_of(self.has_secret_references)
    }

    /// Its name and scope, for messages.
    #[must_use]
    pub fn description(&self) -> String {
        match &*self.tenant_id {
            "" => format!("global cluster variable '{}'", self.name),
            tenant => format!("cluster variable '{}' of tenant '{tenant}'", self.name),
        }
    }
}

const fn scope_of(tenant_id: &str) -> &'static str {
    if tenant_id.is_empty() { "GLOBAL" } else { "TENANT" }
}

const fn kind_of(has_secret_references: bool) -> &'static str {
    if has_secret_references { "SECRET_REFERENCE" } else { "JSON" }
}
