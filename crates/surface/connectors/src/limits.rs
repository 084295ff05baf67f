//! Limits of connectors, each with its unit and its reason.

use std::num::NonZeroUsize;
use std::time::Duration;

/// How long a job stays activated without a renewal. After a crash, another worker gets it this much later.
pub(crate) const JOB_LEASE: Duration = Duration::from_secs(15);

/// Pause between renewals of a lease; one of them may fail without consequence.
pub(crate) const JOB_RENEWAL: Duration = Duration::from_secs(5);

/// Duration of a long poll. A broker forgets a worker that has not polled for 30 seconds.
pub(crate) const POLL_TIMEOUT: Duration = Duration::from_secs(10);

/// Jobs of one activation. More would save nothing, and delay the first.
pub(crate) const POLL_JOBS_MAX: usize = 128;

/// Deadline of a whole call, whatever timeouts the model sets. Longer work should call back through a webhook.
pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(15 * 60);

/// The connect timeout and the read timeout of a call by default, as Camunda documents them.
pub(crate) const TIMEOUT_DEFAULT: Duration = Duration::from_secs(20);

/// Bytes of a response body, and of all documents of a job. They are held in memory.
pub(crate) const BODY_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Bytes of a mapped result, as MessagePack. The cluster stores no more.
pub(crate) const RESULT_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Documents that the expressions of one job or event create. Each costs a durable write.
pub(crate) const CREATED_DOCUMENTS_MAX: usize = 100;

/// Large responses of one endpoint that are read or processed at once, which bounds their memory.
pub(crate) const LARGE_BODIES_MAX: usize = 8;

/// Bytes of input that count as one more concurrent call, so that the limit bounds memory too.
pub(crate) const SLOT_BYTES: usize = 256 * 1024;

/// Least backoff of a job whose endpoint is saturated; sooner it would hardly have room.
pub(crate) const DEFERRAL_MIN: Duration = Duration::from_secs(1);

/// Spacing of the deferred jobs of one endpoint, which bounds the commands that a backlog causes.
pub(crate) const DEFERRAL_SPACING: Duration = Duration::from_millis(2);

/// Bytes of the details in the variable `error`. The error expression sees all of them.
pub(crate) const ERROR_VARIABLE_BYTES_MAX: usize = 64 * 1024;

/// Entries of each cache: models, HTTP clients, tokens, key sets. A miss only costs a request.
pub(crate) const CACHE_ENTRIES_MAX: NonZeroUsize = NonZeroUsize::new(256).unwrap();

/// Timeout of a request to the cluster: longer than a long poll, and than a synchronous webhook.
pub(crate) const API_TIMEOUT: Duration = Duration::from_secs(60);

/// How long a request is retried while the cluster is unavailable. It outlasts a failover, so no result is dropped in one.
pub(crate) const API_RETRY_TIME: Duration = Duration::from_secs(60);

/// Longest pause between two attempts to reach the cluster, and so the delay after its return.
pub(crate) const API_BACKOFF_MAX: Duration = Duration::from_secs(1);

/// Job commands of one worker in flight. Each needs a connection, and more would only meet backpressure.
pub(crate) const COMMANDS_MAX: usize = 128;

/// How long a shutdown waits for calls in flight. The others are repeated after their lease.
pub(crate) const STOP_GRACE: Duration = Duration::from_secs(10);

/// Bytes from which a secret is masked even inside a word. A shorter one would match unrelated text.
pub(crate) const SECRET_DISTINCT_BYTES: usize = 6;

/// Lifetime of an OAuth token without `expires_in`. A 401 replaces it earlier.
pub(crate) const TOKEN_LIFETIME_DEFAULT: Duration = Duration::from_secs(300);

/// Timeout of a model call by default, as Camunda documents it.
pub(crate) const MODEL_TIMEOUT_DEFAULT: Duration = Duration::from_secs(180);

/// Model calls of one conversation by default. It ends a loop that would otherwise spend tokens for ever.
pub(crate) const MODEL_CALLS_DEFAULT: u64 = 10;

/// Messages that a model call gets by default, as Camunda documents it.
pub(crate) const CONTEXT_WINDOW_DEFAULT: u64 = 20;

/// Output tokens of an Anthropic model by default. Its API requires a limit, and every model accepts this one.
pub(crate) const OUTPUT_TOKENS_DEFAULT: u64 = 4_096;

/// Tool calls in one response of a model. Each starts an element, and a model that repeats itself can list thousands.
pub(crate) const TOOL_CALLS_MAX: usize = 128;

/// Characters of a tool's name. OpenAI and Anthropic reject longer ones.
pub(crate) const TOOL_NAME_CHARS_MAX: usize = 64;

