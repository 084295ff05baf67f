//! Limits of the gateway, each with its unit and its reason.

use std::num::NonZeroUsize;
use std::time::Duration;

/// Largest `Authorization` header or login form, in bytes: Entra ID tokens with 200 groups exceed 10 KB.
pub const CREDENTIALS_BYTES_MAX: usize = 32 * 1024;

/// Cached credentials of each kind (passwords, tokens, certificates): more than the workers of one gateway.
pub const CREDENTIALS_CACHED_MAX: NonZeroUsize = NonZeroUsize::new(4096).expect("not zero");

/// Longest username or client id from a token or certificate, in characters: every command stores it.
pub const PRINCIPAL_ID_CHARS_MAX: usize = 256;

/// Process definitions that are searched for a worker's job type: each is read and parsed.
pub(crate) const JOB_TYPE_DEFINITIONS_MAX: usize = 10_000;

/// Sessions of one gateway: an OIDC session takes about 10 KB.
pub const SESSIONS_MAX: NonZeroUsize = NonZeroUsize::new(10_000).expect("not zero");

/// Longest path to open after a login, in bytes: it travels in the provider's URL.
pub const LOGIN_NEXT_BYTES_MAX: usize = 2048;

/// Least time between two log lines about one cause of failed logins: anybody can cause them.
pub const LOGIN_LOG_INTERVAL: Duration = Duration::from_secs(10);

/// Consecutive wrong passwords for one username from one address before the backoff begins: people mistype.
pub const LOGIN_FAILURES_FREE: u32 = 3;

/// The first backoff after wrong passwords, which doubles with each further one: a person does not notice it.
pub const LOGIN_BACKOFF_MIN: Duration = Duration::from_millis(250);

/// The longest backoff: the right password still gets through within the request timeout of clients.
pub const LOGIN_BACKOFF_MAX: Duration = Duration::from_secs(2);

/// How long wrong passwords count: pausing that long is slower than the backoff.
pub const LOGIN_FAILURES_KEPT: Duration = Duration::from_secs(15 * 60);

/// Pairs of username and address whose failures are counted: displacing one takes that many hashes.
pub const LOGIN_FAILURES_TRACKED_MAX: NonZeroUsize = NonZeroUsize::new(16_384).expect("not zero");

/// Queued password checks for one username from one address: identical attempts count once, so more are guesses.
pub const LOGINS_QUEUED_PER_USER_MAX: usize = 4;

/// Queued password checks from one address: a proxy may have many users who log in at once.
pub const LOGINS_QUEUED_PER_ADDRESS_MAX: usize = 64;

/// Queued password checks from one IPv6 /48: a single customer gets one, with 65 536 networks of /64.
pub const LOGINS_QUEUED_PER_SITE_MAX: usize = 128;

/// Queued password checks beyond which only an address without any is admitted, so a flood leaves room for others.
pub const LOGINS_QUEUED_SHARED_MAX: usize = 256;

/// Queued password checks in all: clients would time out before the end of a longer queue.
pub const LOGINS_QUEUED_MAX: usize = 1024;

/// Time for the whole body of a request without credentials: a login form fits into one packet.
pub const ANONYMOUS_BODY_TIMEOUT: Duration = Duration::from_secs(10);

/// Concurrent code exchanges at one provider, and as many refreshes: anybody can start an exchange, and each takes a
/// connection.
pub const OIDC_TOKEN_REQUESTS_MAX: usize = 32;

/// Requests that wait for the keys of one provider: anybody can send tokens with unknown key ids.
pub const OIDC_KEYS_WAITERS_MAX: usize = 256;

/// Timeout of a request to an OIDC provider: callers wait for it.
pub const OIDC_REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Largest response of an OIDC provider, in bytes: key sets with certificate chains have some tens of KB.
pub const OIDC_RESPONSE_BYTES_MAX: usize = 1024 * 1024;

/// Interval of fetching a provider's keys: a withdrawn key is accepted for at most about this long.
pub const OIDC_KEYS_REFRESH_INTERVAL: Duration = Duration::from_secs(5 * 60);

/// Least time between two fetches of a provider's keys: anybody can send tokens with unknown key ids.
pub const OIDC_FETCH_INTERVAL_MIN: Duration = Duration::from_secs(1);

/// Longest wait of a request for a provider's keys: less than the 10 s after which clients give up.
pub const OIDC_KEYS_WAIT_MAX: Duration = Duration::from_secs(7);

