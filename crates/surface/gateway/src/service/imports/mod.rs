//! Imports and exports of running process instances and their definitions (ADR 60).
//!
//! A hierarchy goes to one of the initial partitions, which never change, so that a repeated import finds it after scaling.

mod convert;
mod decode;
mod encode;
mod export;
mod messages;

use std::collections::BTreeMap;

use futures::future::join_all;
use skep_broker_api::read::{ExportKind, ExportQuery};
use skep_protocol::access::{Ids, Permission};
use skep_protocol::limits::SOURCE_KEY_BYTES_MAX;
use skep_protocol::{
    Key, PartitionId, Payload, ProcessInstanceImportIntent, ProcessInstanceImportRecord, fnv, key,
    permission,
};
use skep_rest_model::hierarchy::Hierarchy;
use skep_rest_model::imports::{
    DeploymentImport, ImportResult, ImportStatus, ImportedDeployment, InstanceImport,
    ResumedImports,
};

pub use self::decode::{deployment_command, import_command};
pub use self::encode::import_result;
use super::Scope;
use super::access::reads::forbidden;
use super::command::FIRST_PARTITION;
use crate::error::{ErrorKind, GatewayError};
use crate::json::saturate;
use crate::limits::{IMPORT_ITEMS_MAX, IMPORTS_IN_FLIGHT_MAX};

const IMPORT: Permission = permission!(ProcessDefinition: Restore);

fn check_source(source: &str) -> Result<(), GatewayError> {
    if source.trim().is_empty() || source.len() > SOURCE_KEY_BYTES_MAX {
        let reason = format!("Expected the name of a source, of 1 to {SOURCE_KEY_BYTES_MAX} bytes");
        return Err(GatewayError::invalid(reason));
    }
    Ok(())
}

fn check_count(what: &str, count: usize) -> Result<(), GatewayError> {
    if count > IMPORT_ITEMS_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected at most {IMPORT_ITEMS_MAX} {what} in a request, but found {count}"
        )));
    }
    Ok(())
}

/// The partition that keeps the root's correlation key or business id unique. Without either, its source key decides.
fn partition_of(hierarchy: &Hierarchy, partitions: u32) -> PartitionId {
    let root = hierarchy.processes().next();
    let mut names = root.into_iter().flat_map(|it| [&it.correlation_key, &it.business_id]);
    if let Some(name) = names.find(|name| !name.is_empty()) {
        return key::partition_of_correlation_key(name, partitions);
    }
    // Keys often ascend in equal steps, which the hash of correlation keys does not spread.
    let hash = fnv::hash(hierarchy.root_key().as_bytes()) >> 16;
    u32::try_from(hash % u64::from(partitions.max(1))).unwrap_or_default() + 1
}

impl Scope {
    /// Imports each hierarchy on its own. The results are in the order of the request.
    pub(crate) async fn import_instances(
        &self,
        request: &InstanceImport,
    ) -> Result<Vec<ImportResult>, GatewayError> {
        if self.ids(IMPORT) == Ids::None {
            return Err(forbidden(IMPORT));
        }
        for process in request.hierarchies.iter().flat_map(Hierarchy::processes) {
            self.require(IMPORT, &process.id)?;
        }
        self.require_on_all(permission!(Resource: Create))?;
        check_source(&request.source)?;
        check_count("hierarchies", request.hierarchies.len())?;
        let partitions = self.gateway().hash_partitions()?;
        // An instance may have got a business id since its first import.
        let mut earlier = BTreeMap::new();
        if partitions > 1 {
            let keys: Vec<String> =
                request.hierarchies.iter().map(|it| it.root_key().to_owned()).collect();
            earlier = self.imported_roots(&request.source, &keys).await?;
        }
        let (mut results, mut is_stalled) = (Vec::new(), false);
        for chunk in request.hierarchies.chunks(IMPORTS_IN_FLIGHT_MAX) {
            let mut imports = Vec::new();
            for hierarchy in chunk {
                let partition = match earlier.get(hierarchy.root_key()) {
                    Some(root) => key::partition_of(*root),
                    None => partition_of(hierarchy, partitions),
                };
                imports.push(self.import(request, hierarchy, (!is_stalled).then_some(partition)));
            }
            let imported = join_all(imports).await;
            is_stalled = imported.iter().all(|it| it.status == ImportStatus::Retry);
            results.extend(imported);
        }
        Ok(results)
    }

