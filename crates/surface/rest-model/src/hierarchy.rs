//! A call hierarchy in the import format: a root process instance and the instances that it has called.
//!
//! `skep_protocol::hierarchy_format!` declares its parts. `docs/reference/import-format.md` describes each field, and what
//! the engine derives when it is absent.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;

use crate::{Object, OrderedMap, Time};

/// Declares a type of JSON text that is never parsed into a tree, so that its numbers and its order stay as they are.
macro_rules! raw_json {
    ($($(#[$doc:meta])* $name:ident: $schema:ty;)*) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(pub Box<RawValue>);

        impl PartialEq for $name {
            fn eq(&self, other: &Self) -> bool {
                self.0.get() == other.0.get()
            }
        }

        impl JsonSchema for $name {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(generator: &mut SchemaGenerator) -> Schema {
                <$schema>::json_schema(generator)
            }
        }
    )*};
}

raw_json! {
    /// Variables.
    RawObject: Object;
    /// A collection of a multi-instance body.
    RawList: Vec<Value>;
}

/// Custom headers.
pub type Headers = OrderedMap<String, String>;

/// Declares an enum whose first value is its default. It ignores the engine's name and numbers.
macro_rules! choices {
    ($($name:ident $(=> $_engine:ident)? {
        $first:ident $(= $_zero:tt)? $(, $other:ident $(= $_number:tt)?)*
    })*) => {$(
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(rename_all = "SCREAMING_SNAKE_CASE")]
        #[schemars(inline)]
        pub enum $name { #[default] $first, $($other,)* }
    )*};
}

/// Declares the API's side of the parts of a hierarchy.
macro_rules! parts {
    ($($(#[$doc:meta])* $name:ident => $_engine:ident $({
        $($(#[$field_doc:meta])* $field:ident: $type:ty => $_prost:tt $($_own:ident: $_own_type:ty)?,)*
    })+)*) => {
        documents! { $($(#[$doc])* $name $({ $($(#[$field_doc])* $field: $type,)* })+)* }
    };
}

skep_protocol::hierarchy_format!(choices, parts);

choices! {
    DefinitionType { Process, DecisionRequirements, Decision, Form, Resource }
}

documents! {
    /// A root process instance and the instances that it has called. Its keys are those of the source.
    Hierarchy {
        /// The root process instance first, and each parent before its children.
        elements: Vec<HierarchyElement>,
    } {
        /// What runs when the instances are resumed, in order.
        steps: Vec<HierarchyStep>,
        /// The input mappings have not run in the source, so they set the local variables that an element lacks.
        map_inputs: bool,
    }

    /// Files that were deployed together, and the version numbers of their definitions.
    VersionedDeployment {
        resources: Vec<VersionedResource>,
        /// Only these definitions are deployed.
        versions: Vec<DefinitionVersion>,
    } {}

    VersionedResource {
        name: String,
    } {
        content: Option<String>,
        /// Instead of `content`, for a file that is not UTF-8.
        content_base64: Option<String>,
    }

    DefinitionVersion {
        r#type: DefinitionType,
        id: String,
        version: u32,
    } {
        /// The process has a later version, so this one opens no start events.
        superseded: bool,
        /// The source keeps this version of a process only for its running instances.
        deleted: bool,
        /// The process is suspended in the source, so its start events stay closed when the import is resumed.
        suspended: bool,
        /// The schedules of the timer start events of a process.
        start_timers: Vec<StartTimer>,
    }

    StartTimer {
        element_id: String,
    } {
        /// It has fired for the last time.
        closed: bool,
        timer: Option<HierarchyTimer>,
    }

    /// A message in the buffer of the source.
    MovedMessage {
        key: String,
        name: String,
        expiration_date: Time,
    } {
        correlation_key: String,
        message_id: String,
        business_id: String,
        variables: Option<RawObject>,
        /// The ids of the processes that have taken it. None of their instances takes it again.
        correlated_processes: Vec<String>,
    }
}

impl Hierarchy {
    /// The key of the root process instance; empty if there is none.
    #[must_use]
    pub fn root_key(&self) -> &str {
        self.elements.first().map_or("", |root| root.key.as_str())
    }

    /// Its process instances, the root first.
    pub fn processes(&self) -> impl Iterator<Item = &HierarchyProcess> {
        self.elements.iter().filter_map(|element| element.process.as_ref())
    }
}

impl VersionedResource {
    /// A file as text if it is UTF-8, and otherwise in Base64.
    #[must_use]
    pub fn new(name: String, bytes: &[u8]) -> Self {
        let content = std::str::from_utf8(bytes).ok().map(str::to_owned);
        let content_base64 = content.is_none().then(|| STANDARD.encode(bytes));
        Self { name, content, content_base64 }
    }
}
