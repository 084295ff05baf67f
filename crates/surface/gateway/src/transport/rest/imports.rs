//! Imports and exports of running process instances and their definitions.

use skep_rest_model::Items;
use skep_rest_model::imports::{
    DeploymentExport, DeploymentImport, ImportReadback, ImportResumption, InstanceExport,
    InstanceImport, ResumedImports, SuspendedImports,
};

use crate::error::GatewayError;
use crate::json::{Json, saturate};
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
        let resumed = saturate(scope.resume_imports(&request.source).await?);
        Ok(Json::of(&ResumedImports { resumed }))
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
