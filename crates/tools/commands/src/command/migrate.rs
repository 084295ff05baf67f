//! `skep migrate instance`: moves an instance to another version of its process, or to another process.

use clap::Args;
use serde_json::{Value, json};
use skep_client::proto::MigrateProcessInstanceRequest;
use skep_client::proto::migrate_process_instance_request::{MappingInstruction, MigrationPlan};

use super::options::OperationArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::search::active_elements;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep migrate instance 2251799813685251 --to 2251799813685300 --dry-run
  skep migrate instance 2251799813685251 --to 2251799813685300 --map pay:charge")]
pub(crate) struct MigrateArgs {
    /// Process instance key
    #[arg(value_name = "KEY")]
    process_instance_key: i64,

    /// Key of the target process definition, as shown by `skep list definitions`
    #[arg(long = "to", value_name = "KEY")]
    process_definition_key: i64,

    /// Map an element to a different ID in the target; repeatable. Other active elements keep their ID
    #[arg(long = "map", value_name = "OLD:NEW", value_parser = mapping)]
    mappings: Vec<(String, String)>,

    /// Validate only: report every problem and change nothing
    #[arg(long)]
    dry_run: bool,

    #[command(flatten)]
    operation: OperationArgs,
}

fn mapping(text: &str) -> Result<(String, String), String> {
    match text.split_once(':') {
        Some((old, new)) if !old.is_empty() && !new.is_empty() => Ok((old.into(), new.into())),
        _ => Err("expected OLD:NEW element IDs, for example pay:charge".into()),
    }
}

impl MigrateArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let (key, target) = (self.process_instance_key, self.process_definition_key);
        let client = cx.connect().await?;
        let active = match active_elements(&client, key).await {
            Ok(active) => active,
            // A server without this query also ignores the dry-run flag, and would migrate the instance.
            Err(failure) if self.dry_run => return Err(failure),
            // The server rejects the migration if an active element is unmapped.
            Err(_) => Vec::new(),
        };
        let mappings = completed(self.mappings, active);
        let mapping_instructions = mappings
            .iter()
            .map(|(old, new)| MappingInstruction {
                source_element_id: old.clone(),
                target_element_id: new.clone(),
            })
            .collect();
        let request = MigrateProcessInstanceRequest {
            process_instance_key: key,
            migration_plan: Some(MigrationPlan {
                target_process_definition_key: target,
                mapping_instructions,
            }),
            operation_reference: self.operation.reference,
        };
        let text = if self.dry_run {
            client.check_migration(request).await?;
            format!("process instance {key} can be migrated to {target}; nothing was changed")
        } else {
            client.migrate_process_instance(request).await?;
            format!("migrated process instance {key} to {target}")
        };
        let mappings: serde_json::Map<String, Value> =
            mappings.into_iter().map(|(old, new)| (old, json!(new))).collect();
        cx.format.done(
            &text,
            &json!({
                "processInstanceKey": key.to_string(),
                "processDefinitionKey": target.to_string(),
                "mappings": mappings,
                "dryRun": self.dry_run,
            }),
        )
    }
}

/// The mappings, with each other element mapped to its own id.
fn completed(mut mappings: Vec<(String, String)>, active: Vec<String>) -> Vec<(String, String)> {
    for id in active {
        if !mappings.iter().any(|(old, _)| *old == id) {
            mappings.push((id.clone(), id));
        }
    }
    mappings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn elements_keep_their_ids_unless_they_are_mapped() {
        let pay = mapping("pay:charge").expect("a mapping");
        let active = ["ship", "pay", "ship"].map(str::to_owned).to_vec();
        let kept = ("ship".to_owned(), "ship".to_owned());
        assert_eq!(completed(vec![pay.clone()], active), [pay, kept]);
        assert!(mapping("pay").is_err() && mapping(":pay").is_err());
    }
}
