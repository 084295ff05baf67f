//! Secret references: where the variables of a job name secrets. No record has a secret's value.

use crate::Key;

/// The text that precedes the name in a secret reference.
pub const SECRET_PREFIX: &str = "camunda.secrets.";

crate::records! {
    /// One reference in a string.
    pub struct SecretUse {
        /// The secret's name, without the prefix.
        pub name: String = 1,
        /// The byte offset of the reference in the string.
        pub offset: u32 = 2,
    }

    /// A string in a variable that has references.
    pub struct SecretField {
        /// The variable's name, then keys and list indexes from 0.
        pub path: Vec<String> = 1,
        /// The references, by offset.
        pub secrets: Vec<SecretUse> = 2,
        /// The string as the input mapping produced it; empty in an activated job.
        pub text: String = 3 [internal],
        /// In an activated job: the byte offset of the string in its MessagePack document.
        pub position: u32 = 4 [internal],
    }

    /// Intents of SECRET_REFERENCE.
    pub enum SecretReferenceIntent: u8 { Mapped = 20 }

    /// Value of SECRET_REFERENCE: the references that the input mappings of an element instance have produced.
    pub struct SecretReferenceRecord {
        /// The element instance.
        pub element_instance_key: Key = 1,
        /// Its process instance.
        pub process_instance_key: Key = 2,
        /// Process id.
        pub bpmn_process_id: String = 3,
        /// The strings with references.
        pub fields: Vec<SecretField> = 4,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 5 [tenant],
    }
}

impl SecretField {
    /// Its path as a JSON pointer.
    #[must_use]
    pub fn pointer(&self) -> String {
        self.path
            .iter()
            .flat_map(|it| ["/".to_owned(), it.replace('~', "~0").replace('/', "~1")])
            .collect()
    }
}
