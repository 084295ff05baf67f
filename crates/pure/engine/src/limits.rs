//! Limits of the engine, each with its unit and its reason.

/// Steps (element transitions) that one command may run before the rest is queued, so that no
/// instance holds a partition. A step takes a few microseconds: a slice stays in the milliseconds.
pub const SLICE_STEPS_MAX: usize = 500;

/// Records of a command after which the steps that are left go on with a later one, for the same reason: a step may write
/// one record or ten, and two thousand take about five milliseconds.
pub const SLICE_RECORDS_MAX: usize = 2_000;

/// Steps of expressions that one command may evaluate before the rest is queued, for the same reason: about ten
/// milliseconds. One expression may take more, so that a command holds the partition for as long as the largest
/// expression does, however many it has.
pub const SLICE_WORK_MAX: u64 = 200_000;

/// Rows that a command reads before the rest is queued: several times those of an ordinary full slice.
pub const SLICE_ROWS_MAX: u64 = 50_000;

/// Rows that a client's command may read before its first step. It can pass twice over an instance with [`TOKENS_MAX`]
/// elements, but not once per instruction.
pub const REQUEST_ROWS_MAX: u64 = 5_000_000;

/// Bytes of records after which the steps that are left go on with a later command, so that an
/// instance that copies large variables fills neither a log entry nor the disk at once.
pub const SLICE_BYTES_MAX: usize = 2 * 1024 * 1024;

/// Largest outcome of one command, in bytes of records: it has to fit a log entry (16 MiB) together
/// with what its round holds already (1 MiB). What would be larger is refused.
pub const OUTCOME_BYTES_MAX: usize = 14 * 1024 * 1024;

/// Bytes of all warnings about the files of one deployment: more than anybody reads.
pub const DEPLOYMENT_WARNINGS_BYTES_MAX: usize = 64 * 1024;

/// Elements that one path of an instance may enter without waiting for anything from outside and without
/// changing a variable before an incident stops it: it is in a loop that has no reason to end.
pub const LOOP_STEPS_MAX: u32 = 100_000;

/// A path that changes variables may enter this many times more elements without waiting. A loop may count far,
/// but a path that is still on its way after seconds never arrives.
pub const CHANGING_LOOP_FACTOR: u32 = 20;

/// Tokens (active elements and taken sequence flows) of a root process instance and all that it calls. A parallel
/// multi-instance of 300 000 call activities fits; exponential growth reaches it long before a disk is full.
pub const TOKENS_MAX: u32 = 1_000_000;

/// Product of the token counts of the scopes around a step from which the tokens of its instance are counted.
/// Ordinary instances stay below it and never pay for the count.
pub const TOKENS_COUNTED_FROM: u32 = 64;

/// Cached counts at which the small ones are evicted: about 200 KB.
pub const COUNTS_CACHED_MAX: usize = 4_096;

/// Callers that a call activity checks for an interruption, besides the root. A recursion that branches reaches
/// [`TOKENS_MAX`] at a smaller depth, and a check of all callers would make deep recursion quadratic.
pub const CALLERS_CHECKED_MAX: u32 = 32;

/// Queued steps, and active instances, that chained signals may cause in one process: as many instances as one
/// batch operation cancels.
pub const SIGNAL_BACKLOG_MAX: u32 = 100_000;

/// Thrown signals, each caused by the one before, from which work counts towards [`SIGNAL_BACKLOG_MAX`]. A
/// broadcast and the replies to it never count, however many there are.
pub const SIGNAL_CHAIN_HOPS: u32 = 3;

/// Queued slices of one process that one call of [`crate::Engine::due`] returns: more than a round has time for,
/// unless they are very small.
pub const DUE_SLICES_MAX: usize = 32;

/// Overdue timers or jobs that one call of [`crate::Engine::due`] returns of a backlog. Each is read from the store.
pub(crate) const DUE_BACKLOG_MAX: usize = 32;

/// Those that it groups by process: about a millisecond, and ten times as many as it returns, so that the scan soon passes a
/// burst.
pub const DUE_SCAN_MAX: usize = 10 * DUE_BACKLOG_MAX;

/// Elements in which a repeated termination looks for stuck user tasks: a few milliseconds.
pub const STUCK_ELEMENTS_MAX: usize = 10_000;

/// Compensation subscriptions from which a process instance has an index of them; fewer are scanned.
pub const COMPENSATIONS_INDEXED_FROM: usize = 32;

