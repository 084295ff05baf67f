//! Options that several commands share.

use clap::Args;
use skep_client::Tenants;

#[derive(Debug, Args)]
pub(super) struct OperationArgs {
    /// Reference (1 or higher) stored in the records of this operation
    #[arg(long = "operation-reference", value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) reference: Option<u64>,
}

#[derive(Debug, Args)]
pub(super) struct TenantsArgs {
    /// Take the jobs of these tenants, instead of --tenant
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    tenants: Vec<String>,

    /// Take the jobs of all tenants that the caller is a member of
    #[arg(long, conflicts_with = "tenants")]
    assigned_tenants: bool,
}

impl TenantsArgs {
    pub(super) fn selection(&self) -> Tenants {
        match (self.assigned_tenants, self.tenants.is_empty()) {
            (true, _) => Tenants::Assigned,
            (false, true) => Tenants::Default,
            (false, false) => Tenants::Ids(self.tenants.clone()),
        }
    }
}