/// Pause after a provider was unavailable: soon enough to notice its return, without adding to its load.
pub const OIDC_RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Time for logging in at the provider: enough for a second factor or a password reset.
pub const OIDC_LOGIN_TIMEOUT: Duration = Duration::from_secs(15 * 60);

/// How long before their expiry a session's tokens are refreshed, so that they do not expire during a request.
pub const OIDC_REFRESH_MARGIN: Duration = Duration::from_secs(30);

/// Pause between a gateway's writes to the audit log: identical entries within it become one.
pub const AUDIT_FLUSH_INTERVAL: Duration = Duration::from_secs(1);

/// Different failed logins per flush: anybody can cause them, and each takes disk space for the whole retention.
pub const AUDIT_ANONYMOUS_MAX: usize = 20;

/// Different denials and other failures per flush: they need a login, but no right.
pub const AUDIT_DENIALS_MAX: usize = 200;

/// Different logins and management calls that wait for a partition: a few megabytes during an outage.
pub const AUDIT_OTHERS_MAX: usize = 10_000;

/// Different calls of MCP tools that wait for a partition, and as many reads of secrets. Each kind has its own limit, so
/// that a flood of one hides nothing else.
pub const AUDIT_READS_MAX: usize = 5_000;

/// Audit log entries that a gateway submits at once: few enough to leave room for clients' commands.
pub const AUDIT_IN_FLIGHT_MAX: usize = 32;

/// Longest wait of a shutdown for pending audit log entries.
pub const AUDIT_STOP_TIMEOUT: Duration = Duration::from_secs(2);

/// Evaluations in one dry run of a DMN file: enough to amortise parsing it, and few enough to respond within seconds.
pub const DRY_RUN_CASES_MAX: usize = 1_000;

/// FEEL steps of all evaluations in one dry run, which bounds its CPU time: about the budget of one evaluation.
pub const DRY_RUN_STEPS_MAX: u64 = 20_000_000;

/// Bytes of the results of one dry run, which are held in memory until the response is written.
pub const DRY_RUN_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Dry runs that run at once. Each takes a core, so they cannot starve other requests.
pub const DRY_RUNS_MAX: usize = 1;

/// Password hashes that run at once. Each takes a core and 19 MB, so logins cannot starve other requests.
pub const PASSWORD_HASHES_MAX: usize = 1;

/// Largest request that a server takes, in bytes: the 4 MB that Zeebe clients and brokers agree on.
pub const REQUEST_BYTES_MAX: usize = skep_transcode::limits::DOCUMENT_BYTES_MAX;

/// Largest request of an import, in bytes: the JSON of the largest hierarchy that one log entry holds.
pub const IMPORT_REQUEST_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Hierarchies or source keys in one request of an import, so that it is answered within seconds.
pub const IMPORT_ITEMS_MAX: usize = 1_000;

/// Commands of one import request that are in flight: enough to share commits, few enough to leave room for other clients.
pub(crate) const IMPORTS_IN_FLIGHT_MAX: usize = 32;

/// Imported hierarchies that one request reads at once. Each may be as large as a log entry.
pub(crate) const READBACKS_IN_FLIGHT_MAX: usize = 8;

/// Bytes of hierarchies after which a readback responds with those that it has, like a page of an export.
pub(crate) const READBACK_BYTES_MAX: usize = 1024 * 1024;

/// Largest answer that the gRPC server sends, in bytes: what clients accept by default.
pub const ANSWER_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Longest error message of gRPC, in bytes as they are sent. Clients take 8 KiB of headers together.
pub const ERROR_BYTES_MAX: usize = 6 * 1024;

/// Most that is told besides, in bytes before they are encoded: what each partition said.
pub const ERROR_DETAILS_BYTES_MAX: usize = 768;

/// Longest error message for a client that says how much it takes, in bytes as they are sent.
pub const ERROR_BYTES_ASKED_MAX: usize = 1024 * 1024;

/// Largest answer with the jobs of several partitions, in bytes: that, less what is around them.
pub const JOBS_ANSWER_BYTES_MAX: usize = ANSWER_BYTES_MAX - 8 * 1024;

/// Dead letters in a list unless the request says otherwise: a few screens.
pub const DEAD_LETTERS_LISTED: usize = 100;

/// Most dead letters in one list: with their reasons about a megabyte.
pub const DEAD_LETTERS_LISTED_MAX: usize = 1_000;