/// Conditional subscriptions from which a process instance has an index of them; fewer are scanned.
pub const CONDITIONS_INDEXED_FROM: usize = 32;

/// Subscriptions with one message name and correlation key from which they have an index; fewer are scanned.
pub(crate) const SUBSCRIPTIONS_INDEXED_FROM: usize = 32;

/// Correlated messages that a lookup in the buffer passes before it stores a cursor behind them.
pub(crate) const MESSAGE_CURSOR_FROM: usize = 8;

/// Messages in flight to one subscription; the others wait in the buffer. Their handlers fit one slice.
pub(crate) const MESSAGE_WINDOW: usize = 64;

/// Bytes of their variables, unless it is one message. Each is in about five records.
pub(crate) const MESSAGE_WINDOW_BYTES: usize = SLICE_BYTES_MAX / 8;

/// Shortest time for which a backlog postpones the expiry of a message, in milliseconds. It doubles with each repetition.
pub(crate) const MESSAGE_POSTPONEMENT_MS: i64 = 10_000;

/// Cursors into the message buffer that are cached: about 2 MB.
pub(crate) const MESSAGE_CURSORS_MAX: usize = 10_000;

/// Held steps that one command releases. An instance with more has a backlog.
pub(crate) const HELD_WINDOW: usize = 32;

/// Bytes of held steps from which it has one too.
pub(crate) const HELD_WINDOW_BYTES: usize = MESSAGE_WINDOW_BYTES;

/// Held steps from which a suspended instance has an index of them; fewer are scanned.
pub(crate) const HELD_INDEXED_FROM: usize = 32;

/// Children from which a scope has an index of them by element; fewer are scanned.
pub(crate) const CHILDREN_INDEXED_FROM: usize = 32;

/// Such indexes that are cached. Each takes about 20 bytes for a child.
pub(crate) const CHILD_INDEXES_MAX: usize = 1_000;

/// Records, and strings, for which an outcome keeps memory between commands: half a megabyte, enough for most commands.
pub(crate) const RECYCLED_RECORDS_MAX: usize = 1_024;

/// Capacity of a string that is kept, in bytes: that of a long element id.
pub(crate) const RECYCLED_STRING_BYTES_MAX: usize = 128;

/// Rows of element instances, and of jobs, whose memory is kept for new ones: two usual batches of jobs.
pub(crate) const SPARE_ROWS_MAX: usize = 64;

/// Estimated bytes of a row that is kept: a job with a few headers.
pub(crate) const SPARE_ROW_BYTES_MAX: usize = 2_048;

/// Consecutive tombstones from which later scans seek past them: a seek costs about one page of so many rows.
pub(crate) const TOMBSTONE_RUN_MIN: usize = 16;

/// Children that one step terminates before the next slice goes on.
pub const TERMINATE_CHILDREN_MAX: usize = 100;

/// Subscriptions that one step brings a signal to before the next slice goes on: those of a hundred thousand instances
/// would take a tenth of a second.
pub const SIGNALLED_MAX: usize = SLICE_STEPS_MAX;

/// Bytes of variables that one step copies to the subscribers of a signal. A larger signal reaches one at a time.
pub(crate) const SIGNALLED_BYTES_MAX: usize = SLICE_BYTES_MAX / 4;

/// Items of a collection that are kept in one row: one is found fast, and a long list is few rows.
pub const MULTI_INSTANCE_CHUNK: u32 = 64;

/// Instances of a multi-instance activity up to which its output collection is always a variable while it runs. Each
/// update writes the whole list, so a larger activity has it only when one of its expressions reads it.
pub const MULTI_INSTANCE_PUBLISHED_MAX: u32 = 100;

/// Bytes of such a collection from which it is written once per command, unless an expression reads it.
pub(crate) const MULTI_INSTANCE_COALESCED_BYTES: usize = 1024;

/// Bytes from which that of a parallel activity is written only when the number of results has doubled, and at the last.
pub(crate) const MULTI_INSTANCE_LAGGING_BYTES: usize = 32 * 1024;

/// Bytes of a variable from which its decoded value is cached: checking it takes as long as a step.
pub(crate) const DECODED_FROM_BYTES: usize = 2 * 1024;

/// Decoded variables that are cached; each lookup compares them all.
pub(crate) const DECODED_CACHED_MAX: usize = 16;

/// Their encoded bytes, unless it is one: what a single request can set.
pub(crate) const DECODED_CACHED_BYTES: usize = DOCUMENT_BYTES_MAX;

