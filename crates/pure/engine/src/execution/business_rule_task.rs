//! Business rule task with a decision: evaluated at once, its output becomes a variable.

use skep_bpmn::model::{Binding, CalledDecision};
use skep_protocol::{DecisionCaller, DecisionEvaluationRecord, DecisionRecord, ErrorType};

use crate::behavior::decision::Noted;
use crate::behavior::forms::remedy;
use crate::behavior::variables;
use crate::context::Context;
use crate::model::current::Current;
use crate::model::expression::ScopeVariables;
use crate::model::problem::{Outcome, Problem};
use crate::model::secrets;
use crate::state::State;
use crate::value::document;

impl Context<'_> {
    pub(super) fn activate_decision(
        &mut self,
        current: &Current,
        called: &CalledDecision,
    ) -> Outcome {
        self.flush_outputs();
        let decision_id = self.feel().string(&called.decision_id, current.key)?;
        let binding = self.feel().binding(&called.binding, current.key)?;
        let decision = called_decision(&self.state, current, &decision_id, &binding)?;
        let graph = self.decision_graph(&decision).ok_or_else(|| unreadable(&decision))?;
        let scope = ScopeVariables::new(&self.state, current.key);
        let noted = Noted::new(&scope);
        let record = self
            .evaluate_decision(&graph, &decision, &noted)
            .ok_or_else(|| unreadable(&decision))?;
        let inputs =
            if record.failed_decision_id.is_empty() { String::new() } else { noted.inputs() };
        let record = DecisionEvaluationRecord {
            variables: noted.document(),
            caller: Some(Box::new(caller(current))),
            ..record
        };
        let output = record.decision_output.clone();
        let failure = (!record.failed_decision_id.is_empty())
            .then(|| format!("{}{inputs}", record.evaluation_failure_message));
        let resolved = secrets::check_decision(&scope, &record.variables, &output);
        self.write_evaluation(record);
        if let Some(failure) = failure {
            return Err(Problem::new(ErrorType::DecisionEvaluationError, failure));
        }
        resolved?;
        let name = &called.result_variable;
        variables::check_depth(name, &output, ErrorType::DecisionEvaluationError)?;
        let variables = document::build(&[(name, output)]);
        self.activated_and_completed(current.key, variables);
        Ok(())
    }
}

fn caller(current: &Current) -> DecisionCaller {
    let instance = &current.instance.record;
    DecisionCaller {
        bpmn_process_id: instance.bpmn_process_id.clone(),
        process_definition_key: instance.process_definition_key,
        process_instance_key: instance.process_instance_key,
        element_id: instance.element_id.clone(),
        element_instance_key: current.key,
        root_process_instance_key: instance.root_process_instance_key,
    }
}

fn unreadable(decision: &DecisionRecord) -> Problem {
    let (id, version) = (&decision.decision_id, decision.version);
    Problem::internal(format!("version {version} of the decision '{id}' cannot be read"))
}

/// The version of a decision that the task is bound to.
fn called_decision(
    state: &State,
    current: &Current,
    decision_id: &str,
    binding: &Binding,
) -> Outcome<DecisionRecord> {
    let name = current.definition.name(decision_id);
    let key = match binding {
        Binding::Latest => state.latest_decision(&name),
        Binding::Deployment => {
            let id = (current.definition.deployment_key, decision_id.to_owned());
            state.decisions_by_deployment.get(&id)
        }
        Binding::VersionTag(tag) => state.decision_version_tags.get(&(name, tag.to_string())),
    };
    let decision = key.and_then(|key| state.decisions.get(&key));
    decision.ok_or_else(|| {
            let message = match binding {
                Binding::Latest => format!(
                    "Expected to evaluate decision '{decision_id}', but no decision found for id '{decision_id}'"
                ),
                Binding::Deployment => format!(
                    "Expected to evaluate decision '{decision_id}' with binding type 'deployment', but no such \
                     decision found in the deployment '{}' of this process. {}", current.definition.deployment_key, remedy(binding)
                ),
                Binding::VersionTag(tag) => format!(
                    "Expected to evaluate decision '{decision_id}' with version tag '{tag}', but no such decision found. {}", remedy(binding)
                ),
            };
            Problem::new(ErrorType::CalledDecisionError, message)
        })
}
