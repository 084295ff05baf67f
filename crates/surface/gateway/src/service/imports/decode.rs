//! From the import format to the engine's commands. Only the shape is checked here.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use skep_protocol::hierarchy as engine;
use skep_protocol::limits::{HIERARCHY_BYTES_MAX, SOURCE_KEY_BYTES_MAX};
use skep_protocol::{
    DeploymentImport, DeploymentIntent, DeploymentRecord, ImportedVersion, Payload,
    ProcessInstanceImportIntent, ProcessInstanceImportRecord, ResourceRecord, VersionedKind,
};
use skep_rest_model::hierarchy::{
    DefinitionType, DefinitionVersion, Hierarchy, HierarchyElement, StartTimer,
    VersionedDeployment, VersionedResource,
};

use super::convert::{Convert, Decoded};
use crate::error::GatewayError;
use crate::limits::{DEPLOYMENT_RESOURCES_MAX, REQUEST_BYTES_MAX};
use crate::service::validate::{self, excerpt};

/// The command that imports a hierarchy. `tenant_id` is empty for the default tenant.
///
/// # Errors
/// When a value is malformed, or the hierarchy is too large.
pub fn import_command(
    source: &str,
    tenant_id: &str,
    given: &Hierarchy,
    is_dry_run: bool,
) -> Result<Payload, GatewayError> {
    let in_element = |given: &HierarchyElement| {
        element(given).map_err(|error| {
            GatewayError::invalid(format!("In the element '{}': {error}", excerpt(&given.key)))
        })
    };
    let elements = all(&given.elements, in_element)?;
    let hierarchy = engine::Hierarchy { elements, steps: given.steps.to_engine()? }.to_bytes();
    if hierarchy.len() > HIERARCHY_BYTES_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected a hierarchy of at most {HIERARCHY_BYTES_MAX} bytes, but it has {}. Move large variables to \
             documents",
            hierarchy.len()
        )));
    }
    let record = ProcessInstanceImportRecord {
        source: source.to_owned(),
        source_key: given.root_key().to_owned(),
        bpmn_process_id: given.processes().next().map(|it| it.id.clone()).unwrap_or_default(),
        tenant_id: tenant_id.to_owned(),
        hierarchy,
        is_dry_run,
        maps_inputs: given.map_inputs,
        has_leased_job: given.elements.iter().flat_map(|it| &it.job).any(|job| job.leased),
        ..ProcessInstanceImportRecord::default()
    };
    Ok(Payload::ProcessInstanceImport(ProcessInstanceImportIntent::Import, Box::new(record)))
}

/// The command that deploys files with given version numbers. `tenant_id` is empty for the default tenant. With a
/// `source`, their start events wait for its resumption.
///
/// # Errors
/// When a file is malformed, or they exceed the limits of a deployment.
pub fn deployment_command(
    source: &str,
    tenant_id: &str,
    given: &VersionedDeployment,
    is_dry_run: bool,
) -> Result<Payload, GatewayError> {
    let resources = all(&given.resources, resource)?;
    let bytes: usize = resources.iter().map(|it| it.name.len() + it.content.len()).sum();
    if resources.len() > DEPLOYMENT_RESOURCES_MAX || bytes > REQUEST_BYTES_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected at most {DEPLOYMENT_RESOURCES_MAX} resources of {REQUEST_BYTES_MAX} bytes together, but found {} \
             of {bytes} bytes. Split the deployment",
            resources.len()
        )));
    }
    let ids: Vec<String> = given.versions.iter().map(|it| it.id.clone()).collect();
    validate::texts("the id of a definition", &ids)?;
    let record = DeploymentRecord {
        resources,
        awaits_all_partitions: !is_dry_run,
        tenant_id: tenant_id.to_owned(),
        import: Some(Box::new(DeploymentImport {
            versions: all(&given.versions, version)?,
            is_dry_run,
            source: source.to_owned(),
        })),
        ..DeploymentRecord::default()
    };
    Ok(Payload::Deployment(DeploymentIntent::Create, record))
}

fn version(given: &DefinitionVersion) -> Decoded<ImportedVersion> {
    if given.r#type != DefinitionType::Process
        && (given.suspended || !given.start_timers.is_empty())
    {
        let id = excerpt(&given.id);
        return Err(GatewayError::invalid(format!(
            "Expected `suspended` and `startTimers` only for a process, but '{id}' is none"
        )));
    }
    Ok(ImportedVersion {
        kind: kind(given.r#type) as i32,
        id: given.id.clone(),
        version: given.version,
        is_superseded: given.superseded || given.deleted,
        is_deleted: given.deleted,
        is_suspended: given.suspended,
        start_timers: all(&given.start_timers, start_timer)?,
    })
}

fn start_timer(given: &StartTimer) -> Decoded<skep_protocol::StartTimer> {
    validate::text("an element id", &given.element_id)?;
    let timer: engine::Timer = given.timer.clone().unwrap_or_default().to_engine()?;
    if timer.repetitions == Some(0) {
        let id = excerpt(&given.element_id);
        return Err(GatewayError::invalid(format!(
            "Expected the repetitions of '{id}' to be -1 or positive. Mark it as `closed`"
        )));
    }
    Ok(skep_protocol::StartTimer {
        element_id: given.element_id.clone(),
        is_closed: given.closed,
        due_date_ms: timer.due_ms,
        original_due_date_ms: timer
            .original_due_ms
            .filter(|it| timer.due_ms.is_some_and(|due_ms| due_ms != *it)),
        counted_from_ms: timer.counted_from_ms,
        repetitions: timer.repetitions.unwrap_or_default(),
        firings: timer.firings,
    })
}

fn kind(given: DefinitionType) -> VersionedKind {
    match given {
        DefinitionType::Process => VersionedKind::Process,
        DefinitionType::DecisionRequirements => VersionedKind::DecisionRequirements,
        DefinitionType::Decision => VersionedKind::Decision,
        DefinitionType::Form => VersionedKind::Form,
        DefinitionType::Resource => VersionedKind::Resource,
    }
}

fn resource(given: &VersionedResource) -> Decoded<ResourceRecord> {
    validate::name("the name of a resource", &given.name)?;
    let content = match (&given.content, &given.content_base64) {
        (Some(text), None) => Some(text.clone().into_bytes()),
        (None, Some(encoded)) => STANDARD.decode(encoded).ok(),
        _ => None,
    };
    let content = content.ok_or_else(|| {
        GatewayError::invalid(format!(
            "Expected the resource '{}' to have either `content` or valid `contentBase64`",
            excerpt(&given.name)
        ))
    })?;
    Ok(ResourceRecord { name: given.name.clone(), content: content.into() })
}

fn all<G, T>(given: &[G], decode: impl Fn(&G) -> Decoded<T>) -> Decoded<Vec<T>> {
    given.iter().map(decode).collect()
}

fn element(given: &HierarchyElement) -> Decoded<engine::Element> {
    if given.key.len() > SOURCE_KEY_BYTES_MAX {
        let reason = format!("Expected a key of at most {SOURCE_KEY_BYTES_MAX} bytes");
        return Err(GatewayError::invalid(reason));
    }
    validate::text("an element id", &given.element_id)?;
    let Some(process) = &given.process else { return given.to_engine() };
    validate::name("a process id", &process.id)?;
    validate::business_id(Some(process.business_id.as_str()).filter(|it| !it.is_empty()))?;
    let tags = validate::tags(&process.tags)?;
    let element: engine::Element = given.to_engine()?;
    let process = element.process.map(|process| engine::Process { tags, ..process });
    Ok(engine::Element { process, ..element })
}