/// Items of an operation on many instances that have their turn in one command.
pub const BATCH_ITEMS_MAX: usize = 10;

/// Items of a batch operation that one command adds or removes: they are one record, and a row each.
pub const BATCH_OPERATION_ITEMS_MAX: usize = 100_000;

/// Time without a further page after which a selection is canceled, in milliseconds. Its gateway is gone by then, even if
/// that page needed a scan and a leader change.
pub const BATCH_SELECTION_TIMEOUT_MS: i64 = 15 * 60 * 1_000;

/// Items of a forgotten batch operation that one command removes from the state: about a millisecond.
pub(crate) const BATCH_ITEMS_DISCARDED_MAX: usize = 1_000;

/// Elements that one modification activates, moved ones included. They begin in one command, with at least two records
/// each.
pub const MODIFICATION_ACTIVATIONS_MAX: usize = skep_protocol::codec::ENTRY_RECORDS_MAX / 2;

/// Errors after which the rest of a modification is not checked.
pub(crate) const MODIFICATION_ERRORS_MAX: usize = 100;

/// Active elements that a process instance has at most when it is migrated: all go in one command.
pub const MIGRATED_ELEMENTS_MAX: usize = 2_000;

/// Active elements that a process instance has at most when it is suspended: its jobs are taken back in one command.
pub const SUSPENDED_ELEMENTS_MAX: usize = 10_000;

/// Operations on many instances that are remembered with their outcomes when they have ended.
pub const BATCH_OPERATIONS_KEPT_MAX: usize = 100;

/// Items of later ended operations from which one is forgotten sooner. Operations below feature level 5 cannot reach it,
/// so replicas of earlier releases forget the same ones.
pub(crate) const BATCH_ITEMS_KEPT_MAX: usize =
    BATCH_OPERATIONS_KEPT_MAX * BATCH_OPERATION_ITEMS_MAX;

/// Messages that one command expires.
pub const MESSAGE_EXPIRY_BATCH_MAX: usize = 200;

/// Commands that one call of [`crate::Engine::due`] gives at most.
pub const DUE_COMMANDS_MAX: usize = 200;

/// Process instances that may call each other; beyond it an incident says so instead of recursing
/// for ever.
pub const CALL_DEPTH_MAX: u32 = 1_000;

/// Process instances above an element that the record of its beginning names. Each takes about 30 bytes of
/// every such record, and deeper calls are recursion more often than structure.
pub const PATH_CALLS_MAX: usize = 8;

/// Largest answer to an activation, in bytes as they are sent: the 4 MB message limit of clients less
/// 8 KB reserve.
pub const JOBS_RESPONSE_BYTES_MAX: usize = 4 * 1024 * 1024 - 8 * 1024;

/// Jobs too large for any answer that one activation sets aside: each is read whole, which takes
/// milliseconds.
pub const JOBS_TOO_LARGE_MAX: usize = 8;

/// Jobs that one activation adds to the index by process: each is a read of the store, and other commands wait.
pub const JOBS_INDEXED_MAX: usize = 1_000;

/// Job queues that a read cache takes between evictions: a process has a few job types, a client can name any number.
pub const JOB_QUEUES_CACHED_MAX: usize = 10_000;

/// Limited or paused job types of all tenants. A new partition gets them in one command.
pub const JOB_LIMITS_MAX: usize = 1_000;

/// Characters of the job type and of the header name of a job limit: every job under it has them in its keys.
pub const JOB_LIMIT_NAME_CHARS_MAX: usize = 256;

/// Characters of a header value that name its pool. A longer value is named by its start and a hash.
pub const JOB_POOL_VALUE_CHARS_MAX: usize = 200;

/// Header values of a job limit that have jobs on one partition. Jobs with further values of an expression wait until
/// there are fewer: a change of the limit updates all of them in one command.
pub const JOB_POOLS_MAX: u32 = 10_000;

/// Longest period of a job limit's rate, in milliseconds: 31 days, for a monthly quota.
pub const JOB_RATE_PERIOD_MS_MAX: i64 = 31 * 24 * 60 * 60 * 1000;

/// Slots of a rate's sliding window. An activation stays in it for at most one slot too long.
pub(crate) const RATE_WINDOW_SLOTS: i64 = 100;

/// Jobs that one command reindexes or admits, and pools that it reports: a few milliseconds.
pub const JOB_PERMIT_SLICE: usize = 500;

