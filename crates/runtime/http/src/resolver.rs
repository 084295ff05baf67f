//! DNS resolution that checks every address. The connection uses the checked ones, so a name cannot be rebound in between.

use std::net::IpAddr;
use std::sync::Arc;

use reqwest::dns::{Addrs, Name, Resolve, Resolving};

/// Rejects an address with the reason.
pub type AddressCheck = Arc<dyn Fn(IpAddr) -> Result<(), String> + Send + Sync>;

/// No address of a name has passed the check.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Denied(String);

pub(crate) struct Checked(pub(crate) AddressCheck);

impl Resolve for Checked {
    fn resolve(&self, name: Name) -> Resolving {
        let check = self.0.clone();
        Box::pin(async move {
            let mut denial = None;
            let found = tokio::net::lookup_host((name.as_str(), 0)).await?;
            let allowed: Vec<_> = found
                .filter(|it| check(it.ip()).map_err(|reason| denial = Some(reason)).is_ok())
                .collect();
            match denial.filter(|_| allowed.is_empty()) {
                Some(reason) => Err(Denied(reason).into()),
                None => Ok(Box::new(allowed.into_iter()) as Addrs),
            }
        })
    }
}
