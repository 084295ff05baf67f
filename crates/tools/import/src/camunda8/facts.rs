//! What a verification looks for in the copy. It comes from the rows alone, and shares no code with `convert`.

use super::snapshot::Snapshot;
use super::tree::Tree;
use crate::verify::Fact;

pub(super) fn of(snapshot: &Snapshot, tree: &Tree) -> Vec<Fact> {
    let mut facts = Vec::new();
    for node in tree.active() {
        let key = node.key;
        if key != tree.instance.process_instance_key {
            facts.push(Fact::Active(key.to_string(), tree.id(node)));
        }
        let variables = snapshot.variables.of(key).iter();
        facts.extend(variables.map(|it| Fact::Variable(it.name.clone(), Some(it.value.clone()))));
        for it in snapshot.waits.of(key).iter().filter(|it| it.element_id == node.row.element_id) {
            facts.extend(
                it.details["dueDate"]
                    .as_i64()
                    .map(|due_ms| Fact::Timer(it.element_id.clone(), due_ms)),
            );
        }
        for it in snapshot.tasks.of(key).iter().filter(|it| it.state == "CREATED") {
            let due_ms = skep_env::parse_rfc3339(&it.due_date);
            facts.push(Fact::Task(it.user_task_key.to_string(), it.assignee.clone(), due_ms));
        }
        // A row may name the element that waits instead of its event.
        let is_event =
            |id: &str| tree.process.find(id).is_some_and(|it| it.1.kind.event().is_some());
        let open = snapshot
            .messages
            .of(key)
            .iter()
            .filter(|it| it.message_subscription_state == "CREATED");
        let open = open.filter(|it| {
            it.element_id != node.row.element_id && is_event(&it.element_id)
                || node.row.r#type == "INTERMEDIATE_CATCH_EVENT"
        });
        facts.extend(
            open.map(|it| Fact::Subscription(it.element_id.clone(), Some(it.message_name.clone()))),
        );
    }
    facts.sort();
    facts
}