/// Jobs that the change of a limit reindexes itself, so that a job type without a backlog needs no further command.
pub(crate) const JOB_PERMIT_FIRST_SLICE: usize = 16;

/// Pause before permits are offered again to a partition that could not be reached, in milliseconds.
pub(crate) const JOB_PERMIT_RETRY_MS: i64 = 250;

/// Time after which a job loses its permit to a worker that may not take it, in milliseconds. Its own workers were woken.
pub const JOB_PERMIT_UNUSED_MS: i64 = 1_000;

/// Admitted jobs that one activation checks for that.
pub(crate) const JOB_PERMITS_REVOKED_MAX: usize = 64;

/// Time for which other processes then get the permits first, in milliseconds: a process without workers wastes a tenth.
pub const UNSERVED_PROCESS_DEFERRAL_MS: i64 = 10 * JOB_PERMIT_UNUSED_MS;

/// Default budget of a partition's parsed processes and decisions, in bytes.
pub(crate) const MODEL_CACHE_BYTES: usize = 256 * 1024 * 1024;

/// Parsed models that stay whatever their size: one command alternates between a few.
pub(crate) const MODELS_CACHED_MIN: usize = 8;

/// Estimated bytes of a parsed DMN model for each byte of its files.
pub(crate) const DMN_BYTES_PER_FILE_BYTE: usize = 8;

/// Resolved bindings to processes, forms and resources that are cached: about 2 MB.
pub(crate) const BINDINGS_CACHED_MAX: usize = 10_000;

/// Longest error message of a job that is kept, in characters.
pub const ERROR_MESSAGE_CHARS_MAX: usize = 10_000;

/// Characters of a variable's value that the message of an incident shows: enough to tell what it is,
/// and a message stays readable.
pub const INCIDENT_VALUE_CHARS_MAX: usize = 100;

/// Variables that the message of an incident shows; an expression with more is rare.
pub const INCIDENT_VARIABLES_MAX: usize = 20;

/// How long the answer to a creation is kept for a retry with the same operation reference, in
/// milliseconds: longer than any client retries, short enough to forget.
pub const OPERATION_REFERENCE_WINDOW_MS: i64 = 60 * 60 * 1000;

/// First pause before an unanswered command about a message subscription is sent again, in
/// milliseconds: a partition under load answers later than an idle one, and a repetition is work for
/// both. Doubles up to [`RESEND_PAUSE_MAX_MS`].
pub const RESEND_PAUSE_MS: i64 = 500;

/// Longest pause between two sends of such a command, in milliseconds: a partition that is back hears
/// of it within this time even if nobody says that it is back.
pub const RESEND_PAUSE_MAX_MS: i64 = 4_000;

/// Pause between two looks at what is unanswered, in milliseconds.
pub const RESEND_LOOK_MS: i64 = 250;

/// Unanswered commands of one partition whose repetition is kept account of; the others have their
/// turn when these are answered.
pub const RESEND_TRACKED_MAX: usize = 1_000;

/// How long the answer to a deployment waits at least for partitions that are not known to be away,
/// in milliseconds: as long as a round trip with two flushes takes on a slow disk.
pub const ANSWER_WAIT_MS: i64 = 40;

/// How long it waits at most, in milliseconds, when round trips take long: what a client who deploys
/// hardly notices.
pub const ANSWER_WAIT_MAX_MS: i64 = 150;

/// How long the response to another distributed command waits, in milliseconds. A partition that lacks it gives a wrong
/// result instead of an error, so this outlasts a busy one.
pub(crate) const DISTRIBUTED_ANSWER_WAIT_MS: i64 = 1_000;

/// How long the response to a purge waits for the other partitions, in milliseconds. Then the caller asks which are
/// missing, and can report them.
pub(crate) const PURGE_ANSWER_WAIT_MS: i64 = 1_000;

/// Retention rules that a partition keeps. A view applies the oldest unless it lags by this many changes of the periods,
/// each of which takes a restart of all brokers.
pub(crate) const RETENTION_RULES_MAX: usize = 8;

/// First pause before an unacknowledged distribution is sent again, in milliseconds: several times a
/// usual round trip.
pub const DISTRIBUTION_PAUSE_MS: i64 = 100;

/// Longest pause between two sends of a distribution, in milliseconds. Short: a partition that is back
/// gets what it missed within half a second even if nobody says that it is back.
pub const DISTRIBUTION_PAUSE_MAX_MS: i64 = 250;

