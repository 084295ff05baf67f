//! Authorization of deleting decision evaluations. One is deleted whole, so the caller needs the permission for each of its
//! decisions.

use std::collections::BTreeSet;

use serde_json::json;
use skep_protocol::access::{Ids, Permission};
use skep_protocol::{Key, permission};
use skep_view::entity::DECISION_INSTANCES;

use super::ViewSearch;
use crate::error::Result;
use crate::limits::OPERATION_ITEMS_MAX;
use crate::service::Scope;
use crate::service::access::reads::forbidden;

const READ: Permission = permission!(DecisionDefinition: ReadDecisionInstance);
const DELETE: Permission = permission!(DecisionDefinition: DeleteDecisionInstance);

impl Scope {
    /// The first row of an evaluation, if the caller may delete it.
    pub(in crate::service) async fn deletable_evaluation(&self, key: i64) -> Result<String> {
        let (_, key) = self.gateway().locate(key)?;
        let row =
            self.with_permission(READ, Ids::All).decision_instance(&format!("{key}-1")).await?;
        if self.deletable_evaluations(vec![key]).await?.is_empty() {
            return Err(forbidden(DELETE));
        }
        Ok(row)
    }

    /// Those of these evaluations that the caller may delete. They have to be in the caller's tenants.
    pub(super) async fn deletable_evaluations(&self, mut keys: Vec<Key>) -> Result<Vec<Key>> {
        let permitted = match self.ids(DELETE) {
            Ids::All => return Ok(keys),
            Ids::None => return Ok(Vec::new()),
            Ids::Only(ids) => ids,
        };
        let others = json!({"decisionDefinitionId": {"$notIn": *permitted}});
        let search =
            ViewSearch::of_keys(&DECISION_INSTANCES, "decisionEvaluationKey", keys.clone())?
                .and(ViewSearch::of_filter(&DECISION_INSTANCES, &others)?);
        let denied =
            self.with_permission(READ, Ids::All).keys_in_view(&search, OPERATION_ITEMS_MAX).await?;
        let denied = BTreeSet::from_iter(denied);
        keys.retain(|key| !denied.contains(key));
        Ok(keys)
    }
}
