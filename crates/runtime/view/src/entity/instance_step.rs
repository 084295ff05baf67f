//! The recorded steps of a process instance, and whether any are missing.

use super::*;

/// The relation of a step to its process instance.
pub const STEP_OF_INSTANCE: &str = "the process instance that took it";

/// Steps in log order. `c` is the command or the gap that a step belongs to.
pub const INSTANCE_STEPS: Entity = Entity {
    name: "process-instance-steps",
    one: "a step",
    from: "instance_step s CROSS JOIN instance_step c ON c.instance = s.instance \
           AND c.position = s.position - s.distance AND c.ordinal = min(s.ordinal, 1)",
    owner: Some("s.instance"),
    access: Access::of_process("(SELECT definition FROM process_instance WHERE key = s.instance)"),
    columns: &[
        integer("position", "s.position"),
        integer("ordinal", "s.ordinal").also_key(),
        choice("type", "s.kind", StepKind::NAMES),
        time("timestamp", "c.time").only_filters(),
        key("processInstanceKey", "s.instance").only_shown(),
        key("processDefinitionKey", "c.definition").only_shown(),
        key("elementInstanceKey", "(s.instance + s.element)").or_null().only_filters(),
        text("elementId", "s.element_id").or_null().only_filters(),
        choice("elementType", "s.element_type", ELEMENT_TYPES).or_null().only_shown(),
        key("scopeKey", "(s.instance + s.scope)").or_null().only_filters(),
        text("name", "(CASE WHEN s.kind != 0 THEN s.name END)").or_null().only_filters(),
        Column { shown: Shown::Value, ..text("value", "coalesce(s.value, '')").only_filters() },
        choice("cause", "c.cause", StepCause::NAMES).or_null().only_filters(),
        key("causeKey", "c.cause_key").or_null().only_filters(),
        text("causeName", "c.name").or_null().only_filters(),
        text("worker", "c.worker").or_null().only_filters(),
        text("actorId", "c.actor").or_null().only_filters(),
        choice("actorType", "c.is_client", &["USER", "CLIENT"]).or_null().only_shown(),
        // Not a lookup: a long history is read in the order of its index, and not sorted for each page.
        Column { selectivity: Selectivity::Any, ..relation(STEP_OF_INSTANCE, "s.instance = $") },
    ],
    of_its_partition: &[STEP_OF_INSTANCE],
    is_everywhere: false,
    has_alternatives: false,
};

const _: () = assert!(
    StepKind::Command as u8 == 0
        && StepKind::Gap as u8 == 1
        && StepKind::ElementCompleted as u8 == 2
        && StepKind::ElementTerminated as u8 == 3,
    "queries have the numbers"
);

/// The end of the instance `p` is recorded, or everything after its last command has been.
macro_rules! is_current {
    () => {
        "(coalesce((SELECT position > (SELECT since FROM recorded_definition WHERE definition = c.definition) \
         FROM instance_step c WHERE instance = p.key AND kind = 0 ORDER BY position DESC LIMIT 1), 0) \
         OR EXISTS (SELECT 1 FROM instance_step WHERE instance = p.key AND element = 0 AND kind IN (2, 3)))"
    };
}

/// How much of a process instance the steps cover.
pub const STEP_COVERAGE: Entity = Entity {
    name: "step-coverages",
    one: "a process instance",
    from: "process_instance p",
    owner: None,
    access: Access::of_process("p.definition"),
    columns: &[
        key("processInstanceKey", "p.key").lookup(),
        boolean("isRecording", "(p.definition IN (SELECT definition FROM recorded_definition))")
            .only_shown(),
        boolean("isCurrent", is_current!()).only_shown(),
        boolean(
            "isComplete",
            concat!(
                "(",
                is_current!(),
                " AND NOT EXISTS (SELECT 1 FROM instance_step WHERE instance = p.key AND kind = 1))"
            ),
        )
        .only_shown(),
    ],
    of_its_partition: &["processInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};
