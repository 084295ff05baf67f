//! Job limits and pauses. They are moved with the routes that set them.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_protocol::tenant_or_default;
use skep_rest_model::Items;
use skep_rest_model::job_limits::JobLimit;
use skep_terminal::failure::Failure;

use crate::cluster::{Cluster, Rejected, stored_tenant};
use crate::report::{Kind, Outcome, Status};

/// The limit or the pause of a job type.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct MovedJobLimit {
    pub(crate) job_type: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    max_active: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rate: Option<Rate>,
    #[serde(skip_serializing_if = "Option::is_none")]
    per_header: Option<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    paused: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Rate {
    count: u32,
    period_ms: i64,
}

const DIFFERS: &str = "the job type has another limit or pause here";

fn escaped(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

/// Whether [`list`] may omit limits without an error: the caller may not read every job type.
pub(crate) fn may_be_hidden(cluster: &Cluster, tenant_id: &str) -> Result<bool, Failure> {
    cluster.is_forbidden(&format!(
        "/v2/job-limits/any-job-type?tenantId={}",
        escaped(tenant_or_default(tenant_id))
    ))
}

/// The limits of the caller's tenants, each with its tenant.
pub(crate) fn list(
    cluster: &Cluster,
) -> Result<Result<Vec<(String, MovedJobLimit)>, Rejected>, Failure> {
    let moved = |it: JobLimit| {
        let JobLimit { job_type, max_active, per_header, paused, .. } = it;
        let rate = it.rate.map(|it| Rate { count: it.count, period_ms: it.period_ms });
        (
            stored_tenant(&it.tenant_id),
            MovedJobLimit { job_type, max_active, rate, per_header, paused },
        )
    };
    let listed = cluster.call_optional::<Items<JobLimit>>(("GET", "/v2/job-limits"), None)?;
    Ok(listed.map(|it| it.items.into_iter().map(moved).collect()))
}

impl MovedJobLimit {
    pub(crate) fn outcome(&self, tenant_id: &str, status: Status) -> Outcome {
        Outcome::of(Kind::JobLimit, tenant_id, &self.job_type, status)
    }

    fn is_limited(&self) -> bool {
        self.max_active.is_some() || self.rate.is_some()
    }

    fn find(
        &self,
        cluster: &Cluster,
        tenant_id: &str,
    ) -> Result<Result<Option<Self>, Rejected>, Failure> {
        let is_same = |it: &(String, Self)| it.0 == tenant_id && it.1.job_type == self.job_type;
        Ok(list(cluster)?.map(|all| all.into_iter().find(is_same).map(|it| it.1)))
    }

    /// What the cluster has for this job type stays: it may protect work that runs there. Unless the import
    /// `is_pending`, it has been resumed, and a limit that is missing may have been removed on purpose.
    pub(crate) fn import(
        &self,
        cluster: &Cluster,
        tenant_id: &str,
        is_dry_run: bool,
        is_pending: bool,
    ) -> Result<Outcome, Failure> {
        let rejected =
            |Rejected(reason)| Ok(self.outcome(tenant_id, Status::Rejected).because(reason));
        let warned = |status, warning: Option<String>| {
            Ok(Outcome {
                warnings: warning.into_iter().collect(),
                ..self.outcome(tenant_id, status)
            })
        };
        match self.find(cluster, tenant_id)? {
            Err(denial) => return rejected(denial),
            Ok(None) if is_pending => {}
            Ok(None) => {
                let warning = format!(
                    "'{}' is not limited or paused again, because this import has been resumed",
                    self.job_type
                );
                return warned(Status::Duplicate, Some(warning));
            }
            // An earlier run has ended between the two requests.
            Ok(Some(found))
                if is_pending && self.paused && self.is_limited() && !found.is_limited() => {}
            Ok(Some(found)) => {
                let warning = (found != *self)
                    .then(|| format!("'{}': {DIFFERS}, which stays", self.job_type));
                return warned(Status::Duplicate, warning);
            }
        }

        let path = format!("/v2/job-limits/{}", escaped(&self.job_type));
        let query = format!("?tenantId={}", escaped(tenant_or_default(tenant_id)));
        let limit =
            json!({"maxActive": self.max_active, "rate": self.rate, "perHeader": self.per_header});
        for (is_needed, method, action, body) in [
            (self.paused, "POST", "/pause", None),
            (self.is_limited() || !self.paused, "PUT", "", Some(limit.to_string())),
        ] {
            let request = (method, &*format!("{path}{action}{query}"));
            if is_needed
                && !is_dry_run
                && let Err(denial) = cluster.call_optional::<Value>(request, body.as_deref())?
            {
                return rejected(denial);
            }
        }
        let warning =
            format!("the job type '{}' is paused, until `skep resume jobs`", self.job_type);
        warned(
            if is_dry_run { Status::Valid } else { Status::Imported },
            self.paused.then_some(warning),
        )
    }

    pub(crate) fn verify(&self, cluster: &Cluster, tenant_id: &str) -> Result<Outcome, Failure> {
        let reason = match self.find(cluster, tenant_id)? {
            Ok(Some(found)) if found == *self => return Ok(self.outcome(tenant_id, Status::Equal)),
            Ok(Some(_)) => DIFFERS.to_owned(),
            Ok(None) => "the job type is neither limited nor paused here".to_owned(),
            Err(Rejected(reason)) => reason,
        };
        Ok(self.outcome(tenant_id, Status::Different).because(reason))
    }
}
