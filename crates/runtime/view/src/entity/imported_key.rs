//! The keys that imported entities had in their source.

use skep_protocol::{ImportedKeyRecord, ImportedKind};

use super::*;

row! {
    ImportedKey in "imported_key", from imported: ImportedKeyRecord;
    instance: u64 = imported.process_instance_key,
    kind: i32 = imported.kind,
    source: String = imported.source.clone(),
    source_key: String = imported.source_key.clone(),
}

/// Imported keys expire with the history of their process instance.
pub const IMPORTED_KEYS: Entity = Entity {
    name: "imported-keys",
    one: "an imported key",
    from: "imported_key k JOIN process_instance p ON p.key = k.instance \
           LEFT JOIN process_definition d ON d.key = p.definition",
    owner: None,
    access: Access::of_process("p.definition"),
    columns: &[
        key("key", "k.key").lookup(),
        choice("type", "k.kind", ImportedKind::NAMES),
        text("source", "k.source"),
        text("sourceKey", "k.source_key").lookup(),
        key("processInstanceKey", "k.instance").lookup(),
        // An instance that was canceled and imported again leaves its old keys behind.
        choice("processInstanceState", "p.state", InstanceState::NAMES),
        text("processDefinitionId", "d.id"),
        tenant(tenant_of!("p.definition")),
    ],
    of_its_partition: &["key", "processInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};
