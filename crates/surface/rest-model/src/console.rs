//! The console's own routes. They can change with any version.

use std::collections::BTreeMap;

use serde_json::Value;
use serde_json::value::RawValue;

use crate::instances::{CallHierarchyEntry, SequenceFlow};
use crate::modification::{MigrationPlan, Modification};
use crate::search::{SearchResult, WaitState};
use crate::{Key, Object, OrderedMap, Time, external};

requests! {
    pub struct Corrections {
        pub corrections: Vec<Correction>,
    }

    /// The changes to one call hierarchy. Either all of them are applied, or none.
    pub struct Correction {
        /// The item of the batch operation.
        pub process_instance_key: Key,
        /// All migrations are applied first, then all writes, then all modifications.
        pub instances: Vec<CorrectedInstance>,
        /// The history shows a change since the plan was made. The item fails, so the operation has its outcome.
        #[serde(default)]
        pub is_stale: bool,
    }

    pub struct CorrectedInstance {
        pub process_instance_key: Key,
        /// Exactly these element instances have to be active inside it.
        pub active_element_instance_keys: Vec<Key>,
        /// No worker may have activated the jobs of these element instances.
        #[serde(default)]
        pub unactivated_element_instance_keys: Vec<Key>,
        /// The definition that it has to have.
        pub process_definition_key: Option<Key>,
        /// The values that these scopes have to see. Null also matches a missing variable.
        #[serde(default)]
        pub expected: Vec<ScopeVariables>,
        pub migration: Option<MigrationPlan>,
        /// Local variables to set.
        #[serde(default)]
        pub writes: Vec<ScopeVariables>,
        pub modification: Option<Modification>,
    }

    pub struct ScopeVariables {
        pub scope_key: Key,
        #[schemars(with = "Object")]
        pub variables: Box<RawValue>,
    }

    #[derive(Default)]
    pub struct PeopleQuery {
        /// Looks up these usernames. Without it, the request is a search.
        pub usernames: Option<Vec<String>>,
        /// A part of a display name, a login or a username, in any case.
        #[serde(default)]
        pub text: String,
        /// Only the members of this tenant.
        pub tenant_id: Option<String>,
    }

    #[derive(Default)]
    pub struct Watched {
        /// Comma-separated keys of process instances to watch.
        #[serde(default)]
        pub instances: String,
        /// Comma-separated keys of process definitions to watch.
        #[serde(default)]
        pub definitions: String,
    }

    pub struct FormQuery {
        pub form_id: String,
        pub tenant_id: Option<String>,
    }

    pub struct LintRequest {
        /// The file name, whose extension selects BPMN, DMN or form.
        pub name: String,
        pub content: String,
    }
}