/// Distributions above this size, in bytes, are repeated more slowly: sent in vain they cost something.
pub const DISTRIBUTION_LARGE_BYTES: usize = 256 * 1024;

/// Longest pause between two sends of such a one, in milliseconds.
pub const DISTRIBUTION_LARGE_PAUSE_MAX_MS: i64 = 2_000;

/// Pause before a distribution that its receiver has skipped is sent again, in milliseconds: each failure is logged.
pub(crate) const DISTRIBUTION_SKIPPED_PAUSE_MS: i64 = 5_000;

/// Skipped distributions of one origin; a further one blocks its successors. Every acknowledgement lists them.
pub(crate) const DISTRIBUTIONS_SKIPPED_MAX: usize = 1_000;

/// Distributions on their way to one partition at a time: a full round of its processor.
pub const DISTRIBUTIONS_IN_FLIGHT_MAX: usize = 128;

/// Bytes of distributions on their way to one partition at a time: a fraction of what a link queues.
pub const DISTRIBUTIONS_BYTES_IN_FLIGHT_MAX: usize = 2 * 1024 * 1024;

/// Distributions that one acknowledgement settles, so that its records fit an entry; more than are on
/// their way at a time.
pub const ACKNOWLEDGED_MAX: usize = 256;

/// Deployments that one command puts on their way to a new partition.
pub const BOOTSTRAP_DEPLOYMENTS_MAX: usize = 16;

/// Bytes of records after which it puts no more.
pub const BOOTSTRAP_BYTES_MAX: usize = 1024 * 1024;

/// Distributions that a new partition may have to acknowledge before it is sent more: state holds the
/// files of each a second time meanwhile.
pub const BOOTSTRAP_PENDING_MAX: usize = 64;

/// Pending distributions of a partition that are counted for people; beyond it there are "many".
pub const PENDING_COUNTED_MAX: usize = 10_000;

/// How far back, in keys of its partition, a closed message subscription is remembered by the other
/// side, so that a request to open it which comes late opens nothing. Requests are late by seconds;
/// a partition gives out so many keys in no less.
pub const CLOSED_KEYS_REMEMBERED: u64 = 100_000;

/// Closed subscriptions that are forgotten with each one that is remembered.
pub const CLOSED_FORGOTTEN_MAX: usize = 2;

/// Rows of a table that one look at what is unanswered visits.
pub const RESEND_SCAN_MAX: usize = 1_000;

/// Rows that one answer to a search has at most; whoever wants more asks again. Sorting twice as many
/// takes less than a millisecond.
pub const FOUND_ROWS_MAX: usize = 1_000;

/// Bytes of rows that one answer to a search has at most, unless it is one row: heartbeats of the link
/// that carries it do not wait for long.
pub const FOUND_BYTES_MAX: usize = 1024 * 1024;

/// Ended instances that a partition lists for an erasure, because others have not released them: within `FOUND_BYTES_MAX`.
pub(crate) const UNRELEASED_INSTANCES_MAX: usize = 100_000;

/// Subscriptions that one reason in the explanation of a message names; the others are only counted. Thousands of
/// instances may wait for the same name.
pub const REASON_EXAMPLES_MAX: usize = 5;

/// Rows of identity data: entities, memberships and authorizations together. Every gateway holds them in memory.
pub const IDENTITY_ROWS_MAX: u64 = 500_000;

/// Members, memberships and authorizations that are deleted with one entity. Each is an event of the same log entry.
pub const IDENTITY_CASCADE_ROWS_MAX: usize = 20_000;

/// Groups and tenants that one command copies to the other partitions. With the longest ids and names that is 640 KB.
pub const IDENTITY_BACKFILL_ENTRIES_MAX: usize = 128;

/// Changes of identity data that the state remembers. A gateway that is further behind reads all rows again.
pub const IDENTITY_CHANGES_KEPT: u64 = 10_000;

/// Rows of a page of identity data. A page is read in one slice, during which the partition does nothing else.
pub const IDENTITY_PAGE_ROWS: usize = 1_000;

/// Characters that are compared with a pattern, times the length of the pattern, that count for as much
/// as a look at a row: both take about a microsecond.
pub const LIKE_BYTES_PER_ROW: usize = 1_000;

/// Retries of a job whose model names none.
pub const JOB_RETRIES_DEFAULT: i32 = 3;

