//! Imports and exports of running process instances and their definitions.

use skep_rest_model::Items;
use skep_rest_model::imports::{
    DeploymentExport, DeploymentImport, ImportReadback, ImportResumption, InstanceExport,
    InstanceImport, MessageImport, SuspendedImports, TenantPage,
};

use crate::error::GatewayError;
use crate::json::Json;
use crate::service::{Call, Operation};
use crate::transport::http::{Body, LargeBody, OptionalBody};

pub(super) async fn instances(
    call: Call,
    LargeBody(request): LargeBody<InstanceImport>,
) -> Result<Json, GatewayError> {
    let call = call.for_tenants([request.tenant_id.clone()]);
    call.run(Operation::ImportInstances, async |scope| {
        Ok(Json::of(&Items { items: scope.import_instances(&request).await? }))
    })
    .await
}

pub(super) async fn deployment(
    call: Call,
    LargeBody(request): LargeBody<DeploymentImport>,
) -> Result<Json, GatewayError> {
    let call = call.for_tenants([request.tenant_id.clone()]);
    call.run(Operation::ImportDeployment, async |scope| {
        Ok(Json::of(&scope.import_deployment(&request).await?))
    })
    .await
}

pub(super) async fn resume(
    call: Call,
    Body(request): Body<ImportResumption>,
) -> Result<Json, GatewayError> {
    let call = call.for_tenants([request.tenant_id.clone()]);
    call.run(Operation::ResumeImports, async |scope| {
        Ok(Json::of(&scope.resume_imports(&request.source).await?))
    })
    .await
}

pub(super) async fn readback(
    call: Call,
    Body(request): Body<ImportReadback>,
) -> Result<Json, GatewayError> {
    let call = call.for_tenants([request.tenant_id.clone()]);
    call.run(Operation::ReadImports, async |scope| {
        Ok(Json::of(&scope.read_imports(request).await?))
    })
    .await
}

pub(super) async fn suspended(
    call: Call,
    Body(request): Body<SuspendedImports>,
) -> Result<Json, GatewayError> {
    let call = call.for_tenants([request.tenant_id.clone()]);
    call.run(Operation::ReadImports, async |scope| {
        Ok(Json::of(&scope.suspended_imports(request).await?))
    })
    .await
}

pub(super) async fn export_instances(
    call: Call,
    OptionalBody(request): OptionalBody<InstanceExport>,
) -> Result<Json, GatewayError> {
    let call = call.for_tenants([request.tenant_id.clone()]);
    call.run(Operation::ExportInstances, async |scope| {
        Ok(Json::of(&scope.export_instances(request).await?))
    })
    .await
}

pub(super) async fn export_deployments(
    call: Call,
    OptionalBody(request): OptionalBody<DeploymentExport>,
) -> Result<Json, GatewayError> {
    let call = call.for_tenants([request.tenant_id.clone()]);
    call.run(Operation::ExportDeployments, async |scope| {
        Ok(Json::of(&scope.export_deployments(request).await?))
    })
    .await
}

pub(super) async fn messages(
    call: Call,
    LargeBody(request): LargeBody<MessageImport>,
) -> Result<Json, GatewayError> {
    let call = call.for_tenants([request.tenant_id.clone()]);
    call.run(Operation::ImportMessages, async |scope| {
        Ok(Json::of(&Items { items: scope.import_messages(&request).await? }))
    })
    .await
}

pub(super) async fn export_messages(
    call: Call,
    OptionalBody(request): OptionalBody<TenantPage>,
) -> Result<Json, GatewayError> {
    let call = call.for_tenants([request.tenant_id.clone()]);
    call.run(Operation::ExportMessages, async |scope| {
        Ok(Json::of(&scope.export_messages(request.after).await?))
    })
    .await
}

pub(super) async fn holds(
    call: Call,
    OptionalBody(request): OptionalBody<TenantPage>,
) -> Result<Json, GatewayError> {
    let call = call.for_tenants([request.tenant_id.clone()]);
    call.run(Operation::ReadDefinitionHolds, async |scope| {
        Ok(Json::of(&scope.definition_holds(request.after).await?))
    })
    .await
}