/// Bytes of an agent's context, as JSON. The last command of a sub-process carries it twice, within 4 MiB.
pub(crate) const AGENT_CONTEXT_BYTES_MAX: usize = 1536 * 1024;

/// Bytes of a conversation in a document. It leaves half of [`BODY_BYTES_MAX`] for the documents in its messages.
pub(crate) const CONVERSATION_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Bytes of one content block in the history of an agent instance. The history is for people, and a larger one is
/// replaced by a note.
pub(crate) const HISTORY_BLOCK_BYTES_MAX: usize = 256 * 1024;

/// Least backoff after status 429 or 5xx without `Retry-After`. Models often have none, and would use up their retries
/// within milliseconds.
pub(crate) const OVERLOAD_BACKOFF: Duration = Duration::from_secs(5);

/// Characters of a server's or a model's text in an error message, so that an incident stays readable.
pub(crate) const QUOTE_CHARS_MAX: usize = 500;

/// Timeout by default for connecting to an MCP server, and for its operation.
pub(crate) const MCP_TIMEOUT_DEFAULT: Duration = Duration::from_secs(60);

/// How long a job waits for the end of its MCP session. The result is already there, and servers expire sessions.
pub(crate) const MCP_CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// How long a JWK Set is used, and so how long a withdrawn key stays valid.
pub(crate) const KEYS_TTL: Duration = Duration::from_secs(300);

/// Least pause between two downloads of a JWK Set, because anybody can send a token with an unknown key.
pub(crate) const KEYS_REFETCH_PAUSE: Duration = Duration::from_secs(5);

/// Seconds by which the clock of a token's issuer may differ from this one.
pub(crate) const CLOCK_SKEW_SECONDS: f64 = 30.0;

/// Bytes of a webhook's request body, as Camunda documents it.
pub(crate) const WEBHOOK_BYTES_MAX: usize = 10 * 1024 * 1024;

/// JSON values or form fields of a webhook's body. Parsed, each takes about 100 bytes, possibly before authentication.
pub(crate) const WEBHOOK_VALUES_MAX: usize = 250_000;

/// Bytes of all large webhook bodies in memory. Their senders are not authenticated yet.
pub(crate) const WEBHOOK_BUFFER_BYTES: usize = 64 * 1024 * 1024;

/// Bytes of a webhook body that need no share of that buffer, so that large ones cannot starve usual events.
pub(crate) const WEBHOOK_SMALL_BYTES: usize = 64 * 1024;

/// Time for a webhook's head, for its body, and for a synchronous result. Senders rarely wait longer.
pub(crate) const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(30);

/// Requests that one webhook path processes at once; a flood on it leaves the others alone.
pub(crate) const WEBHOOK_REQUESTS_MAX: usize = 1_000;

/// Parts of a multipart webhook. Each file costs a durable write.
pub(crate) const WEBHOOK_PARTS_MAX: usize = 100;

/// Bytes of a received mail, which is held in memory. Base64 makes this of the 25 MB that providers usually accept.
pub(crate) const MAIL_BYTES_MAX: usize = 40 * 1024 * 1024;

/// Bytes of the mails that all e-mail listeners process at once. Decoded, they take up to three times as much.
pub(crate) const MAIL_BUFFER_BYTES: usize = 64 * 1024 * 1024;

/// MIME parts of a mail that are decoded; each attachment costs a durable write. A mail with more has its source attached.
pub(crate) const MAIL_PARTS_MAX: usize = 100;

/// Levels of nested MIME parts that are decoded. Real mails have about four.
pub(crate) const MAIL_DEPTH_MAX: usize = 10;

/// Bytes of the headers of a mail or part that are decoded. Mail servers reject less than this.
pub(crate) const MAIL_HEAD_BYTES_MAX: usize = 256 * 1024;

/// Bytes of the responses to an IMAP command, besides a mail: the UIDs of two million mails.
pub(crate) const MAIL_RESPONSE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Characters of an IMAP status in an error. It is one line for people.
pub(crate) const MAIL_ERROR_CHARS_MAX: usize = 1_000;

/// Time for an exchange with a mail server, besides the transfer of a mail. Some servers delay a failed login.
pub(crate) const MAIL_TIMEOUT: Duration = Duration::from_secs(60);

/// Bytes per second that the timeout assumes for the transfer of a mail, as on a slow link.
pub(crate) const MAIL_BYTES_PER_SECOND_MIN: usize = 256 * 1024;

/// Connections of the e-mail tasks to one server; further jobs wait. Providers allow about ten.
pub(crate) const MAIL_CONNECTIONS_MAX: usize = 8;

