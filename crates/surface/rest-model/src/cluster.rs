//! Topology, license, configuration and clock.

use crate::Time;

requests! {
    pub struct ClockPin {
        /// Epoch milliseconds.
        pub timestamp: i64,
    }

    pub struct ClockOffset {
        /// An ISO 8601 duration of days or less, such as `PT1H`, or `-P1D` to go back.
        pub offset: String,
    }
}

responses! {
    pub struct Topology {
        pub brokers: Vec<Broker>,
        pub cluster_id: Option<String>,
        pub cluster_size: i64,
        pub partitions_count: i64,
        pub replication_factor: i64,
        pub gateway_version: String,
        /// `-1` if the topology has never changed.
        pub last_completed_change_id: String,
    }

    pub struct Broker {
        pub node_id: i64,
        pub broker_id: String,
        pub host: String,
        pub port: i64,
        pub partitions: Vec<Partition>,
        pub version: String,
        /// A Skep extension: its own version and commit. `version` is that of the API.
        pub skep_version: Option<String>,
    }

    pub struct Partition {
        pub partition_id: i64,
        #[schemars(extend("enum" = ["leader", "follower", "inactive"]))]
        pub role: String,
        #[schemars(extend("enum" = ["healthy", "unhealthy", "dead"]))]
        pub health: String,
        pub state: String,
    }

    pub struct ClockTime {
        pub timestamp: Time,
    }

    pub struct License {
        pub valid_license: bool,
        pub license_type: String,
        pub is_commercial: bool,
        pub expires_at: Option<Time>,
    }

    pub struct Configuration {
        pub job_metrics: JobMetricsConfiguration,
        pub components: ComponentsConfiguration,
        pub deployment: DeploymentConfiguration,
        pub authentication: AuthenticationConfiguration,
        pub cloud: CloudConfiguration,
    }

    pub struct JobMetricsConfiguration {
        pub enabled: bool,
        pub export_interval: String,
        pub max_worker_name_length: i64,
        pub max_job_type_length: i64,
        pub max_tenant_id_length: i64,
        pub max_unique_keys: i64,
    }

    pub struct ComponentsConfiguration {
        pub active: Vec<String>,
    }

    pub struct DeploymentConfiguration {
        pub is_multi_tenancy_enabled: bool,
        pub is_tenants_api_enabled: bool,
        pub max_request_size: i64,
    }

    pub struct AuthenticationConfiguration {
        pub can_logout: bool,
        pub is_login_delegated: bool,
        /// False if groups come from a claim of the token.
        pub is_camunda_groups_enabled: bool,
    }

    pub struct CloudConfiguration {
        pub stage: Option<String>,
    }
}
