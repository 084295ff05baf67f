//! `skep modify instance`: activates, terminates and moves elements of a running instance.

use clap::{ArgGroup, Args};
use serde_json::json;
use skep_client::proto::ModifyProcessInstanceRequest;
use skep_client::proto::modify_process_instance_request::{
    ActivateInstruction, MoveInstruction, TerminateInstruction, VariableInstruction,
};

use super::options::OperationArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::search::active_elements;
use crate::variables;

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("change").args(["activate", "terminate", "moves"]).required(true).multiple(true))]
#[command(after_help = "Examples:
  skep modify instance 2251799813685251 --move pay:ship --dry-run
  skep modify instance 2251799813685251 --activate pay --terminate ship --variables '{\"paid\": false}'")]
pub(crate) struct ModifyArgs {
    /// Process instance key
    #[arg(value_name = "KEY")]
    process_instance_key: i64,

    /// Element to activate; repeatable
    #[arg(long, value_name = "ELEMENT_ID")]
    activate: Vec<String>,

    /// Terminate all instances of an element, or one element instance; repeatable
    #[arg(long, value_name = "ELEMENT_ID|KEY", value_parser = element)]
    terminate: Vec<TerminateInstruction>,

    /// Terminate one element and activate another instead; repeatable
    #[arg(long = "move", value_name = "FROM:TO")]
    moves: Vec<Move>,

    /// Element instance to activate elements in, if their scope has several
    #[arg(long, value_name = "KEY")]
    ancestor: Option<i64>,

    /// Process variables to set first: JSON object, @file, or - for stdin; requires --activate or --move
    #[arg(long, value_name = "JSON|@FILE|-")]
    variables: Option<String>,

    /// Validate only: report every problem and change nothing
    #[arg(long)]
    dry_run: bool,

    #[command(flatten)]
    operation: OperationArgs,
}

/// An element, or one instance of it.
fn element(text: &str) -> Result<TerminateInstruction, String> {
    if text.is_empty() {
        return Err("expected an element ID or an element instance key".into());
    }
    // No BPMN id is all digits.
    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        let key = text.parse().map_err(|_| "the number is too large for a key".to_owned())?;
        return Ok(TerminateInstruction { element_instance_key: key, ..Default::default() });
    }
    Ok(TerminateInstruction { element_id: text.to_owned(), ..Default::default() })
}

#[derive(Clone, Debug)]
struct Move {
    from: TerminateInstruction,
    to: String,
}

impl std::str::FromStr for Move {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.split_once(':') {
            Some((from, to)) if !to.is_empty() => {
                Ok(Self { from: element(from)?, to: to.to_owned() })
            }
            _ => Err("expected FROM:TO element IDs, for example pay:ship".into()),
        }
    }
}

impl ModifyArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let key = self.process_instance_key;
        let request = self.request()?;
        let client = cx.connect().await?;
        let text = if self.dry_run {
            // A server without this query also ignores the dry-run flag, and would modify the instance.
            active_elements(&client, key).await?;
            client.check_modification(request).await?;
            format!("the modification of process instance {key} is valid; nothing was changed")
        } else {
            client.modify_process_instance(request).await?;
            format!("modified process instance {key}")
        };
        cx.format
            .done(&text, &json!({"processInstanceKey": key.to_string(), "dryRun": self.dry_run}))
    }

    fn request(&self) -> Result<ModifyProcessInstanceRequest, Failure> {
        let variables = variables::read(self.variables.as_deref())?;
        // Process variables are shared by all elements, so only the first activation carries them.
        let mut variables: Vec<_> = (!variables.is_empty())
            .then(|| VariableInstruction { variables, scope_id: String::new() })
            .into_iter()
            .collect();
        let ancestor = self.ancestor.unwrap_or_default();
        let activate_instructions = self
            .activate
            .iter()
            .map(|element| ActivateInstruction {
                element_id: element.clone(),
                ancestor_element_instance_key: ancestor,
                variable_instructions: std::mem::take(&mut variables),
            })
            .collect();
        let move_instructions = self
            .moves
            .iter()
            .map(|it| MoveInstruction {
                source_element_instance_key: it.from.element_instance_key,
                source_element_id: it.from.element_id.clone(),
                target_element_id: it.to.clone(),
                variable_instructions: std::mem::take(&mut variables),
                ancestor_element_instance_key: ancestor,
                infer_ancestor_scope_from_source_hierarchy: self.ancestor.is_none(),
                ..MoveInstruction::default()
            })
            .collect();
        if !variables.is_empty() {
            let message = "--variables requires --activate or --move; to only set variables, use `skep set variables`";
            return Err(Failure::Usage(message.into()));
        }
        Ok(ModifyProcessInstanceRequest {
            process_instance_key: self.process_instance_key,
            activate_instructions,
            terminate_instructions: self.terminate.clone(),
            move_instructions,
            operation_reference: self.operation.reference,
        })
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Debug, Parser)]
    struct Harness {
        #[command(flatten)]
        args: ModifyArgs,
    }

    fn parsed(arguments: &[&str]) -> Result<ModifyArgs, clap::Error> {
        let arguments = ["modify", "5"].iter().chain(arguments);
        Harness::try_parse_from(arguments).map(|harness| harness.args)
    }

    #[test]
    fn places_are_elements_or_instances_of_them() {
        let args = parsed(&["--terminate", "a", "--terminate", "77", "--move", "8:b"]);
        let request = args.expect("parses").request().expect("a request");
        let keys: Vec<_> =
            request.terminate_instructions.iter().map(|it| it.element_instance_key).collect();
        assert_eq!(
            (keys, request.terminate_instructions[0].element_id.as_str()),
            (vec![0, 77], "a")
        );
        let moved = &request.move_instructions[0];
        assert_eq!((moved.source_element_instance_key, moved.target_element_id.as_str()), (8, "b"));
        assert!(parsed(&["--move", "a"]).is_err() && parsed(&["--move", "a:"]).is_err());
        assert!(parsed(&[]).is_err(), "nothing to do");
    }

    #[test]
    fn variables_come_once_and_with_an_element() {
        let args = parsed(&["--activate", "a", "--activate", "b", "--variables", "{\"x\": 1}"]);
        let request = args.expect("parses").request().expect("a request");
        let counts: Vec<_> =
            request.activate_instructions.iter().map(|it| it.variable_instructions.len()).collect();
        assert_eq!(counts, [1, 0]);
        let alone = parsed(&["--terminate", "a", "--variables", "{}"]).expect("parses").request();
        assert!(matches!(alone, Err(Failure::Usage(_))));
    }
}
