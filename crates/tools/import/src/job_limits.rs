//! Job limits and pauses. They are moved with the routes that set them.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_protocol::tenant_or_default;
use skep_rest_model::Items;
use skep_rest_model::job_limits::JobLimit;
use skep_terminal::failure::Failure;

use crate::cluster::{Cluster, Rejectable, Rejected, stored_tenant};
use crate::http::escaped;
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

fn path(job_type: &str, action: &str, tenant_id: &str) -> String {
    let (job_type, tenant_id) = (escaped(job_type), escaped(tenant_or_default(tenant_id)));
    format!("/v2/job-limits/{job_type}{action}?tenantId={tenant_id}")
}

/// Whether [`list`] may omit limits without an error: the caller may not read every job type.
pub(crate) fn may_be_hidden(cluster: &Cluster, tenant_id: &str) -> Result<bool, Failure> {
    cluster.is_forbidden(&path("any-job-type", "", tenant_id))
}

/// The limits of the caller's tenants, each with its tenant.
pub(crate) fn list(cluster: &Cluster) -> Rejectable<Vec<(String, MovedJobLimit)>> {
    let moved = |it: JobLimit| {
        let JobLimit { job_type, max_active, per_header, paused, .. } = it;
        let rate = it.rate.map(|it| Rate { count: it.count, period_ms: it.period_ms });
        let limit = MovedJobLimit { job_type, max_active, rate, per_header, paused };
        (stored_tenant(&it.tenant_id), limit)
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

    fn find(&self, cluster: &Cluster, tenant_id: &str) -> Rejectable<Option<Self>> {
        let is_same = |it: &(String, Self)| it.0 == tenant_id && it.1.job_type == self.job_type;
        Ok(list(cluster)?.map(|all| all.into_iter().find(is_same).map(|it| it.1)))
    }

    /// Whether an earlier run has ended between the two requests of [`Self::set`].
    fn is_half_set(&self, found: &Self) -> bool {
        self.paused && self.is_limited() && !found.is_limited()
    }

    fn set(&self, cluster: &Cluster, tenant_id: &str) -> Rejectable<Value> {
        if self.paused {
            let path = path(&self.job_type, "/pause", tenant_id);
            let response = cluster.call_optional(("POST", &path), None)?;
            if response.is_err() || !self.is_limited() {
                return Ok(response);
            }
        }
        let limit =
            json!({"maxActive": self.max_active, "rate": self.rate, "perHeader": self.per_header});
        cluster
            .call_optional(("PUT", &path(&self.job_type, "", tenant_id)), Some(&limit.to_string()))
    }

    /// A limit that the cluster has stays: it may protect work that runs there. Unless the import `is_pending`, it
    /// has been resumed, and a limit that is missing may have been removed on purpose.
    pub(crate) fn import(
        &self,
        cluster: &Cluster,
        tenant_id: &str,
        is_dry_run: bool,
        is_pending: bool,
    ) -> Result<Outcome, Failure> {
        let (job_type, outcome) = (&self.job_type, |status| self.outcome(tenant_id, status));
        let result = match self.find(cluster, tenant_id)? {
            Ok(None) if !is_pending => {
                let warning = format!(
                    "'{job_type}' is not limited or paused again, because this import has been resumed"
                );
                return Ok(outcome(Status::Duplicate).warned([warning]));
            }
            Ok(Some(found)) if !(is_pending && self.is_half_set(&found)) => {
                let warning = format!("'{job_type}': {DIFFERS}, which stays");
                return Ok(outcome(Status::Duplicate).warned((found != *self).then_some(warning)));
            }
            Ok(_) if is_dry_run => Ok(Status::Valid),
            Ok(_) => self.set(cluster, tenant_id)?.map(|_| Status::Imported),
            Err(rejected) => Err(rejected),
        };
        let warning = format!("the job type '{job_type}' is paused, until `skep resume jobs TYPE`");
        Ok(match result {
            Ok(status) => outcome(status).warned(self.paused.then_some(warning)),
            Err(Rejected(reason)) => outcome(Status::Rejected).because(reason),
        })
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
