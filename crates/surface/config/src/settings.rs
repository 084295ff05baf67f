//! Every setting of a broker or gateway. A setting of type [`Secret`] is never printed.

use std::net::IpAddr;
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::time::Duration;

use skep_broker_api::{CLUSTER_ID_DEFAULT, Retention, Zone};
use skep_connectors::Allowlist;
use skep_gateway::TenantRateLimits;
use skep_gateway::authentication::{Claim, HttpUrl, RedirectUri, SignatureAlgorithm};
use skep_gateway::management::LogLevel;
use skep_gateway::server::{BasePath, CorsOrigins, TrustedHosts};
use skep_object_storage::StoreUrl;
use skep_view::{History, VariableHistory};

use crate::access::{Auth, ClientAuthentication, ClockSkew};
use crate::backup::{BackupInterval, BackupSchedule};
use crate::declaration::{both, broker, declare, gateway};
use crate::documents::DocumentsUrl;
use crate::node_id::NodeId;
use crate::tls::{ClientAuthMode, ClusterTlsMode, PemFile};
use crate::values::{ByteSize, HostPort, LogFormat, Peers, Secret, WhenFull};

declare! {
    "Network" {
        /// IP address of the REST, gRPC and management ports; 0.0.0.0 for all interfaces
        BIND: IpAddr = both("bind", "ADDRESS").default("127.0.0.1").aliases(&[
            "ZEEBE_BROKER_GATEWAY_NETWORK_HOST",
            "ZEEBE_BROKER_NETWORK_HOST",
            "ZEEBE_GATEWAY_NETWORK_HOST",
        ]);

        /// IP address of the REST port alone
        REST_BIND: Option<IpAddr> = both("rest-bind", "ADDRESS").default_help("--bind").aliases(&["SERVER_ADDRESS"]);

        /// IP address of the management port alone
        MANAGEMENT_BIND: Option<IpAddr> =
            both("management-bind", "ADDRESS").default_help("--bind").aliases(&["MANAGEMENT_SERVER_ADDRESS"]);

        /// Port of the REST API and the console; 0 picks a free port
        REST_PORT: u16 = both("rest-port", "PORT").default("8080").aliases(&["SERVER_PORT"]);

        /// Port of the gRPC API; 0 picks a free port
        GRPC_PORT: u16 = both("grpc-port", "PORT").default("26500").aliases(&[
            "CAMUNDA_API_GRPC_PORT",
            "ZEEBE_BROKER_GATEWAY_NETWORK_PORT",
            "ZEEBE_GATEWAY_NETWORK_PORT",
        ]);

        /// Port of the management API (health, metrics, log levels); 0 picks a free port
        MANAGEMENT_PORT: u16 =
            both("management-port", "PORT").default("9600").aliases(&["MANAGEMENT_SERVER_PORT"]);

        /// Path prefix under which a proxy serves the REST port, such as /skep; requests may include it or not
        BASE_PATH: Option<BasePath> = both("base-path", "PATH")
            .default_help("the path of --public-url, else none")
            .aliases(&["SERVER_SERVLET_CONTEXT_PATH"]);

        /// File with a token that allows repairs on the management port while the identity data is unavailable
        RECOVERY_TOKEN_FILE: Option<PathBuf> = both("recovery-token-file", "FILE");

        /// Requests per second that bring new work, per tenant and gateway; `500,red=50` overrides it for the
        /// tenant `red`
        TENANT_RATE_LIMIT: Option<TenantRateLimits> = both("tenant-rate-limit", "RATE").default_help("no limit");

        /// Additional host names accepted in the Host and Origin headers: `NAME,*.NAME,...`
        TRUSTED_HOSTS: Option<TrustedHosts> =
            both("trusted-hosts", "HOSTS").default_help("only the names of this machine");

        /// Origins whose pages may call the REST API: `https://HOST:PORT,...`, or `*` for any without credentials
        CORS_ORIGINS: Option<CorsOrigins> = both("cors-origins", "ORIGINS").default_help("none");

        /// Serve the MCP servers at /mcp/cluster and /mcp/processes on the REST port
        MCP: bool = both("mcp", "BOOL").default("false").aliases(&["CAMUNDA_MCP_ENABLED"]);
    }

    "TLS" {
        /// PEM file with the certificate chain of the gRPC, REST and management ports; reloaded when it changes
        TLS_CERT: Option<PemFile> = both("tls-cert", "FILE").default_help("no TLS");

        /// PEM file with the unencrypted private key of --tls-cert
        TLS_KEY: Option<PemFile> = both("tls-key", "FILE");

        /// PEM file with the CAs of client certificates
        TLS_CLIENT_CA: Option<PemFile> = both("tls-client-ca", "FILE");

        /// Client certificates: `none`, `optional`, or `required` except for health probes
        TLS_CLIENT_AUTH: Option<ClientAuthMode> =
            both("tls-client-auth", "MODE").default_help("required with --tls-client-ca, else none");
    }

    "TLS of a single port" {
        /// Use TLS on the gRPC port
        GRPC_TLS: Option<bool> = both("grpc-tls", "BOOL").default_help("true if it has a certificate").aliases(&[
            "CAMUNDA_API_GRPC_SSL_ENABLED",
            "ZEEBE_BROKER_GATEWAY_SECURITY_ENABLED",
            "ZEEBE_GATEWAY_SECURITY_ENABLED",
        ]);

        /// Certificate chain of the gRPC port
        GRPC_TLS_CERT: Option<PemFile> = both("grpc-tls-cert", "FILE").default_help("--tls-cert").aliases(&[
            "CAMUNDA_API_GRPC_SSL_CERTIFICATE",
            "ZEEBE_BROKER_GATEWAY_SECURITY_CERTIFICATECHAINPATH",
            "ZEEBE_GATEWAY_SECURITY_CERTIFICATECHAINPATH",
        ]);

        /// Private key of the gRPC port
        GRPC_TLS_KEY: Option<PemFile> = both("grpc-tls-key", "FILE").default_help("--tls-key").aliases(&[
            "CAMUNDA_API_GRPC_SSL_CERTIFICATEPRIVATEKEY",
            "ZEEBE_BROKER_GATEWAY_SECURITY_PRIVATEKEYPATH",
            "ZEEBE_GATEWAY_SECURITY_PRIVATEKEYPATH",
        ]);

        /// CAs of client certificates on the gRPC port
        GRPC_TLS_CLIENT_CA: Option<PemFile> = both("grpc-tls-client-ca", "FILE").default_help("--tls-client-ca");

        /// Client certificates on the gRPC port
        GRPC_TLS_CLIENT_AUTH: Option<ClientAuthMode> =
            both("grpc-tls-client-auth", "MODE").default_help("--tls-client-auth");

        /// Use TLS on the REST port
        REST_TLS: Option<bool> =
            both("rest-tls", "BOOL").default_help("true if it has a certificate").aliases(&["SERVER_SSL_ENABLED"]);

        /// Certificate chain of the REST port
        REST_TLS_CERT: Option<PemFile> =
            both("rest-tls-cert", "FILE").default_help("--tls-cert").aliases(&["SERVER_SSL_CERTIFICATE"]);

        /// Private key of the REST port
        REST_TLS_KEY: Option<PemFile> =
            both("rest-tls-key", "FILE").default_help("--tls-key").aliases(&["SERVER_SSL_CERTIFICATEPRIVATEKEY"]);

        /// CAs of client certificates on the REST port
        REST_TLS_CLIENT_CA: Option<PemFile> = both("rest-tls-client-ca", "FILE")
            .default_help("--tls-client-ca")
            .aliases(&["SERVER_SSL_TRUSTCERTIFICATE"]);

        /// Client certificates on the REST port
        REST_TLS_CLIENT_AUTH: Option<ClientAuthMode> = both("rest-tls-client-auth", "MODE")
            .default_help("--tls-client-auth")
            .aliases(&["SERVER_SSL_CLIENTAUTH"]);

        /// Use TLS on the management port
        MANAGEMENT_TLS: Option<bool> = both("management-tls", "BOOL")
            .default_help("true if it has a certificate")
            .aliases(&["MANAGEMENT_SERVER_SSL_ENABLED"]);

        /// Certificate chain of the management port
        MANAGEMENT_TLS_CERT: Option<PemFile> = both("management-tls-cert", "FILE")
            .default_help("--rest-tls-cert")
            .aliases(&["MANAGEMENT_SERVER_SSL_CERTIFICATE"]);

        /// Private key of the management port
        MANAGEMENT_TLS_KEY: Option<PemFile> = both("management-tls-key", "FILE")
            .default_help("--rest-tls-key")
            .aliases(&["MANAGEMENT_SERVER_SSL_CERTIFICATEPRIVATEKEY"]);

        /// CAs of client certificates on the management port
        MANAGEMENT_TLS_CLIENT_CA: Option<PemFile> = both("management-tls-client-ca", "FILE")
            .default_help("--rest-tls-client-ca")
            .aliases(&["MANAGEMENT_SERVER_SSL_TRUSTCERTIFICATE"]);

        /// Client certificates on the management port
        MANAGEMENT_TLS_CLIENT_AUTH: Option<ClientAuthMode> = both("management-tls-client-auth", "MODE")
            .default_help("--rest-tls-client-auth")
            .aliases(&["MANAGEMENT_SERVER_SSL_CLIENTAUTH"]);
    }

    "TLS between nodes" {
        /// Mutual TLS between nodes: `off`, `require`, or `prefer` as the step between them in a running cluster
        CLUSTER_TLS: Option<ClusterTlsMode> =
            both("cluster-tls", "MODE").default_help("require with a certificate, else off").aliases(&[
                "CAMUNDA_SECURITY_TRANSPORTLAYERSECURITY_CLUSTER_ENABLED",
                "ZEEBE_BROKER_NETWORK_SECURITY_ENABLED",
                "ZEEBE_GATEWAY_CLUSTER_SECURITY_ENABLED",
                "ZEEBE_BROKER_GATEWAY_CLUSTER_SECURITY_ENABLED",
            ]);

        /// PEM file with this node's certificate chain; reloaded when it changes
        CLUSTER_TLS_CERT: Option<PemFile> = both("cluster-tls-cert", "FILE").aliases(&[
            "CAMUNDA_SECURITY_TRANSPORTLAYERSECURITY_CLUSTER_CERTIFICATECHAINPATH",
            "ZEEBE_BROKER_NETWORK_SECURITY_CERTIFICATECHAINPATH",
            "ZEEBE_GATEWAY_CLUSTER_SECURITY_CERTIFICATECHAINPATH",
        ]);

        /// PEM file with the unencrypted private key of --cluster-tls-cert
        CLUSTER_TLS_KEY: Option<PemFile> = both("cluster-tls-key", "FILE").aliases(&[
            "CAMUNDA_SECURITY_TRANSPORTLAYERSECURITY_CLUSTER_CERTIFICATEPRIVATEKEYPATH",
            "ZEEBE_BROKER_NETWORK_SECURITY_PRIVATEKEYPATH",
            "ZEEBE_GATEWAY_CLUSTER_SECURITY_PRIVATEKEYPATH",
        ]);

        /// PEM file with the CAs of node certificates
        CLUSTER_TLS_CA: Option<PemFile> =
            both("cluster-tls-ca", "FILE").default_help("the chain in --cluster-tls-cert");

        /// DNS name that every node's certificate must have; for a CA that also issues other certificates
        CLUSTER_TLS_NAME: Option<String> = both("cluster-tls-name", "NAME");
    }

    "Identity" {
        /// Time that a gateway keeps using its users and authorizations without reaching partition 1; then it
        /// rejects all requests
        IDENTITY_MAX_AGE: Duration = both("identity-max-age", "DURATION").default("30s");

        /// File with the password of the user `admin`, who is created if there is no administrator; overrides
        /// SKEP_ADMIN_PASSWORD
        ADMIN_PASSWORD_FILE: Option<PathBuf> =
            broker("admin-password-file", "FILE").default_help("generated, in the data folder");

        /// Password of the user `admin`, who is created if there is no administrator
        ADMIN_PASSWORD: Option<Secret> = broker("admin-password", "PASSWORD");
    }

    "Access control" {
        /// Authentication of the REST, gRPC and management ports: `none`, `basic` or `oidc`
        AUTH: Auth = both("auth", "METHOD").default("none");

        /// Check the caller's authorizations; without this, every authenticated caller may do everything
        AUTHORIZATIONS: bool = both("authorizations", "BOOL").default("false").default_help("true with --auth");

        /// Allow tenants besides the default one, and check the caller's membership
        MULTI_TENANCY: bool = both("multi-tenancy", "BOOL").default("false");

        /// Serve metrics without credentials
        OPEN_METRICS: bool = both("open-metrics", "BOOL").default("false");

        /// Accept a verified TLS client certificate as the credentials of a client
        CERTIFICATE_AUTH: bool = both("certificate-auth", "BOOL").default("false");

        /// URL of the REST port as browsers see it behind a proxy; its host becomes a trusted host
        PUBLIC_URL: Option<HttpUrl> = both("public-url", "URL").default_help("from the request");

        /// A session ends after this time without a request
        SESSION_IDLE_TIMEOUT: Duration = both("session-idle-timeout", "DURATION").default("30m");

        /// A session ends this long after its login
        SESSION_MAX_AGE: Duration = both("session-max-age", "DURATION").default("12h");
    }

    "OIDC tokens" {
        /// Issuer of the tokens; the other endpoints are discovered from it
        OIDC_ISSUER_URI: Option<HttpUrl> = both("oidc-issuer-uri", "URL");

        /// Other accepted values of the `iss` claim: `ISSUER,...`
        OIDC_ADDITIONAL_ISSUERS: Option<Vec<String>> = both("oidc-additional-issuers", "ISSUERS");

        /// A token needs one of these in its `aud` claim: `AUDIENCE,...`
        OIDC_AUDIENCES: Option<Vec<String>> = both("oidc-audiences", "AUDIENCES").default_help("not checked");

        /// URL of the provider's signing keys
        OIDC_JWK_SET_URI: Option<HttpUrl> = both("oidc-jwk-set-uri", "URL").default_help("discovered");

        /// URLs of further signing keys: `URL,...`
        OIDC_ADDITIONAL_JWK_SET_URIS: Option<Vec<HttpUrl>> = both("oidc-additional-jwk-set-uris", "URLS");

        /// PEM file with the CA certificates of the provider
        OIDC_CA_FILE: Option<PathBuf> = both("oidc-ca-file", "FILE").default_help("those of the system");

        /// Tolerance for the `exp` and `nbf` claims
        OIDC_CLOCK_SKEW: ClockSkew = both("oidc-clock-skew", "DURATION").default("60s");

        /// Claim that names a user: a name or a JSONPath
        OIDC_USERNAME_CLAIM: Claim = both("oidc-username-claim", "CLAIM").default("sub");

        /// Claim that names a client; a token with this claim is a client's
        OIDC_CLIENT_ID_CLAIM: Option<Claim> = both("oidc-client-id-claim", "CLAIM");

        /// Treat a token with both claims as a user's
        OIDC_PREFER_USERNAME_CLAIM: bool = both("oidc-prefer-username-claim", "BOOL").default("false");

        /// Claim that lists the caller's groups
        OIDC_GROUPS_CLAIM: Option<Claim> = both("oidc-groups-claim", "CLAIM").default_help("stored groups");

        /// Prefix of the provider's usernames, client IDs and groups
        OIDC_NAME_PREFIX: Option<String> = both("oidc-name-prefix", "TEXT");

        /// Accept tokens with the username of a stored user; they get that user's rights
        OIDC_LINK_STORED_USERS: bool = both("oidc-link-stored-users", "BOOL").default("false");
    }

    "OIDC console login" {
        /// Skep's client ID at the provider; enables the console login
        OIDC_CLIENT_ID: Option<String> = both("oidc-client-id", "ID");

        /// File with the client secret; overrides SKEP_OIDC_CLIENT_SECRET
        OIDC_CLIENT_SECRET_FILE: Option<PathBuf> = both("oidc-client-secret-file", "FILE");

        /// Client secret; a public client has none
        OIDC_CLIENT_SECRET: Option<Secret> = both("oidc-client-secret", "SECRET");

        /// How the secret is sent: `client_secret_basic` or `client_secret_post`
        OIDC_CLIENT_AUTHENTICATION_METHOD: ClientAuthentication =
            both("oidc-client-authentication-method", "METHOD").default("client_secret_basic");

        /// Name of the provider on the login page
        OIDC_CLIENT_NAME: Option<String> = both("oidc-client-name", "NAME").default_help("single sign-on");

        /// `client_credentials` turns the console login off
        OIDC_GRANT_TYPE: String = both("oidc-grant-type", "TYPE").default("authorization_code");

        /// Redirect URI that is registered at the provider; `{baseUrl}` stands for --public-url
        OIDC_REDIRECT_URI: RedirectUri = both("oidc-redirect-uri", "URL").default("{baseUrl}/sso-callback");

        /// Scopes to request: `SCOPE,...`
        OIDC_SCOPE: Vec<String> = both("oidc-scope", "SCOPES").default("openid,profile");

        /// Resource indicators (RFC 8707) to request: `URI,...`
        OIDC_RESOURCE: Option<Vec<String>> = both("oidc-resource", "URIS");

        /// Required signature algorithm of ID tokens, such as RS256
        OIDC_ID_TOKEN_ALGORITHM: Option<SignatureAlgorithm> =
            both("oidc-id-token-algorithm", "ALGORITHM").default_help("any asymmetric one");

        /// URL of the authorization endpoint, as browsers reach it
        OIDC_AUTHORIZATION_URI: Option<HttpUrl> = both("oidc-authorization-uri", "URL").default_help("discovered");

        /// URL of the token endpoint, as this server reaches it
        OIDC_TOKEN_URI: Option<HttpUrl> = both("oidc-token-uri", "URL").default_help("discovered");

        /// URL of the logout endpoint, as browsers reach it
        OIDC_END_SESSION_ENDPOINT_URI: Option<HttpUrl> =
            both("oidc-end-session-endpoint-uri", "URL").default_help("discovered");

        /// End the session at the provider too when a user logs out
        OIDC_IDP_LOGOUT_ENABLED: bool = both("oidc-idp-logout-enabled", "BOOL").default("true");
    }

    "Storage" {
        /// Data folder for the log, state and history; created if missing
        DATA_DIR: PathBuf = broker("data-dir", "FOLDER")
            .default("skep-data")
            .aliases(&["CAMUNDA_DATA_PRIMARYSTORAGE_DIRECTORY", "ZEEBE_BROKER_DATA_DIRECTORY"]);

        /// Memory budget for the state of all partitions, such as 512MB; at least 64MB
        MEMORY: ByteSize = broker("memory", "SIZE")
            .default("1GB")
            .default_help("1GB, or a quarter of the cgroup's memory limit if that is less");
    }

    "Backups" {
        /// Backup folder; all brokers of a cluster need the same shared one
        BACKUP_DIR: Option<PathBuf> = broker("backup-dir", "FOLDER").default_help("no backups").aliases(&[
            "CAMUNDA_DATA_PRIMARYSTORAGE_BACKUP_FILESYSTEM_BASEPATH",
            "CAMUNDA_DATA_BACKUP_FILESYSTEM_BASEPATH",
            "ZEEBE_BROKER_DATA_BACKUP_FILESYSTEM_BASEPATH",
        ]);

        /// Object storage instead of a folder: `s3://BUCKET/PREFIX`, `gs://BUCKET/PREFIX` or
        /// `az://CONTAINER/PREFIX`; credentials come from the provider's environment variables
        BACKUP_URL: Option<StoreUrl> = broker("backup-url", "URL");

        /// Server of the object storage, such as `https://s3.example.com:9000`
        BACKUP_ENDPOINT: Option<String> =
            broker("backup-endpoint", "URL").default_help("AWS_ENDPOINT_URL for S3, else the provider's");

        /// Region of the S3 bucket
        BACKUP_REGION: Option<String> = broker("backup-region", "REGION").default_help("AWS_REGION, else us-east-1");

        /// Put the S3 bucket in the path instead of the host name
        BACKUP_PATH_STYLE: Option<bool> = broker("backup-path-style", "BOOL").default_help("true with an endpoint");

        /// PEM file with CA certificates of the object storage, besides the system's
        BACKUP_CA_FILE: Option<PathBuf> = broker("backup-ca-file", "FILE").default_help("AWS_CA_BUNDLE");

        /// Timeout of a listing or metadata request to the object storage; transfers get 20 times as long
        BACKUP_TIMEOUT: Duration = broker("backup-timeout", "DURATION").default("6s");

        /// Take backups at an interval such as 6h, or by a cron expression in UTC such as `0 2 * * *`
        BACKUP_SCHEDULE: BackupSchedule = broker("backup-schedule", "SCHEDULE")
            .default("none")
            .aliases(&["CAMUNDA_DATA_PRIMARYSTORAGE_BACKUP_SCHEDULE"]);

        /// Completed backups to keep: a number such as 7, an age such as 30d, or both as `30d,7`; the newest is
        /// always kept
        BACKUP_RETENTION: Option<Retention> = broker("backup-retention", "RETENTION")
            .default_help("all")
            .aliases(&["CAMUNDA_DATA_PRIMARYSTORAGE_BACKUP_RETENTION_WINDOW"]);

        /// Archive the log in the backup store, so that a backup adds only the log since the last full one
        BACKUP_INCREMENTAL: bool = broker("backup-incremental", "BOOL").default("false");

        /// Record restore points for `skep restore --at`; implies --backup-incremental, and a daily backup unless there is
        /// a schedule
        BACKUP_CONTINUOUS: bool = broker("backup-continuous", "BOOL")
            .default("false")
            .aliases(&["CAMUNDA_DATA_PRIMARYSTORAGE_BACKUP_CONTINUOUS"]);

        /// Time between two restore points, and the longest time until the log is archived
        BACKUP_CHECKPOINT_INTERVAL: BackupInterval = broker("backup-checkpoint-interval", "DURATION")
            .default("1m")
            .aliases(&["CAMUNDA_DATA_PRIMARYSTORAGE_BACKUP_CHECKPOINTINTERVAL"]);
    }

    "Documents" {
        /// Folder of the documents; all nodes of a cluster need the same shared one
        DOCUMENTS_DIR: Option<PathBuf> =
            both("documents-dir", "FOLDER").default_help("in the data folder of an unclustered broker");

        /// Object storage instead of a folder, written like --backup-url; all nodes need the same
        DOCUMENTS_URL: Option<DocumentsUrl> = both("documents-url", "URL");

        /// Server of the object storage
        DOCUMENTS_ENDPOINT: Option<String> =
            both("documents-endpoint", "URL").default_help("AWS_ENDPOINT_URL for S3, else the provider's");

        /// Region of the S3 bucket
        DOCUMENTS_REGION: Option<String> = both("documents-region", "REGION").default_help("AWS_REGION, else us-east-1");

        /// Put the S3 bucket in the path instead of the host name
        DOCUMENTS_PATH_STYLE: Option<bool> = both("documents-path-style", "BOOL").default_help("true with an endpoint");

        /// PEM file with CA certificates of the object storage, besides the system's
        DOCUMENTS_CA_FILE: Option<PathBuf> = both("documents-ca-file", "FILE").default_help("AWS_CA_BUNDLE");

        /// Size limit of a document
        DOCUMENTS_MAX_SIZE: ByteSize = both("documents-max-size", "SIZE").default("100MB");

        /// Time to live of a document that is uploaded without `expiresAt`
        DOCUMENTS_TTL: Option<Duration> = both("documents-ttl", "DURATION").default_help("until it is deleted");

        /// Copy all documents into each backup
        DOCUMENTS_BACKUP: bool = broker("documents-backup", "BOOL").default("true");
    }

    "Secrets" {
        /// Folder with the values of `camunda.secrets.NAME`: one file per secret, NAME or TENANT/NAME
        SECRETS_DIR: Option<PathBuf> = both("secrets-dir", "FOLDER").aliases(&["CAMUNDA_SECRETS_STORES_FILE_DEFAULT_PATH"]);

        /// Prefix of the environment variables with such values, before `NAME` or `TENANT__NAME`; `SECRET_` shares those
        /// of the connectors with workers
        SECRETS_ENV_PREFIX: String = both("secrets-env-prefix", "PREFIX").default(skep_secrets::CLUSTER_PREFIX);
    }

    "Connectors" {
        /// Run the built-in connectors in this process, with their webhooks at /inbound/ on the REST port
        CONNECTORS: bool = both("connectors", "BOOL").default("false");

        /// Hosts that connectors may call, such as `api.example.com,*.example.org:443,billing.internal=10.0.0.0/8`
        CONNECTORS_ALLOW: Option<Allowlist> = both("connectors-allow", "HOSTS").default_help("none");

        /// Folder with one file per secret, NAME or TENANT/NAME, besides the variables `SECRET_NAME` and
        /// `SECRET_TENANT__NAME`
        CONNECTORS_SECRETS_DIR: Option<PathBuf> = both("connectors-secrets-dir", "FOLDER");

        /// PEM file with CA certificates of the called hosts, besides the system's
        CONNECTORS_CA_FILE: Option<PathBuf> = both("connectors-ca-file", "FILE");

        /// Forward proxy for the calls, except to hosts in `NO_PROXY`; it resolves host names, so it has to restrict their addresses
        CONNECTORS_PROXY: Option<String> = both("connectors-proxy", "URL");

        /// Concurrent jobs of each connector; one host gets at most half
        CONNECTORS_CONCURRENCY: NonZeroU32 = both("connectors-concurrency", "NUMBER").default("2048");

        /// URL in front of /inbound/ as senders see it, for webhook signatures that cover the URL
        CONNECTORS_PUBLIC_URL: Option<HttpUrl> =
            both("connectors-public-url", "URL").default_help("--public-url, else that of the request");
    }

    "History" {
        /// Maintain the searchable view; searches, lists and history need it
        VIEW: bool = broker("view", "BOOL").default("true");

        /// Retention of finished process instances, such as 12h or 90d; `30d,order=900d` overrides it for
        /// the process `order`, `@red=90d` for the tenant `red`, and `order@red=1h` for both; it changes once
        /// all brokers have the same value
        HISTORY: History = broker("history", "DURATION").default("30d");

        /// Processes whose steps and variable changes are recorded for replay: `order,@red,refund@blue` names
        /// processes, tenants or both, and `*` all; a model can also turn it on itself
        VARIABLE_HISTORY: Option<VariableHistory> = broker("variable-history", "PROCESSES");

        /// Retention of audit log entries; it changes once all brokers have the same value
        AUDIT_RETENTION: Duration = broker("audit-retention", "DURATION").default("90d");

        /// Time in which deleted and expired instances leave all files of this broker, from 10s to 365d
        ERASE_WITHIN: Duration = broker("erase-within", "DURATION").default("1d");

        /// Delete a document with the last instance that it belongs to, whether that is deleted, expires or is purged
        ERASE_DOCUMENTS: bool = broker("erase-documents", "BOOL").default("false");

        /// Policy when the disk is nearly full: `delete` the oldest history early, or `keep` it and reject
        /// new work
        HISTORY_WHEN_FULL: WhenFull = broker("history-when-full", "POLICY")
            .default("keep")
            .default_help("keep; delete in data folders of earlier releases");
    }

    "Cluster" {
        /// Initial contact points, the cluster addresses of brokers: `HOST:PORT,...`; the other brokers are
        /// discovered. Required
        BROKERS: Option<Vec<HostPort>> = gateway("brokers", "BROKERS").aliases(&[
            "CAMUNDA_CLUSTER_INITIALCONTACTPOINTS",
            "ZEEBE_GATEWAY_CLUSTER_INITIALCONTACTPOINTS",
        ]);

        /// The file of --config is a broker's: ignore the settings that a gateway does not have. A flag or variable only
        SHARED_CONFIG: bool = gateway("shared-config", "BOOL").default("false");

        /// Cluster name; nodes with another name are rejected
        CLUSTER_ID: String = both("cluster-id", "NAME")
            .default(CLUSTER_ID_DEFAULT)
            .default_help("from a broker's data folder, else skep-cluster")
            .aliases(&[
                "CAMUNDA_CLUSTER_NAME",
                "ZEEBE_BROKER_CLUSTER_CLUSTERNAME",
                "ZEEBE_GATEWAY_CLUSTER_CLUSTERNAME",
            ]);

        /// ID of this broker in its cluster, from 0, or `hostname` for the ordinal of a StatefulSet pod (skep-2 is
        /// node 2); fixed when the data folder is created
        NODE_ID: NodeId = broker("node-id", "NUMBER")
            .default("0")
            .default_help("from the data folder, else 0")
            .aliases(&["CAMUNDA_CLUSTER_NODEID", "ZEEBE_BROKER_CLUSTER_NODEID"]);

        /// All brokers of the cluster, including this one: `0=HOST:PORT,1=HOST:PORT,...`
        PEERS: Option<Peers> =
            broker("peers", "BROKERS").default_help("from the data folder, else a single broker");

        /// Number of partitions; fixed when the data folder is created
        PARTITIONS: u32 = broker("partitions", "NUMBER")
            .default("1")
            .default_help("from the data folder, else 1")
            .aliases(&["CAMUNDA_CLUSTER_PARTITIONCOUNT", "ZEEBE_BROKER_CLUSTER_PARTITIONSCOUNT"]);

        /// Replicas of each partition, each on a different broker; a write needs a quorum of them
        REPLICATION_FACTOR: u32 = broker("replication-factor", "NUMBER")
            .default("1")
            .default_help("from the data folder, else 1")
            .aliases(&["CAMUNDA_CLUSTER_REPLICATIONFACTOR", "ZEEBE_BROKER_CLUSTER_REPLICATIONFACTOR"]);

        /// Failure domain of this broker, such as an availability zone; a partition's replicas are spread across zones
        ZONE: Option<Zone> = broker("zone", "NAME").default_help("no zone");

        /// Listen address for other nodes; without --cluster-tls it is unauthenticated, so keep it on a trusted network
        CLUSTER_BIND: Option<HostPort> =
            broker("cluster-bind", "HOST:PORT").default_help("this broker's address in --peers");

        /// Address advertised to other nodes
        CLUSTER_ADVERTISE: Option<HostPort> =
            broker("cluster-advertise", "HOST:PORT").default_help("this broker's address in --peers");

        /// Highest feature level that the cluster may rise to; the present level keeps a rollback possible after the last
        /// node is upgraded
        MAX_FEATURE_LEVEL: Option<skep_broker_api::FeatureLevel> =
            broker("max-feature-level", "NUMBER").default_help("the latest");

        /// Join the existing cluster of --peers: wait until this broker is added to it
        JOIN: bool = broker("join", "BOOL")
            .default("false")
            .default_help("false, unless the data folder's cluster lacks this broker");

        /// Imply --join on a broker that --peers lacks, so that all brokers of a StatefulSet can share their settings
        AUTO_JOIN: bool = broker("auto-join", "BOOL").default("false");
    }

    "Replication" {
        /// Interval of Raft heartbeats; must exceed the round-trip time between brokers
        HEARTBEAT_INTERVAL: Duration = broker("heartbeat-interval", "DURATION").default("100ms");

        /// Raft election timeout, at least four heartbeat intervals; a silent leader is replaced after
        /// about twice this time
        ELECTION_TIMEOUT: Duration = broker("election-timeout", "DURATION").default("500ms");

        /// Time a leader waits for a follower's flush before it resends; at least twice the slowest flush
        FLUSH_TIMEOUT: Duration = broker("flush-timeout", "DURATION").default("5s");

        /// Interval at which a leader checks its replicas for state divergence; 0s disables the check
        STATE_CHECK_INTERVAL: Duration = broker("state-check-interval", "DURATION").default("1m");
    }

    "Runaway models" {
        /// Active elements and tokens of a process instance, called instances included, before an incident
        MAX_INSTANCE_TOKENS: NonZeroU32 = broker("max-instance-tokens", "NUMBER").default("1000000");

        /// Queued steps or active instances that chained signals may cause in one process before incidents
        MAX_SIGNAL_BACKLOG: NonZeroU32 = broker("max-signal-backlog", "NUMBER").default("100000");

        /// Depth of nested call activities before an incident
        MAX_CALL_DEPTH: NonZeroU32 = broker("max-call-depth", "NUMBER").default("1000");

        /// Elements that a token may pass without a wait state before an incident; 20 times as many if it
        /// changes variables
        MAX_LOOP_STEPS: NonZeroU32 = broker("max-loop-steps", "NUMBER").default("100000");
    }

    "Process instances" {
        /// `false` lets active instances of a process share a business id; `true` also rejects an id that
        /// is assigned after the start
        BUSINESS_ID_UNIQUENESS: Option<bool> = broker("business-id-uniqueness", "BOOL")
            .default_help("unique at creation, and late ids are accepted")
            .aliases(&["CAMUNDA_PROCESSINSTANCECREATION_BUSINESSIDUNIQUENESSENABLED"]);
    }

    "Logging" {
        /// Format of the log on stderr: `text`, or `json` with Stackdriver fields
        LOG_FORMAT: LogFormat =
            both("log-format", "FORMAT").default("text").aliases(&["ZEEBE_LOG_APPENDER"]);

        /// Log level: off, error, warn, info, debug or trace
        LOG_LEVEL: LogLevel = both("log-level", "LEVEL").default("info").aliases(&["ZEEBE_LOG_LEVEL"]);
    }

    "Testing" {
        /// Keep all data in memory; it is lost when the server stops
        IN_MEMORY: bool = broker("in-memory", "BOOL").default("false");

        /// Use a virtual clock that tests can pin and advance
        VIRTUAL_TIME: bool = broker("virtual-time", "BOOL")
            .default("false")
            .aliases(&["CAMUNDA_SYSTEM_CLOCK_CONTROLLED", "ZEEBE_CLOCK_CONTROLLED"]);

        /// Exempt the management port from --auth; needs --in-memory, --virtual-time and a loopback address
        OPEN_MANAGEMENT: bool = broker("open-management", "BOOL").default("false");

        /// Allow POST /actuator/cluster/purge, which deletes all data; a cluster needs it on every broker
        ALLOW_PURGE: bool =
            broker("allow-purge", "BOOL").default("false").default_help("same as --virtual-time");

        /// Enable fault injection on the management port; needs a token
        CHAOS: bool = both("chaos", "BOOL").default("false");

        /// File with the token for fault injection; overrides SKEP_CHAOS_TOKEN
        CHAOS_TOKEN_FILE: Option<PathBuf> = both("chaos-token-file", "FILE");

        /// Token for fault injection: at least 16 visible ASCII characters
        CHAOS_TOKEN: Option<Secret> = both("chaos-token", "TOKEN");

        /// Folder that records every committed entry for `skep chaos soak`; it grows without limit
        EVIDENCE: Option<PathBuf> = broker("evidence", "FOLDER");
    }
}