/// The longest time that a command waits without a timer of its own. Most have their response long before.
pub const UNTIMED_WAIT_MAX: Duration = Duration::from_millis(250);

/// How long the gateway waits for an answer of the engine when the client names no time.
pub const REQUEST_TIMEOUT_DEFAULT: Duration = Duration::from_secs(15);

/// How long a poll for jobs waits when the client leaves it to the gateway (`requestTimeout` 0).
pub const POLL_TIMEOUT_DEFAULT: Duration = Duration::from_secs(10);

/// How often a waiting poll looks again although nobody announced jobs: heals a lost announcement.
pub const POLL_PROBE: Duration = Duration::from_secs(10);

/// Header values on a page of one job limit: a few hundred kilobytes from each partition at most.
pub const JOB_LIMIT_VALUES_MAX: u32 = 1_000;

/// Header values of each limit in the list of all job limits, which may have a thousand.
pub const JOB_LIMIT_VALUES_LISTED: u32 = 10;

/// How long a query of job limits waits for a partition. One without a leader must not outlast a client's timeout.
pub const JOB_LIMIT_READ_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a poll waits beyond its deadline for jobs whose activation is not committed yet. Later ones are handed back.
pub(crate) const POLL_GRACE: Duration = Duration::from_secs(1);

/// Longest time that a client may ask the gateway to wait, a day: beyond it a number is a mistake
/// that would keep memory for ever.
pub const REQUEST_TIMEOUT_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// Jobs that one poll may ask for; more do not fit an answer anyway.
pub const JOBS_MAX: u32 = 100_000;

/// Longest name, key or id of anything, in bytes.
pub const NAME_BYTES_MAX: usize = skep_protocol::limits::NAME_BYTES_MAX;

/// Variables of one request, and names of variables that it may ask for.
pub const VARIABLES_MAX: usize = skep_protocol::limits::VARIABLES_MAX;

/// Characters of a refused text that the answer shows: enough to tell which one it was.
pub const EXCERPT_CHARS_MAX: usize = 100;

/// Tags of one process instance.
pub const TAGS_MAX: usize = 10;

/// Longest tag, in characters.
pub const TAG_CHARS_MAX: usize = 100;

/// Longest business id, in characters.
pub const BUSINESS_ID_CHARS_MAX: usize = skep_protocol::limits::BUSINESS_ID_CHARS_MAX;

/// References that one request resolves: the limit of Camunda's API.
pub const SECRETS_PER_REQUEST_MAX: usize = 20;

/// How long the folder of secrets may take to respond. A network file system can hang, and activated jobs wait meanwhile.
pub const SECRET_READ_TIMEOUT: Duration = Duration::from_secs(10);

/// History items in one report of an agent: each is a record of one log entry.
pub const HISTORY_ITEMS_PER_REQUEST_MAX: usize = 1_000;

/// Longest id of a history item, in characters: the limit of Camunda's API.
pub const HISTORY_ITEM_ID_CHARS_MAX: usize = 256;

/// Concurrent calls of one HTTP/2 connection. A worker process keeps one connection with hundreds
/// of calls in flight; the bound is against a client that never reads answers.
pub const STREAMS_PER_CONNECTION_MAX: u32 = 2_000;

/// All headers of an HTTP/2 request, in bytes: a token of 64 KB fits beside cookies. HTTP/1.1 allows about 400 KB.
pub const HEADER_LIST_BYTES_MAX: u32 = 128 * 1024;

/// How long a browser may cache a CORS preflight: a removed origin stops being allowed soon.
pub const PREFLIGHT_MAX_AGE: Duration = Duration::from_secs(10 * 60);

/// HTTP/2 window of one call, in bytes: a whole 4 MB deployment is sent without a pause at 1 MB
/// per round trip, and thousands of calls cannot pin gigabytes.
pub const STREAM_WINDOW_BYTES: u32 = 1024 * 1024;

/// HTTP/2 window of one connection, in bytes.
pub const CONNECTION_WINDOW_BYTES: u32 = 8 * 1024 * 1024;

/// The server pings a silent connection after this time, to notice a dead client that holds a stream.
pub const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(30);

/// A connection whose ping is not answered in this time is closed.
pub const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(20);

/// Most connections of the gRPC port, and of the REST port, where the process may open many files: an
/// idle one takes some 10 KB, and programs with more share them.
pub const CONNECTIONS_MAX: usize = 10_000;