/// Mails whose headers one IMAP command fetches, which keeps the command below the usual limit of 8 KB.
pub(crate) const MAIL_FETCH_BATCH: usize = 500;

/// Mails that a list has unless the model sets a number; a mailbox can have more than a variable holds.
pub(crate) const MAIL_LIST_DEFAULT: usize = 100;

/// Pause between two polls of a mailbox unless the model sets one. Each poll logs in.
pub(crate) const MAIL_POLL_DEFAULT: Duration = Duration::from_secs(20);

/// Least pause between two polls of a mailbox, so that a model cannot flood its server.
pub(crate) const MAIL_POLL_MIN: Duration = Duration::from_secs(1);

/// Longest backoff after failed polls, and so the delay after a server's return.
pub(crate) const MAIL_BACKOFF_MAX: Duration = Duration::from_secs(60);

/// How long a poll uses its listeners before it checks for deployments again. A check for each mail would be slow.
pub(crate) const MAIL_PLAN_AGE_MAX: Duration = Duration::from_millis(250);

/// Pause before a mail that could not be delivered is downloaded again. A deployment ends it.
pub(crate) const MAIL_RETRY_PAUSE: Duration = Duration::from_secs(300);

/// Mails that one poll tries again, which bounds the delay of new mails.
pub(crate) const MAIL_RETRIES_MAX: usize = 500;

/// Least time to live of a mail's message. Its id prevents a second delivery for so long, which covers a restart.
pub(crate) const MAIL_MESSAGE_TTL_MIN: Duration = Duration::from_secs(600);

/// How long a runtime has a mail to itself for a none start event: longer than [`API_TIMEOUT`]. After a crash, the mail
/// waits this long.
pub(crate) const MAIL_CLAIM: Duration = Duration::from_secs(90);

/// Pauses before the searches for the instance that a mail's message starts. After the last, the next poll searches again.
pub(crate) const MAIL_START_PAUSES: [Duration; 3] =
    [Duration::ZERO, Duration::from_millis(20), Duration::from_millis(200)];

/// How far the cluster's clock may be behind a runtime's, when that looks for a message whose key a crash has lost.
pub(crate) const MAIL_CLOCK_SKEW: Duration = Duration::from_secs(30);

/// How long a request for the status of a new e-mail listener waits for its first login, which usually takes less.
pub(crate) const MAIL_STATUS_WAIT: Duration = Duration::from_secs(2);

/// Connections to the port of `skep connectors`; further ones wait in the accept queue.
pub(crate) const CONNECTIONS_MAX: usize = 4_096;

/// Least pause between two checks for new deployments, which every webhook request asks for.
pub(crate) const DISCOVERY_PAUSE: Duration = Duration::from_millis(10);

/// Pause between checks without requests. They report invalid listeners early.
pub(crate) const DISCOVERY_INTERVAL: Duration = Duration::from_secs(10);

/// How long a request waits for that check before it gets 503; an election takes less.
pub(crate) const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(10);

/// Models that are downloaded at once during a check, to hide the latency of each.
pub(crate) const DISCOVERY_DOWNLOADS: usize = 8;

/// Definitions on a page of a search, which keeps a response below a megabyte.
pub(crate) const DISCOVERY_PAGE_ROWS: usize = 1_000;

/// How long a lease on a refresh token may stay unchanged before another runtime takes it over. It is renewed every
/// [`JOB_RENEWAL`], so three renewals may fail.
pub(crate) const TOKEN_LEASE: Duration = Duration::from_secs(20);

/// Pause between two reads of a leased token; a token request usually takes about as long.
pub(crate) const TOKEN_POLL_PAUSE: Duration = Duration::from_millis(200);

/// Waits of a job for an endpoint that asks for patience, before it uses a retry: about an hour.
pub(crate) const WAITS_MAX: u32 = 16;

/// Longest of those waits, unless the endpoint asks for more. They double from [`OVERLOAD_BACKOFF`].
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(5 * 60);

/// Further model calls of one job, in which the model may correct a tool call. With the default timeout they fit into
/// [`CALL_TIMEOUT`].
pub(crate) const CORRECTIONS_MAX: usize = 2;

/// Tags times the sum of tags and lines, of an HTML mail that is converted to text. Each level of nesting visits all lines.
pub(crate) const MAIL_HTML_COMPLEXITY_MAX: usize = 100_000_000;

/// Similarity, from 0 to 1, from which lint takes an unused input mapping for a typo of a connector's input.
pub(crate) const INPUT_SIMILARITY_MIN: f64 = 0.8;
