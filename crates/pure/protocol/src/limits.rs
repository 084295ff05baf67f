//! Limits of records, each with its unit and its reason.

/// Largest variable document of a command, in bytes: the 4 MB of `maxMessageSize`.
pub const DOCUMENT_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Largest number of partitions: a key has 13 bits for the partition, and 0 is not one.
pub const PARTITIONS_MAX: u32 = 8191;

/// Longest name, key or id of anything, in bytes: of a variable, message, job type, worker, correlation
/// key, ... They are keys of the state, which are read and compared again and again. A hundred times what
/// people use.
pub const NAME_BYTES_MAX: usize = 32 * 1024;

/// Characters of a username, or of the id of a client, group, role or mapping rule, as the REST contract has it.
pub const IDENTITY_ID_CHARS_MAX: usize = 256;

/// Characters of a tenant id, as the REST contract has it.
pub const TENANT_ID_CHARS_MAX: usize = 31;

/// Characters of a name, description, email address, claim or resource id in identity data. Every gateway holds all of it
/// in memory.
pub const IDENTITY_TEXT_CHARS_MAX: usize = 1024;

/// Variables of one command. Each is a record and a row of the state; whoever has more has a list or an
/// object whose entries were sent one by one.
pub const VARIABLES_MAX: usize = 10_000;

/// Characters of a text in an audit log entry that a request can choose: enough for a reason, and no store for documents.
pub const AUDIT_TEXT_CHARS_MAX: usize = 512;

/// Characters of a cluster variable's name, as the REST contract has it.
pub const CLUSTER_VARIABLE_NAME_CHARS_MAX: usize = 256;

/// Characters of a variable's JSON in a search result, beyond which it counts as truncated; clients expect this number.
pub const VALUE_PREVIEW_CHARS_MAX: u32 = 8_191;

/// Longest business id, in characters: the limit of Camunda's API.
pub const BUSINESS_ID_CHARS_MAX: usize = 256;

/// Bytes of the name of an import's source, and of a key there: a URL or a UUID fits, and each imported entity has both.
pub const SOURCE_KEY_BYTES_MAX: usize = 256;

/// Bytes of an encoded call hierarchy. It is imported atomically, so its records have to fit one log entry.
pub const HIERARCHY_BYTES_MAX: usize = 14 * 1024 * 1024;

/// Distinct FEEL warnings that the history keeps of one element or decision instance. The first ones name the cause.
pub const INSTANCE_WARNINGS_MAX: usize = 10;

/// Bytes of the expression that such a warning quotes: a few lines around the fault.
pub const WARNING_EXPRESSION_BYTES_MAX: usize = 256;
