//! User tasks, and their changes that wait for listeners.

use skep_bpmn::model::{Binding, ElementKind, UserTask as Model, UserTaskDetails};
use skep_protocol::hierarchy::{ElementState, StepKind, TaskAttributes, TaskTransition, UserTask};
use skep_protocol::{
    ImportedKind, NO_KEY, Payload, Rejection, RejectionType, UserTaskIntent, UserTaskRecord,
};

use super::plan::Node;
use super::{Checked, Installer, check_name, sort_by_source_key};
use crate::behavior::user_task::{PRIORITY_MAX, check_dates, date_for_clients};
use crate::state::DefinitionKind;

/// The model of a node that has a user task, given or not.
fn model<'a>(node: &'a Node<'_>) -> Option<&'a Model> {
    let ElementKind::UserTask(model) = &node.element().kind else { return None };
    let waits = node.is(ElementState::Activated) && !node.has_step(StepKind::Complete);
    (node.place.is_element() && (waits || node.given.user_task.is_some())).then_some(&**model)
}

fn set_attributes(node: &Node<'_>, task: &mut UserTaskRecord, given: &TaskAttributes) -> Checked {
    check_dates(&given.due_date, &given.follow_up_date)
        .map_err(|reason| node.invalid(format!("has an invalid user task: {reason}")))?;
    check_name(node, "assignee", &given.assignee)?;
    task.priority = given.priority.unwrap_or(task.priority);
    if !(0..=PRIORITY_MAX).contains(&i64::from(task.priority)) {
        return Err(node.invalid(format!("has a task priority outside 0 to {PRIORITY_MAX}")));
    }
    task.assignee.clone_from(&given.assignee);
    task.candidate_groups.clone_from(&given.candidate_groups);
    task.candidate_users.clone_from(&given.candidate_users);
    task.due_date = date_for_clients(&given.due_date);
    task.follow_up_date = date_for_clients(&given.follow_up_date);
    Ok(())
}

impl Installer<'_, '_> {
    pub(super) fn install_user_tasks(&mut self) -> Checked {
        let plan = self.plan;
        let mut tasks: Vec<_> = plan.nodes.iter().filter_map(|it| Some((it, model(it)?))).collect();
        sort_by_source_key(&mut tasks, |(node, _)| {
            node.given.user_task.as_ref().map_or("", |it| it.key.as_str())
        });
        tasks.into_iter().try_for_each(|(node, model)| self.install_user_task(node, model))
    }

    fn install_user_task(&mut self, node: &Node<'_>, model: &Model) -> Checked {
        let given = node.given.user_task.as_ref();
        let mut task = match given {
            Some(given) => self.given_task(node, model, given)?,
            None => {
                self.note_derived("user task", &node.element().id);
                let mut task = self.evaluate_task(node, model)?;
                task.candidate_groups = self.context.state.resolve_groups(task.candidate_groups);
                task
            }
        };
        let created_ms =
            given.map(|it| it.created_ms).filter(|it| *it != 0).unwrap_or(node.given.started_ms);
        if created_ms > 0 {
            task.creation_timestamp_ms = created_ms;
        }
        let key = self.context.next_key();
        task.user_task_key = key;
        let event =
            |intent, task: &UserTaskRecord| Payload::UserTask(intent, Box::new(task.clone()));
        self.context.event(key, event(UserTaskIntent::Creating, &task));
        let source_key = given.map_or("", |it| it.key.as_str());
        self.map_key(node, (ImportedKind::UserTask, key), source_key, created_ms)?;
        self.can_proceed = true;
        if node.transition() != Some(TaskTransition::Creating) {
            self.context.event(key, event(UserTaskIntent::Created, &task));
        }
        let Some(change) = given.and_then(|it| it.change.as_ref()) else { return Ok(()) };
        if let Some(attributes) = &change.attributes {
            set_attributes(node, &mut task, attributes)?;
        }
        let has_variables = !node.variables(&change.variables)?.is_empty();
        if has_variables && change.transition() != TaskTransition::Completing {
            return Err(node.invalid("has a change with variables that does not complete its task"));
        }
        task.action.clone_from(&change.action);
        task.changed_attributes.clone_from(&change.changed_attributes);
        task.variables = change.variables.clone();
        let intent = match change.transition() {
            TaskTransition::Creating => UserTaskIntent::Corrected,
            TaskTransition::Assigning => UserTaskIntent::Assigning,
            TaskTransition::Claiming => UserTaskIntent::Claiming,
            TaskTransition::Updating => UserTaskIntent::Updating,
            TaskTransition::Completing => UserTaskIntent::Completing,
        };
        self.context.event(key, event(intent, &task));
        Ok(())
    }

    fn evaluate_task(&mut self, node: &Node<'_>, model: &Model) -> Checked<UserTaskRecord> {
        let current = self.current(node)?;
        let task = self.context.user_task_record(&current, model);
        task.map_err(|problem| node.underivable("a part of its user task", &problem))
    }

    /// Evaluates only the parts of the model that are not given: their variables may have changed.
    fn given_task(
        &mut self,
        node: &Node<'_>,
        model: &Model,
        given: &UserTask,
    ) -> Checked<UserTaskRecord> {
        let has_form = !given.form_id.is_empty() || !given.external_form_reference.is_empty();
        let details = UserTaskDetails {
            headers: model.details.headers.clone(),
            form: model.details.form.clone().filter(|_| !has_form),
            ..UserTaskDetails::default()
        };
        let priority = model.priority.clone().filter(|_| given.attributes.priority.is_none());
        for (what, is_derived) in [
            ("task headers", given.headers.is_none() && !details.headers.is_empty()),
            ("form", details.form.is_some()),
            ("task priority", priority.is_some()),
        ] {
            if is_derived {
                self.note_derived(what, &node.element().id);
            }
        }
        let mut task =
            self.evaluate_task(node, &Model { details, priority, listeners: Vec::new() })?;
        set_attributes(node, &mut task, &given.attributes)?;
        if let Some(headers) = &given.headers {
            task.headers.clone_from(&headers.headers);
        }
        if has_form {
            task.external_form_reference.clone_from(&given.external_form_reference);
        }
        if !given.form_id.is_empty() {
            check_name(node, "form id", &given.form_id)?;
            let (state, id) = (&self.context.state, node.definition.name(&given.form_id));
            let key = match given.form_version {
                0 => state.bound_version(DefinitionKind::Form, &id, &Binding::Latest, NO_KEY),
                version => state.form_versions.get(&(id, version)),
            };
            task.form_key = key.ok_or_else(|| {
                let reason =
                    format!("has a version of the form '{}' that is not deployed", given.form_id);
                Rejection::new(RejectionType::NotFound, node.invalid(reason).reason)
            })?;
        }
        Ok(task)
    }
}
