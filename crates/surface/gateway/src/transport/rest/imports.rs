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

/// Declares handlers that run an operation in the tenant that their body names, and respond with its result as JSON.
macro_rules! handlers {
    ($($name:ident($body:ident<$type:ty>, $operation:ident) = |$scope:ident, $request:ident| $result:expr;)*) => {$(
        pub(super) async fn $name(call: Call, $body($request): $body<$type>) -> Result<Json, GatewayError> {
            let call = call.for_tenants([$request.tenant_id.clone()]);
            call.run(Operation::$operation, async |$scope| Ok(Json::of(&$result))).await
        }
    )*};
}

handlers! {
    instances(LargeBody<InstanceImport>, ImportInstances) =
        |scope, request| Items { items: scope.import_instances(&request).await? };
    deployment(LargeBody<DeploymentImport>, ImportDeployment) =
        |scope, request| scope.import_deployment(&request).await?;
    messages(LargeBody<MessageImport>, ImportMessages) =
        |scope, request| Items { items: scope.import_messages(&request).await? };
    resume(Body<ImportResumption>, ResumeImports) =
        |scope, request| scope.resume_imports(&request.source).await?;
    readback(Body<ImportReadback>, ReadImports) =
        |scope, request| scope.read_imports(request).await?;
    suspended(Body<SuspendedImports>, ReadImports) =
        |scope, request| scope.suspended_imports(request).await?;
    holds(OptionalBody<TenantPage>, ReadDefinitionHolds) =
        |scope, request| scope.definition_holds(request.after).await?;
    export_instances(OptionalBody<InstanceExport>, ExportInstances) =
        |scope, request| scope.export_instances(request).await?;
    export_deployments(OptionalBody<DeploymentExport>, ExportDeployments) =
        |scope, request| scope.export_deployments(request).await?;
    export_messages(OptionalBody<TenantPage>, ExportMessages) =
        |scope, request| scope.export_messages(request.after).await?;
}
