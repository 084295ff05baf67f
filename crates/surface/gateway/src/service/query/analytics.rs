//! Process analytics: every partition reads its rollups, and the gateway adds them up.

use skep_protocol::access::Ids;
use skep_protocol::permission;
use skep_view::ViewQuery;
use skep_view::analytics::{Analytics, AnalyticsQuery};

use super::merge::gather;
use super::not_found;
use crate::error::Result;
use crate::service::Scope;
use crate::service::access::reads::forbidden;

impl Scope {
    /// The analytics of a definition. One of another tenant is not found; one without the permission is forbidden.
    pub(crate) async fn analytics(&self, query: AnalyticsQuery) -> Result<Analytics> {
        if let Some(analytics) = self.readable_analytics(query).await? {
            return Ok(analytics);
        }
        let read = permission!(ProcessDefinition: ReadProcessInstance);
        if self.ids(read) != Ids::All {
            // Only whether the definition exists is needed, so the range is one minute.
            let probe = AnalyticsQuery { from_ms: 0, to_ms: 60_000, ..query };
            if self.with_permission(read, Ids::All).readable_analytics(probe).await?.is_some() {
                return Err(forbidden(read));
            }
        }
        let hint = "POST /v2/process-definitions/search lists the keys";
        Err(not_found("a process definition", query.definition.cast_signed(), hint))
    }

    /// A partition that the deployment has not reached yet has no part, and no instances either.
    async fn readable_analytics(&self, query: AnalyticsQuery) -> Result<Option<Analytics>> {
        let read = |partition| self.read_view(partition, ViewQuery::Analytics(query));
        let parts = gather((1..=self.gateway().partitions()?).collect(), read).await?;
        Ok(parts
            .into_iter()
            .filter_map(|part| part.analytics)
            .map(|it| *it)
            .reduce(Analytics::merge))
    }
}