/// Most connections of the management port: scrapers, probes and a few people.
pub const MANAGEMENT_CONNECTIONS_MAX: usize = 64;

/// When there are too many connections, those that had requests count as idle for so much less than
/// those that never had any.
pub const POOLED_BONUS: Duration = Duration::from_secs(30);

/// How long a new connection may take until its first request is there.
pub const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// How long an HTTP/1.1 connection may be without a request, or take for the head of one: longer than the
/// 60 s after which proxies and client pools usually give one up, so that they do it first.
pub const HTTP1_IDLE_MAX: Duration = Duration::from_secs(75);

/// How long an HTTP/2 connection may be without a call. It is told before it is closed, so that no call
/// is lost; one with an open stream lives on.
pub const HTTP2_IDLE_MAX: Duration = Duration::from_secs(10 * 60);

/// Requests in flight on an HTTP/2 connection from which a response lets other ready ones share its write.
pub const SHARED_WRITE_REQUESTS_MIN: u32 = 5;

/// Largest response whose head and body are copied into one write, in bytes. That of a created instance fits.
pub const COALESCED_BYTES_MAX: usize = 512;

/// How long the body of a request may pause: a client that sends nothing for so long is gone.
pub const BODY_PAUSE_MAX: Duration = Duration::from_secs(30);

/// Bytes of a refused request that are read and dropped so that its connection can be used on: several of
/// the largest that are allowed.
pub const DISCARDED_BYTES_MAX: usize = 4 * REQUEST_BYTES_MAX;

/// How long that may take; then the answer says that the connection ends.
pub const DISCARD_TIME_MAX: Duration = Duration::from_secs(1);

/// How long a client may go on sending after an answer that ends its connection, so that it gets to
/// reading the answer.
pub const LINGER_TIME_MAX: Duration = Duration::from_secs(10);

/// How long an idle connection has to say goodbye when it is ended.
pub const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// Pause after a connection could not be taken, for want of files or memory.
pub const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// How long a command may wait for its answer once the server stops: many times what one takes, and a
/// partition without a leader does not hold up the stop.
pub const STOP_GRACE: Duration = Duration::from_secs(1);

/// The same for the result of a process instance. It leaves the response time to be sent within [`DRAIN_TIMEOUT`].
pub const RESULT_STOP_GRACE: Duration = Duration::from_secs(8);

/// How long open calls may take to finish when the server stops.
pub const DRAIN_TIMEOUT: Duration = Duration::from_secs(10);

/// Rows of a page when a search names no limit.
pub const SEARCH_PAGE_DEFAULT: usize = 100;

/// Rows of the largest page, how far a page may begin by its number, and how far rows are counted.
pub const SEARCH_WINDOW_MAX: usize = 10_000;

/// Bytes of JSON after which a page ends early. 10 000 ordinary rows fit, but the texts of as many incidents can have
/// hundreds of megabytes.
pub const SEARCH_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Longest pause between two attempts of a node without authentication to look for users: only a warning depends on it.
pub const IDENTITY_CHECK_PAUSE_MAX: Duration = Duration::from_secs(10);

/// How long a management request other than a probe waits for a starting node before it gets 503: a usual start ends
/// sooner, and a scraper's default timeout is twice this.
pub const STARTUP_REQUEST_WAIT: Duration = Duration::from_secs(5);

/// Pause between two polls of identity data. A change has to reach every gateway within a second.
pub const IDENTITY_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Timeout of a poll of identity data that follows a successful one: a silent leader must not delay changes for long.
pub const IDENTITY_POLL_TIMEOUT_MIN: Duration = Duration::from_millis(500);

/// Principals, and tokens, whose resolved rights are cached: more than call one gateway at a time.
pub const RIGHTS_CACHE_ENTRIES_MAX: usize = 10_000;

/// Resource ids that cached rights hold besides those that they share: some tens of megabytes.
pub const RIGHTS_CACHE_IDS_MAX: usize = 1_000_000;

/// Filters and parentheses in the JSONPath of a mapping rule. The parser recurses and backtracks at each.
pub const CLAIM_PATH_FILTERS_MAX: usize = 6;

/// Configured rows of identity data in one command, so that its events fit in a log entry.
pub const INITIALIZATION_ROWS_MAX: usize = 200;

/// Bytes of a stored user's password. It travels in a header of every request.
pub const STORED_PASSWORD_BYTES_MAX: usize = 1024;

