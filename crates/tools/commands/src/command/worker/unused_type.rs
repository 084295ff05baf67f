//! The warning that no deployed process creates the jobs that a worker waits for.

use serde::Deserialize;
use serde_json::json;
use skep_client::search_proto::SearchRequest;
use skep_client::{Client, Tenants};
use skep_protocol::DEFAULT_TENANT;

use crate::spelling::closest;

/// The gateway's report on a job type.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Usage {
    is_used: Option<bool>,
    /// The job types that are written out in the deployed processes.
    items: Vec<String>,
    has_expressions: bool,
    has_tenants: bool,
}

/// `None` if the type is used, or if that is unknown: the caller may lack read rights, or the server a view.
pub(super) async fn warning(client: &Client, job_type: &str, tenants: Tenants) -> Option<String> {
    let tenants = match tenants {
        Tenants::Assigned => Vec::new(),
        Tenants::Ids(ids) => ids,
        Tenants::Default => vec![client.tenant().unwrap_or(DEFAULT_TENANT).to_owned()],
        _ => return None,
    };
    let query = json!({"filter": {"jobType": job_type, "tenantIds": tenants}}).to_string();
    let request = SearchRequest { entity: "job-types".to_owned(), query, ..Default::default() };
    let usage: Usage = serde_json::from_str(&client.search(request).await.ok()?.answer).ok()?;
    usage.warning(job_type, &tenants)
}

impl Usage {
    fn warning(&self, job_type: &str, tenants: &[String]) -> Option<String> {
        if self.is_used != Some(false) {
            return None;
        }
        let place = match tenants {
            _ if !self.has_tenants => String::new(),
            [] => " in your tenants".to_owned(),
            [tenant] => format!(" in tenant {tenant}"),
            tenants => format!(" in tenants {}", tenants.join(", ")),
        };
        let advice = match (self.closest(job_type), self.has_expressions) {
            // Such workers are common, and nothing suggests a typo.
            (None, true) => return None,
            (Some(meant), true) => {
                return Some(format!(
                    "only an expression can give jobs{place} the type {job_type:?}; did you mean {meant:?}? The worker \
                     keeps running"
                ));
            }
            (Some(meant), false) => format!("did you mean {meant:?}?"),
            (None, false) => "check its spelling, or deploy the process.".to_owned(),
        };
        Some(format!(
            "no deployed process{place} has the job type {job_type:?}; {advice} The worker keeps running"
        ))
    }

    fn closest(&self, job_type: &str) -> Option<&str> {
        closest(job_type, self.items.iter().map(String::as_str))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_warning_claims_only_what_is_known() {
        let items = ["charge-card", "charge-cards-later", "ship"].map(str::to_owned).into();
        let mut usage = Usage { is_used: Some(false), items, ..Usage::default() };
        for typo in ["charge_card", "chargeCard", "CHARGE-CARD", "chrage-card"] {
            assert_eq!(usage.closest(typo), Some("charge-card"), "{typo}");
        }
        assert_eq!((usage.closest("shipping-order"), usage.closest("mail")), (Some("ship"), None));
        usage.has_tenants = true;
        let warning = usage.warning("mail", &["red".to_owned()]).unwrap();
        assert!(warning.starts_with("no deployed process in tenant red has the job type \"mail\""));
        usage.has_expressions = true;
        assert_eq!(usage.warning("mail", &[]), None);
        assert!(usage.warning("shp", &[]).unwrap().starts_with("only an expression"));
        assert_eq!(Usage::default().warning("mail", &[]), None);
    }
}
