//! Message subscriptions of catch elements and start events.

use skep_protocol::ProcessMessageSubscriptionRecord;

use super::*;

row! {
    MessageSubscription in "message_subscription", from subscription: ProcessMessageSubscriptionRecord;
    instance: u64 = subscription.process_instance_key,
    definition: u64 = subscription.process_definition_key,
    element_id: String = subscription.element_id.clone(),
    element: u64 = subscription.element_instance_key,
    kind: u8 = SubscriptionKind::Process.number(),
    state: u8,
    message_name: String = subscription.message_name.clone(),
    correlation_key: String = subscription.correlation_key.clone(),
    updated: i64,
}

/// Open and closed message subscriptions.
pub const MESSAGE_SUBSCRIPTIONS: Entity = Entity {
    name: "message-subscriptions",
    one: "a message subscription",
    // Every partition stores the subscriptions of start events. Only those of partition 1 are returned.
    from: "(SELECT * FROM message_subscription WHERE kind != 0 OR key >> 51 = 1 AND +instance = 0) s \
           LEFT JOIN process_definition d ON d.key = s.definition \
           LEFT JOIN process_instance p ON p.key = s.instance \
           LEFT JOIN element n ON n.definition = s.definition AND n.id = s.element_id",
    owner: Some("s.instance"),
    access: Access::of_process("s.definition"),
    columns: &[
        key("messageSubscriptionKey", "s.key").lookup(),
        choice("messageSubscriptionState", "s.state", SubscriptionState::NAMES)
            .implies(&["CREATED"], "s.state = 0"),
        choice("messageSubscriptionType", "s.kind", SubscriptionKind::NAMES),
        text("messageName", "s.message_name"),
        text("correlationKey", "nullif(s.correlation_key, '')").or_null(),
        time("lastUpdatedDate", "s.updated"),
        element_id("s.element_id"),
        key("elementInstanceKey", "nullif(s.element, 0)")
            .or_null()
            .via(of_elements!("s.instance != 0 AND s.instance")),
        key("processInstanceKey", "nullif(s.instance, 0)")
            .or_null()
            .via("s.instance != 0 AND s.instance IN ($)"),
        root("p.root"),
        key("processDefinitionKey", "s.definition").or_null().only_filters(),
        text("processDefinitionId", "d.id"),
        text("processDefinitionName", "d.name").or_null(),
        integer("processDefinitionVersion", "d.version").or_null(),
        business_id!("s.key", "s.instance != 0 AND s.instance"),
        tenant(tenant_of!("s.definition")),
        text("toolName", "n.properties ->> '$.\"io.camunda.tool:name\"'").or_null(),
        text("inboundConnectorType", "n.properties ->> '$.\"inbound.type\"'").or_null(),
        text("toolProperties", "json_remove(n.properties, '$.\"inbound.type\"')")
            .only_shown()
            .json("{}"),
    ],
    of_its_partition: &["messageSubscriptionKey", "processInstanceKey", "elementInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};

#[cfg(test)]
mod tests {
    use skep_protocol::key::compose;

    #[test]
    fn keys_of_the_first_partition_are_told_by_their_bits() {
        assert_eq!([compose(1, 7) >> 51, compose(2, 7) >> 51], [1, 2]);
    }
}