/// Random bytes of a generated password: 144 bits, as 24 characters.
pub const GENERATED_PASSWORD_BYTES: usize = 18;

/// Authorizations, ids or names that an explanation lists for a person. The others are counted.
pub const EXPLAINED_ITEMS_MAX: usize = 20;

/// Characters of the id of a new global listener, as the contract has it.
pub const LISTENER_ID_CHARS_MAX: usize = 256;

/// Values in all `$in` and `$notIn` lists of a filter: as many keys as one command takes as items, in half of the largest request.
pub const FILTER_VALUES_MAX: usize = 100_000;

/// Alternatives in `$or`: each may be tested on every row, and needs memory in the query.
pub const FILTER_ALTERNATIVES_MAX: usize = 1_000;

/// Conditions of a filter, those in its alternatives included: each has up to ten of the 32 766 parameters that SQLite takes.
pub const FILTER_CONDITIONS_MAX: usize = 3_000;

/// Items of a batch operation in one command: what the engine takes. Below feature level 5 an operation has no more.
pub const OPERATION_ITEMS_MAX: usize = 100_000;

/// Keys in a page of a batch operation's selection. The view writes a row for each while searches wait: about as many as
/// its usual largest transaction. Tests have few rows.
pub(crate) const SELECTION_PAGE_KEYS: usize = if cfg!(test) { 3 } else { 10_000 };

/// Time for which a step of such a selection is retried: several elections, and far below the engine's timeout.
pub(crate) const SELECTION_RETRY_TIME: Duration = Duration::from_secs(30);

/// Pause between those attempts: a fraction of an election.
pub(crate) const SELECTION_RETRY_PAUSE: Duration = Duration::from_millis(250);

/// Shortest step of a series of times, in milliseconds: counts are kept by the minute.
pub const SERIES_STEP_MIN_MS: i64 = 60_000;

/// Steps of a series that names none, at most: as many as a chart shows.
pub const SERIES_STEPS_WANTED: i64 = 200;

/// How long the answer about an instance that did not end in time is held back to find out why: clients
/// wait longer than the time that they ask for, and a partition that works answers in milliseconds.
pub const DIAGNOSIS_TIMEOUT: Duration = Duration::from_secs(1);

/// Characters of an incident's cause in an error: all of usual ones. The whole text is in the incident.
pub const CAUSE_CHARS_MAX: usize = 1_000;

/// Models that a gateway validates for the editor at once. Each takes a core, so editors cannot starve other requests.
pub const LINTS_MAX: usize = 1;

/// How long a validation waits for its slot. The editor sends a newer model by then.
pub const LINT_WAIT_MAX: Duration = Duration::from_secs(5);

/// Findings of one validation: more than anyone reads. The response counts the rest.
pub const LINT_FINDINGS_MAX: usize = 500;

/// Deployments that a gateway analyses at once. Each takes a core, so they cannot starve other requests.
pub const ANALYSES_MAX: usize = 2;

/// How long the response to an accepted deployment waits for its analysis: far below the request timeouts of clients.
pub const ANALYSIS_WAIT_MAX: Duration = Duration::from_secs(3);

/// Bytes of the warnings of one analysis: more than anyone reads. The response counts the rest.
pub const ANALYSIS_WARNINGS_BYTES_MAX: usize = 64 * 1024;

/// Resources of one multipart deployment.
pub const DEPLOYMENT_RESOURCES_MAX: usize = 1_000;

/// Last time that the clock may be moved to, in milliseconds since 1970: 9999-01-01T00:00:00Z. The
/// calendar of timers ends with that year, and due dates need some of it.
pub const CLOCK_MS_MAX: i64 = 253_370_764_800_000;

/// Rows of the long lists on the page of one process instance: more are on the next page of their search.
pub const PAGE_ROWS_MANY: usize = 1_000;

/// Rows of its short lists, for the same reason.
pub const PAGE_ROWS_FEW: usize = 100;

/// How long a page of the console waits for what only some nodes know; then it says that it is missing.
pub const CONSOLE_QUERY_TIMEOUT: Duration = Duration::from_secs(2);

/// Longest wait of an administration request for a broker's report. It is read from memory, so a slower broker is silent.
pub(crate) const BROKER_REPORT_TIMEOUT: Duration = Duration::from_secs(3);