/// Pause before the next time of a timer start event is looked for again after that failed, in
/// milliseconds: expressions that depend on the day recover soon enough, and a try is a few records.
pub const START_TIMER_RETRY_MS: i64 = 60_000;

/// Longest scope nesting that a variable look-up walks; models are far below, damage is not.
pub const SCOPE_DEPTH_MAX: usize = 1_000;

/// Variables that an insertion moves within the sorted vector of a scope. Beyond that, the scope becomes a B-tree.
pub(crate) const SCOPE_ROWS_MOVED_MAX: usize = 128;

/// Variables of a document from which one scan of their scope is quicker than a lookup for each.
pub(crate) const VARIABLES_SCANNED_MIN: usize = 8;

/// The same for a checkpointed scope, where a scan may read a megabyte of other variables before it gives up.
pub(crate) const STORED_VARIABLES_SCANNED_MIN: usize = 128;

/// Largest variable document an element may be given at once, in bytes.
pub const DOCUMENT_BYTES_MAX: usize = skep_protocol::limits::DOCUMENT_BYTES_MAX;

/// Events in which a part of the state is told at a time, to whoever reads the log from later on.
pub const RETOLD_RECORDS_MAX: usize = 1_000;

/// Bytes of variables and files after which such a part ends: the reader holds it in memory.
pub const RETOLD_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The configurable limits at which an incident stops a runaway model. Only the leader applies them, so replicas
/// may have different values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunawayLimits {
    /// See [`TOKENS_MAX`].
    pub instance_tokens: u32,
    /// See [`SIGNAL_BACKLOG_MAX`].
    pub signal_backlog: u32,
    /// See [`CALL_DEPTH_MAX`].
    pub call_depth: u32,
    /// See [`LOOP_STEPS_MAX`].
    pub loop_steps: u32,
}

impl Default for RunawayLimits {
    fn default() -> Self {
        Self {
            instance_tokens: TOKENS_MAX,
            signal_backlog: SIGNAL_BACKLOG_MAX,
            call_depth: CALL_DEPTH_MAX,
            loop_steps: LOOP_STEPS_MAX,
        }
    }
}

/// Cluster variables of all scopes. A new partition gets them in one command.
pub const CLUSTER_VARIABLES_MAX: usize = 10_000;

/// Bytes of all cluster variables together. The leader of every partition holds them in memory.
pub const CLUSTER_VARIABLES_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Tenants whose merged cluster variables are cached. Each can take about 40 bytes for every global variable.
pub const CLUSTER_VARIABLE_TENANTS_CACHED: usize = 128;

/// Secret references that the input mappings of one element produce. The gateway reads each secret at every activation.
pub const SECRET_REFERENCES_MAX: usize = 1_000;

/// History items of one agent instance. One event deletes them from the state.
pub const AGENT_HISTORY_ITEMS_MAX: u64 = 10_000;

/// Bytes of the history of one agent instance, which the state keeps until its process instance ends: many times the
/// context window of a model.
pub const AGENT_HISTORY_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// History items that one activation of a job reports. Its completion commits them all in one log entry.
pub const AGENT_PENDING_ITEMS_MAX: u64 = 2_000;

/// Imported hierarchies that one command resumes: with a few jobs each, about as much work as a slice.
pub const IMPORTS_RESUMED_MAX: usize = 200;

/// Imported process definitions whose start events one command opens. Each is a distribution to all partitions.
pub(crate) const HOLDS_RELEASED_MAX: usize = 20;

/// Past firings of cycles through which one import computes due dates, one by one: some milliseconds.
pub const IMPORTED_FIRINGS_MAX: u32 = 10_000;

/// Highest version number that an import gives a definition. A lookup of the latest version may pass every lower number.
pub const IMPORTED_VERSION_MAX: u32 = 1_000_000;

/// Rows after which a page of an export ends even if it is empty, so that it comes well within a request's timeout.
pub(crate) const EXPORT_SCANNED_MAX: usize = 100_000;

/// The newest definitions that partitions compare after a forced reconfiguration: their keys fill a quarter of a batch.
pub const INVENTORY_DEFINITIONS_MAX: usize = 100_000;

/// Activated jobs that a partition reports to a virtual clock: more than the workers of a test hold at once.
pub const AGENDA_JOBS_MAX: usize = 1_000;

/// Items of one correction. Its command has the plans of all, and a cancellation drops them in one step.
pub const CORRECTIONS_MAX: usize = 1_000;
