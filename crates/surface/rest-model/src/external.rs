//! References to schemas that the gateway adds to the OpenAPI document, because the engine or the view declares them.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator};

macro_rules! references {
    ($($name:ident)*) => {$(
        pub(crate) enum $name {}

        impl JsonSchema for $name {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                Schema::new_ref(concat!("#/components/schemas/", stringify!($name)).to_owned())
            }
        }
    )*};
}

// Enums.
references! {
    BatchOperationState BatchOperationType ClusterVariableScope ElementType OwnerType PermissionType ResourceType
}

// Rows of the view.
references! {
    DecisionInstance ElementInstance Incident Job MessageSubscription ProcessInstance UserTask Variable
}
