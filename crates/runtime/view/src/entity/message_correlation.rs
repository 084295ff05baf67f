//! Correlated message subscriptions: the messages that elements and start events have received.

use skep_protocol::ProcessMessageSubscriptionRecord;

use super::*;

row! {
    MessageCorrelation in "message_correlation", from subscription: ProcessMessageSubscriptionRecord;
    message: u64 = subscription.message_key,
    instance: u64 = subscription.process_instance_key,
    definition: u64 = subscription.process_definition_key,
    element_id: String = subscription.element_id.clone(),
    element: u64 = subscription.element_instance_key,
    subscription: u64,
    message_name: String = subscription.message_name.clone(),
    correlation_key: String = subscription.correlation_key.clone(),
    correlated: i64,
}

/// One row for each correlation of a message.
pub const MESSAGE_CORRELATIONS: Entity = Entity {
    name: "correlated-message-subscriptions",
    one: "a correlated message subscription",
    from: "message_correlation c LEFT JOIN process_definition d ON d.key = c.definition \
           LEFT JOIN process_instance p ON p.key = c.instance",
    owner: Some("c.instance"),
    access: Access::of_process("c.definition"),
    columns: &[
        key("messageKey", "c.message").lookup(),
        // A message is correlated to at most one instance of each process.
        key("processInstanceKey", "c.instance").also_key().lookup(),
        // The record of a start event names no subscription, but only one is open at a time.
        key(
            "subscriptionKey",
            "coalesce(c.subscription, (SELECT max(key) FROM message_subscription \
             WHERE kind = 0 AND definition = c.definition AND element_id = c.element_id))",
        )
        .or_null()
        .via(
            "c.key IN (SELECT o.key FROM message_subscription s CROSS JOIN message_correlation o ON o.instance = s.instance \
             WHERE s.key IN ($) UNION ALL SELECT key FROM message_correlation WHERE element_id IN \
             (SELECT element_id FROM message_subscription WHERE key IN ($) AND +kind = 0))",
        ),
        text("messageName", "c.message_name"),
        text("correlationKey", "nullif(c.correlation_key, '')").or_null(),
        time("correlationTime", "c.correlated"),
        element_id("c.element_id"),
        key("elementInstanceKey", "nullif(c.element, 0)").or_null().via(of_elements!("c.instance")),
        integer("partitionId", "(c.instance >> 51)"),
        key("processDefinitionKey", "c.definition"),
        text("processDefinitionId", "d.id"),
        root("p.root"),
        business_id!("coalesce(c.subscription, 0)", "c.instance"),
        tenant(tenant_of!("c.definition")),
    ],
    of_its_partition: &["processInstanceKey", "elementInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};