responses! {
    pub struct Documentation {
        /// Empty if the element has none.
        pub text: String,
    }

    pub struct Session {
        #[schemars(extend("enum" = ["none", "basic", "oidc"]))]
        pub authentication: String,
        pub providers: Vec<LoginProvider>,
        pub authorizations: bool,
        pub multi_tenancy: bool,
        /// Other machines can reach this server without authentication.
        pub exposed: bool,
        pub virtual_time: bool,
        /// Omitted while the server runs on real time.
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub clock: Option<ChangedClock>,
        pub user: Option<SessionUser>,
    }

    pub struct ChangedClock {
        pub now: Time,
        /// False if it was moved and keeps running.
        pub is_pinned: bool,
    }

    pub struct LintReport {
        /// Errors come first.
        pub findings: Vec<LintFinding>,
        /// The number of findings beyond the limit.
        pub omitted: i64,
    }

    pub struct LintFinding {
        #[schemars(extend("enum" = ["error", "warning"]))]
        pub severity: String,
        pub element_id: Option<String>,
        pub element_name: Option<String>,
        pub line: Option<i64>,
        pub message: String,
    }

    pub struct LoginProvider {
        pub id: String,
        pub name: String,
        pub login_url: String,
    }

    pub struct SessionUser {
        pub id: String,
        pub is_client: bool,
    }

    pub struct Logout {
        pub url: String,
    }

    pub struct Rights {
        pub tenants: GrantedIds,
        #[schemars(with = "Vec<String>")]
        pub groups: GrantedIds,
        pub permissions: OrderedMap<String, GrantedIds>,
        /// People log in at an identity provider, so only those who have logged in are known.
        pub has_identity_provider: bool,
        /// Users with passwords can be created.
        pub stores_users: bool,
    }

    pub struct People {
        /// Ordered by display name.
        pub items: Vec<Person>,
        pub has_more: bool,
    }

    pub struct Person {
        pub username: String,
        pub display_name: String,
        /// The name under which the person logs in at the identity provider, if that is not the username.
        pub login: Option<String>,
        /// Whether it is a stored user, and not only the profile of somebody who has logged in.
        pub is_stored: bool,
    }

    /// The data of a `change` event.
    pub struct Change {
        pub instances: Vec<Key>,
        pub definitions: Vec<Key>,
        /// More has changed than the lists can name.
        pub much: bool,
        pub position: String,
    }

    pub struct Rates {
        pub minutes: Vec<RatesMinute>,
    }

    pub struct RatesMinute {
        pub at: Time,
        pub started: i64,
        pub ended: i64,
    }

    /// Everything that the page of a process instance shows.
    pub struct InstancePage<R: Default = Value> {
        #[schemars(with = "external::ProcessInstance")]
        pub instance: R,
        pub call_hierarchy: Vec<CallHierarchyEntry>,
        #[schemars(with = "SearchResult<external::ElementInstance>")]
        pub element_instances: SearchResult<R>,
        #[schemars(with = "SearchResult<external::Incident>")]
        pub incidents: SearchResult<R>,
        #[schemars(with = "SearchResult<external::Variable>")]
        pub variables: SearchResult<R>,
        #[schemars(with = "SearchResult<external::Job>")]
        pub jobs: SearchResult<R>,
        #[schemars(with = "SearchResult<external::UserTask>")]
        pub user_tasks: SearchResult<R>,
        #[schemars(with = "SearchResult<external::MessageSubscription>")]
        pub message_subscriptions: SearchResult<R>,
        #[schemars(with = "SearchResult<external::DecisionInstance>")]
        pub decisions: SearchResult<R>,
        #[schemars(with = "SearchResult<external::ProcessInstance>")]
        pub called: SearchResult<R>,
        #[schemars(with = "InstanceWaitStates<WaitState<'static>>")]
        pub wait_states: InstanceWaitStates<R>,
        pub sequence_flows: Vec<SequenceFlow>,
        /// By job type.
        pub workers: BTreeMap<String, JobTypeDemand>,
        pub position: String,
    }

    pub struct InstanceWaitStates<R: Default> {
        #[serde(flatten)]
        pub found: SearchResult<R>,
        /// Why the list is empty: only the leader of the partition has wait states.
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub problem: Option<String>,
    }

    pub struct JobTypeDemand {
        pub connected: i64,
        pub waiting: i64,
    }

    pub struct ClusterPage {
        pub version: String,
        pub cluster_size: i64,
        pub partitions_count: i64,
        pub brokers: Vec<BrokerOverview>,
        pub exporters: Vec<ExporterOverview>,
        pub workers: Vec<JobTypeOverview>,
        /// Describes the distributed commands that a partition has not acknowledged in time.
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub late_distributions: Option<String>,
        /// The newest time that is known to be restorable.
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub restorable_time: Option<String>,
        /// Why a newer backup is not known to be restorable.
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub backup_problem: Option<String>,
        /// The parts that timed out, are partial or may be stale.
        pub missing: Vec<String>,
    }

    pub struct BrokerOverview {
        pub node_id: i64,
        pub version: Option<String>,
        pub is_reachable: bool,
        pub disk: Option<DiskSpace>,
        pub faults: Vec<String>,
        pub partitions: Vec<ReplicaOverview>,
    }

    pub struct DiskSpace {
        pub free_bytes: i64,
        pub total_bytes: i64,
    }

    pub struct ReplicaOverview {
        pub partition_id: i64,
        pub role: String,
        pub is_healthy: bool,
        pub view: Option<ViewLag>,
    }

    pub struct ViewLag {
        pub state: String,
        pub lag_records: i64,
        pub lag_ms: i64,
    }

    pub struct ExporterOverview {
        pub name: String,
        pub phase: String,
        pub partitions: Vec<ExporterLag>,
    }

    pub struct ExporterLag {
        pub partition_id: i64,
        pub position: i64,
        pub lag_records: i64,
        pub lag_ms: i64,
        pub error: Option<String>,
    }

    pub struct JobTypeOverview {
        pub job_type: String,
        pub connected: i64,
        pub waiting: i64,
        pub taken: i64,
        pub failed: i64,
        /// The callers whose workers lack the permission for these jobs.
        #[serde(skip_serializing_if = "Option::is_none")] #[schemars(required)]
        pub unauthorized: Option<Vec<String>>,
    }
}

/// `"*"` for all, or a list of ids.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
#[serde(untagged)]
pub enum GrantedIds {
    All(#[schemars(extend("enum" = ["*"]))] String),
    Only(Vec<String>),
}

impl Default for GrantedIds {
    fn default() -> Self {
        Self::Only(Vec::new())
    }
}
