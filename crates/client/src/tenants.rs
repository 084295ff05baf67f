//! Tenant setters of the requests, and the client's default tenant.

use crate::proto::{
    ActivateJobsRequest, BroadcastSignalRequest, EvaluateConditionalRequest,
    EvaluateDecisionRequest, PublishMessageRequest, StreamActivatedJobsRequest, TenantFilter,
};

macro_rules! with_tenant {
    ($($request:ty),*) => {$(
        impl $request {
            /// Belongs to this tenant.
            pub fn with_tenant(self, tenant_id: impl Into<String>) -> Self {
                Self { tenant_id: tenant_id.into(), ..self }
            }
        }
    )*};
}

with_tenant!(
    PublishMessageRequest,
    BroadcastSignalRequest,
    EvaluateDecisionRequest,
    EvaluateConditionalRequest
);

/// Whose jobs a worker or a request activates.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Tenants {
    /// The client's default tenant, or else `<default>`.
    #[default]
    Default,
    /// These tenants. The caller must be a member of each.
    Ids(Vec<String>),
    /// All tenants that the caller is a member of.
    Assigned,
}

macro_rules! with_tenants {
    ($($request:ty),*) => {$(
        impl $request {
            /// Activates the jobs of these tenants.
            pub fn with_tenants(self, tenants: Tenants) -> Self {
                let (tenant_ids, filter) = match tenants {
                    Tenants::Default => (Vec::new(), TenantFilter::Provided),
                    Tenants::Ids(ids) => (ids, TenantFilter::Provided),
                    Tenants::Assigned => (Vec::new(), TenantFilter::Assigned),
                };
                Self { tenant_ids, tenant_filter: filter.into(), ..self }
            }

            pub(crate) fn or_tenant(mut self, default: Option<&str>) -> Self {
                if self.tenant_ids.is_empty() && self.tenant_filter() == TenantFilter::Provided {
                    self.tenant_ids.extend(default.map(str::to_owned));
                }
                self
            }
        }
    )*};
}

with_tenants!(ActivateJobsRequest, StreamActivatedJobsRequest);