/// How long the cluster's status reuses the brokers' reports, in microseconds. It needs no login, so its callers must not
/// be able to load the brokers.
pub(crate) const STATUS_REPORTS_AGE_US_MAX: u64 = 1_000_000;

/// Minutes that the console shows the rates of: an hour fits a small chart.
pub const RATES_MINUTES: i64 = 60;

/// Pages of the console that a server tells of changes at a time: each holds a connection that others could have.
pub const CHANGE_STREAMS_MAX: usize = 100;

/// Time between two looks at what has changed: people see nothing faster, and pages ask for all that they show.
pub const CHANGES_PAUSE: Duration = Duration::from_millis(250);

/// The same for a page that wants to hear of everything: it asks for more.
pub const CHANGES_PAUSE_OF_ALL: Duration = Duration::from_secs(1);

/// How long such a stream may be silent: proxies end what says nothing for a minute, or half of one.
pub const CHANGES_SILENCE_MAX: Duration = Duration::from_secs(15);

/// Time between two checks of an event stream's credentials, whose expiry has no notification: it must end within a second.
pub(crate) const READ_RIGHTS_RECHECK_PAUSE: Duration = Duration::from_millis(500);

/// Changes that a slow reader may be behind: four seconds of them. Then it only hears that there were some.
pub const CHANGES_BEHIND_MAX: usize = 16;

/// Longest `tracestate` header that is copied into a span, bytes: the minimum that W3C Trace Context asks for. Queued
/// spans keep it in memory.
pub(crate) const TRACESTATE_BYTES_MAX: usize = 512;

/// Keys that a page may want to hear of: as many as it shows, and as an address has room for.
pub const KEYS_WATCHED_MAX: usize = 1_000;

/// Rows that are asked for at a time for such a list: they are held in memory until their reader takes them.
pub const CSV_PAGE_ROWS: usize = 2_000;

/// Variable columns of a CSV export. Each one makes its pages shorter.
pub const CSV_VARIABLES_MAX: usize = 50;

/// Variable values that a CSV export holds for one page. Each has at most 8 191 characters; longer ones are read row by row.
pub const CSV_PAGE_VALUES: usize = 4_000;

/// How many times as long as it took a count of all open jobs is used: so pages that ask for it keep a twentieth of a
/// processor busy, however many jobs there are.
pub const OPEN_JOBS_CACHE_FACTOR: u32 = 20;

/// Entries of a cluster variable's metadata, as the contract has it.
pub const CLUSTER_VARIABLE_METADATA_MAX: usize = 100;

/// Files of one upload request. Each costs a durable write while the client waits.
pub const UPLOAD_FILES_MAX: usize = 100;

/// Size of a batch upload, in documents of the largest size. All of it is on a local disk at once.
pub const UPLOAD_BATCH_FACTOR: u64 = 10;

/// Bytes of an upload's metadata, and of the headers before a part. Unlike content, they are held in memory.
pub const UPLOAD_OVERHEAD_BYTES_MAX: usize = 1024 * 1024;

/// Concurrent calls to the document store. Each blocks a thread, and a store that hangs must leave some for logins.
pub const DOCUMENT_CALLS_MAX: usize = 64;

/// Pause between sweeps. An expired document cannot be read, so this delays only the release of its space.
pub const DOCUMENT_SWEEP_INTERVAL: Duration = Duration::from_secs(60);

/// Lifetime of a document link in milliseconds, by default, as the contract has it.
pub const DOCUMENT_LINK_MS_DEFAULT: i64 = 3_600_000;

/// Longest lifetime of a document link in milliseconds. It outlives its creator's rights; S3 allows the same week.
pub const DOCUMENT_LINK_MS_MAX: i64 = 7 * 24 * 3_600_000;

/// How long after a change of the cluster's incarnation a response of the previous one may still be handled, in
/// microseconds. Its link is closed by then, so this only covers scheduling.
pub(crate) const LATE_RESPONSE_US_MAX: u64 = 2_000_000;

/// Bytes of an encrypted token, or of a report of webhook problems. Two large JWTs take a third of it.
pub(crate) const CONNECTOR_STATE_BYTES_MAX: usize = 64 * 1024;

/// Usernames in one lookup of display names: those of the largest page of a search.
pub const PEOPLE_LOOKUP_MAX: usize = 1_000;

/// People in the result of a search: what a picker or a page lists before the user types more.
pub const PEOPLE_SEARCH_MAX: usize = 50;
