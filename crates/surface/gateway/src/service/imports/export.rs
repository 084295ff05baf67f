//! Reads of whole hierarchies and deployments from the engine's state. They need permissions on all resources.

use futures::future::join_all;
use prost::Message;
use skep_broker_api::read::{
    ExportKind, ExportPage, ExportQuery, Exported, StateQuery, StateResult,
};
use skep_protocol::{Feature, FeatureLevel, Key, NO_KEY, PartitionId, key, permission};
use skep_rest_model::imports::{
    DeploymentExport, DeploymentPage, HierarchyPage, HoldPage, ImportReadback, InstanceExport,
    SuspendedImports,
};

use super::{check_count, check_source, encode};
use crate::error::GatewayError;
use crate::json::optional_key;
use crate::limits::{READBACK_BYTES_MAX, READBACKS_IN_FLIGHT_MAX, REQUEST_TIMEOUT_DEFAULT};
use crate::service::command::FIRST_PARTITION;
use crate::service::{Scope, validate};

impl Scope {
    pub(super) fn export_query(&self, kind: ExportKind) -> ExportQuery {
        ExportQuery { kind: kind as i32, tenant_id: self.record_tenant(), ..ExportQuery::default() }
    }

    /// The caller's permissions must have been checked.
    pub(super) async fn export(
        &self,
        partition: PartitionId,
        query: ExportQuery,
    ) -> Result<ExportPage, GatewayError> {
        let (scope, query) = (self.for_exports(), StateQuery::Export(Box::new(query)));
        match scope.read_state(partition, query, REQUEST_TIMEOUT_DEFAULT).await? {
            StateResult::Export(page) => Ok(page),
            _ => Err(GatewayError::unexpected_response("an export")),
        }
    }

    fn require_all_instances(&self) -> Result<(), GatewayError> {
        self.require_on_all(permission!(ProcessDefinition: ReadProcessInstance))?;
        self.require_on_all(permission!(ProcessDefinition: ReadUserTask))
    }

    /// One page of one partition. The cursor is a key, so it names its partition.
    pub(super) async fn page(
        &self,
        query: ExportQuery,
        after: Option<skep_rest_model::Key>,
    ) -> Result<ExportPage, GatewayError> {
        let (partition, last) = match after {
            Some(after) => self.gateway().locate(after.0)?,
            None => (FIRST_PARTITION, NO_KEY),
        };
        let mut page = self.export(partition, ExportQuery { key: last, ..query }).await?;
        if page.next == NO_KEY && partition < self.gateway().partitions()? {
            page.next = key::compose(partition + 1, 0);
        }
        Ok(page)
    }

    async fn hierarchy_page(
        &self,
        query: ExportQuery,
        after: Option<skep_rest_model::Key>,
    ) -> Result<HierarchyPage, GatewayError> {
        self.require_all_instances()?;
        let page = self.page(query, after).await?;
        let items = page.items.into_iter().map(encode::exported).collect();
        Ok(HierarchyPage { items, next: optional_key(page.next) })
    }

    pub(crate) async fn export_instances(
        &self,
        request: InstanceExport,
    ) -> Result<HierarchyPage, GatewayError> {
        let name = request.process_definition_id;
        validate::text("a process id", &name)?;
        let query = ExportQuery { name, ..self.export_query(ExportKind::Hierarchies) };
        self.hierarchy_page(query, request.after).await
    }

    pub(crate) async fn suspended_imports(
        &self,
        request: SuspendedImports,
    ) -> Result<HierarchyPage, GatewayError> {
        check_source(&request.source)?;
        let query =
            ExportQuery { name: request.source, ..self.export_query(ExportKind::Suspended) };
        self.hierarchy_page(query, request.after).await
    }

    /// The imported hierarchies of the first source keys, as many as fit into a response.
    pub(crate) async fn read_imports(
        &self,
        request: ImportReadback,
    ) -> Result<HierarchyPage, GatewayError> {
        self.require_all_instances()?;
        check_source(&request.source)?;
        check_count("source keys", request.source_keys.len())?;
        let roots = self.imported_roots(&request.source, &request.source_keys).await?;
        let (mut page, mut bytes) = (HierarchyPage::default(), 0);
        for chunk in request.source_keys.chunks(READBACKS_IN_FLIGHT_MAX) {
            let mut reads = Vec::new();
            for source_key in chunk {
                reads.push(self.read_import(source_key, roots.get(source_key).copied()));
            }
            for item in join_all(reads).await {
                let item = item?;
                bytes += item.encoded_len();
                page.items.push(encode::exported(item));
                if bytes >= READBACK_BYTES_MAX {
                    return Ok(page);
                }
            }
        }
        Ok(page)
    }

    async fn read_import(
        &self,
        source_key: &str,
        root: Option<Key>,
    ) -> Result<Exported, GatewayError> {
        let without = |reason: &str| Exported {
            process_instance_key: root.unwrap_or(NO_KEY),
            source_key: source_key.to_owned(),
            hierarchy: None,
            reason: reason.to_owned(),
        };
        let Some(root) = root else { return Ok(without("it was not imported")) };
        let query = ExportQuery { key: root, ..self.export_query(ExportKind::Imported) };
        Ok(match self.export(key::partition_of(root), query).await?.items.pop() {
            Some(item) => Exported { source_key: source_key.to_owned(), ..item },
            None => without("it has ended"),
        })
    }

    /// The holds of the processes that the caller may read.
    pub(crate) async fn definition_holds(
        &self,
        after: Option<skep_rest_model::Key>,
    ) -> Result<HoldPage, GatewayError> {
        let level = FeatureLevel::from_number(self.gateway().node().upgrade_status().feature_level);
        // There are none, and the leader may not know the query.
        if level.is_some_and(|level| level < Feature::DEFINITION_HOLD.level) {
            return Ok(HoldPage::default());
        }
        let last =
            after.map(|it| self.gateway().locate(it.0)).transpose()?.map_or(NO_KEY, |it| it.1);
        let query = ExportQuery { key: last, ..self.export_query(ExportKind::Holds) };
        let mut page = self.export(FIRST_PARTITION, query).await?;
        let readable = self.ids(permission!(ProcessDefinition: ReadProcessDefinition));
        page.holds.retain(|it| readable.contains(&it.bpmn_process_id));
        Ok(HoldPage {
            items: page.holds.into_iter().map(encode::hold).collect(),
            next: optional_key(page.next),
        })
    }

    pub(crate) async fn export_deployments(
        &self,
        request: DeploymentExport,
    ) -> Result<DeploymentPage, GatewayError> {
        self.require_on_all(permission!(Resource: Read))?;
        self.require_on_all(permission!(ProcessDefinition: ReadProcessDefinition))?;
        self.require_on_all(permission!(DecisionRequirementsDefinition: Read))?;
        let last = match request.after {
            Some(after) => self.gateway().locate(after.0)?.1,
            None => NO_KEY,
        };
        let query = ExportQuery { key: last, ..self.export_query(ExportKind::Deployments) };
        let page = self.export(FIRST_PARTITION, query).await?;
        let items = page.deployments.into_iter().map(encode::deployment).collect();
        Ok(DeploymentPage { items, next: optional_key(page.next) })
    }
}