    /// Without a partition, it is not submitted.
    async fn import(
        &self,
        request: &InstanceImport,
        hierarchy: &Hierarchy,
        partition: Option<PartitionId>,
    ) -> ImportResult {
        let outcome = async {
            let Some(partition) = partition else {
                let reason = "It was not submitted, because those before it have to be retried";
                return Err(GatewayError::new(ErrorKind::Unavailable, reason));
            };
            let tenant_id = self.record_tenant();
            let payload = import_command(&request.source, &tenant_id, hierarchy, request.dry_run)?;
            Ok(self.execute(partition, 0, payload).await?.payload)
        };
        import_result(hierarchy.root_key(), outcome.await)
    }

    /// The root keys of those source keys that were imported.
    async fn imported_roots(
        &self,
        source: &str,
        source_keys: &[String],
    ) -> Result<BTreeMap<String, Key>, GatewayError> {
        let mut source_keys = source_keys.to_vec();
        source_keys.retain(|key| key.len() <= SOURCE_KEY_BYTES_MAX);
        let query = ExportQuery {
            name: source.to_owned(),
            source_keys,
            ..self.export_query(ExportKind::ImportedKeys)
        };
        let mut pages = Vec::new();
        for partition in 1..=self.gateway().hash_partitions()? {
            pages.push(self.export(partition, query.clone()));
        }
        let mut roots = BTreeMap::new();
        for page in join_all(pages).await {
            roots
                .extend(page?.items.into_iter().map(|it| (it.source_key, it.process_instance_key)));
        }
        Ok(roots)
    }

    /// Deploys files with the version numbers that they have in a source.
    pub(crate) async fn import_deployment(
        &self,
        request: &DeploymentImport,
    ) -> Result<ImportedDeployment, GatewayError> {
        self.require_on_all(IMPORT)?;
        self.require_on_all(permission!(Resource: Create))?;
        if !request.source.is_empty() {
            check_source(&request.source)?;
        }
        let payload = deployment_command(
            &request.source,
            &self.record_tenant(),
            &request.deployment,
            request.dry_run,
        )?;
        match self.execute(FIRST_PARTITION, 0, payload).await?.payload {
            Payload::Deployment(_, record) => {
                Ok(encode::imported_deployment(record, request.dry_run))
            }
            _ => Err(GatewayError::unexpected_response("DEPLOYMENT CREATE")),
        }
    }

    /// Opens all start events of a source, and then resumes a slice of its hierarchies on each partition.
    pub(crate) async fn resume_imports(
        &self,
        source: &str,
    ) -> Result<ResumedImports, GatewayError> {
        check_source(source)?;
        let record = ProcessInstanceImportRecord {
            source: source.to_owned(),
            tenant_id: self.record_tenant(),
            ..ProcessInstanceImportRecord::default()
        };
        let command =
            Payload::ProcessInstanceImport(ProcessInstanceImportIntent::Resume, Box::new(record));
        let resume = async |partition: PartitionId| match self
            .execute(partition, 0, command.clone())
            .await?
            .payload
        {
            Payload::ProcessInstanceImport(_, slice) => Ok(slice),
            _ => Err(GatewayError::unexpected_response("PROCESS_INSTANCE_IMPORT RESUME")),
        };
        let mut definitions = 0;
        let mut resumed = loop {
            let slice = resume(FIRST_PARTITION).await?;
            if slice.released_keys.is_empty() {
                break slice.resumed_keys.len();
            }
            definitions += slice.released_keys.len();
        };
        let mut resumptions = Vec::new();
        for partition in FIRST_PARTITION + 1..=self.gateway().hash_partitions()? {
            resumptions.push(resume(partition));
        }
        for slice in join_all(resumptions).await {
            resumed += slice?.resumed_keys.len();
        }
        Ok(ResumedImports {
            resumed: saturate(resumed),
            resumed_definitions: saturate(definitions),
        })
    }
}
