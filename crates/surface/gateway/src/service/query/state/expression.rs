//! Evaluation of FEEL expressions against the variables of a scope.

use bytes::Bytes;
use skep_broker_api::read::{Evaluated, Evaluation, StateQuery, StateResult};
use skep_protocol::NO_KEY;

use crate::error::{GatewayError, Result};
use crate::limits::REQUEST_TIMEOUT_DEFAULT;
use crate::service::Scope;
use crate::service::query::not_found;

impl Scope {
    /// Evaluates an expression with `variables` and those visible in the variable scope `scope`.
    pub(crate) async fn evaluate_expression(
        &self,
        expression: &str,
        scope: Option<i64>,
        variables: Bytes,
    ) -> Result<Evaluated> {
        let random_seed = self.gateway().node().next_awaited();
        let (partition, scope_key) = match scope {
            Some(scope) => self.gateway().locate(scope)?,
            // Any partition will do.
            None => {
                let partitions = u64::from(self.gateway().partitions()?).max(1);
                (u32::try_from(random_seed % partitions).unwrap_or_default() + 1, NO_KEY)
            }
        };
        let query = StateQuery::Evaluation(Evaluation {
            expression: expression.trim_start().trim_start_matches('=').to_owned(),
            scope_key,
            variables,
            now_ms: self.gateway().node().now_ms(),
            random_seed,
            tenant_id: self.tenant_ids().first().cloned(),
        });
        let result = self.read_state(partition, query, REQUEST_TIMEOUT_DEFAULT).await?;
        let StateResult::Evaluation(evaluated) = result else {
            return Err(GatewayError::unexpected_response("an expression"));
        };
        if !evaluated.has_scope {
            let one = "an active process instance or element instance";
            return Err(not_found(one, scope_key, "it may have ended"));
        }
        if !evaluated.failure.is_empty() {
            return Err(GatewayError::invalid(evaluated.failure));
        }
        Ok(evaluated)
    }
}
