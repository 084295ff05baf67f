//! Script task with FEEL: the result becomes a variable.

use skep_bpmn::model::ScriptExpression;
use skep_protocol::ErrorType;

use crate::behavior::variables;
use crate::context::Context;
use crate::model::current::Current;
use crate::model::expression;
use crate::model::problem::Outcome;
use crate::value::document;

impl Context<'_> {
    pub(super) fn activate_script(
        &mut self,
        current: &Current,
        script: &ScriptExpression,
    ) -> Outcome {
        let value =
            self.feel().evaluate(&script.expression, current.key, ErrorType::ExtractValueError)?;
        let value = expression::encode(&value);
        let name = &script.result_variable;
        variables::check_depth(name, &value, ErrorType::ExtractValueError)?;
        let variables = document::build(&[(name, value)]);
        self.activated_and_completed(current.key, variables);
        Ok(())
    }
}
