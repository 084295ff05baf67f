//! Limits of links and of the cluster configuration, each with its unit and its reason.

use std::time::Duration;

/// A broker's timeout of each handshake step, unless that of its links is longer. The peer may first have to wait for
/// `SILENCE_MAX`, to be sure that this node's previous process is gone.
pub const HANDSHAKE_TIMEOUT_MIN: Duration = Duration::from_millis(1_500);

/// A gateway's timeout of a handshake. It learns the brokers' timeouts only from their response, so it allows for
/// saturated CPUs. A dead connection breaks sooner.
pub const GATEWAY_HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// Inbound connections that have not sent their hello yet: every broker of a large cluster at once. Further ones wait,
/// at most for the timeout of a handshake step.
pub const STRANGERS_MAX: usize = 64;

/// Initial backoff before an unreachable node is dialled again.
pub const BACKOFF_MIN: Duration = Duration::from_millis(20);

/// Maximum backoff before an unreachable node is dialled again, and so the longest delay until a restarted node is
/// connected.
pub const BACKOFF_MAX: Duration = Duration::from_millis(250);

/// Attempts to bind the broker's own name, [`BACKOFF_MAX`] apart, between two warnings: half a minute.
pub const BIND_ATTEMPTS_PER_WARNING: u32 = 120;

/// How long a starting node waits to learn whether the others reject it. On a local network they respond within a
/// millisecond, and a node that is down must not delay the start.
pub const INTRODUCTION_WAIT: Duration = Duration::from_millis(700);

/// Send queue of one link, in bytes. The appends of a partition have a window of 8 MB; with more queued the peer is not
/// keeping up, and a longer queue would only add latency.
pub const LINK_QUEUE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Responses may exceed the queue's limit by this factor before the link is closed: dropping one silently would leave
/// its caller waiting.
pub const LINK_ANSWERS_FACTOR: usize = 2;

/// Unanswered commands on a link from which further ones may wait for a common write: the peer has work for a round.
pub const LINK_BUSY_COMMANDS: usize = 12;

/// They wait until they are one in this many of the unanswered ones, so that most are always at the peer.
pub const LINK_HELD_SHARE: usize = 4;

/// They wait until this many bytes are queued: a larger write saves nothing.
pub const LINK_HELD_BYTES_MAX: usize = 64 * 1024;

/// They wait at most this long, which is less than a commit under load.
pub const LINK_HOLD_MAX: Duration = Duration::from_millis(2);

/// Pending requests on one link: more than the peer's partitions could serve in time.
pub const LINK_REQUESTS_MAX: usize = 100_000;

/// Different rights whose encoding a link caches in each direction. A caller has about one for each kind of request.
pub const LINK_RIGHTS_CACHED_MAX: usize = 16;

/// Size of a link's deduplication windows for request and delivery ids, which take 8 KiB each. It covers the reordering
/// that the frame rate of one link allows within `SILENCE_MAX`.
pub const SEEN_NUMBERS: u64 = 65_536;

/// Interval at which a node repeats its roles, in case a change was lost.
pub const STATUS_INTERVAL: Duration = Duration::from_secs(1);

/// Interval at which a node repeats its job streams and long polls to the brokers, in case an injected fault has
/// dropped a frame.
pub const REPEAT_INTERVAL: Duration = Duration::from_secs(5);

/// Longest wait of a request for a leader. An election takes less than a second; a longer outage is reported to the
/// client.
pub const LEADER_WAIT_MAX: Duration = Duration::from_secs(5);

/// Pause before a request is retried at a node that rejected it.
pub const RETRY_PAUSE: Duration = Duration::from_millis(25);

/// Bytes that an injected delay holds back in one direction of a link: as many as its send queue. Further frames are
/// dropped, as in a congested network.
pub const HELD_BYTES_MAX: usize = LINK_QUEUE_BYTES_MAX;

/// Memory of a delayed frame in addition to its bytes.
pub const HELD_OVERHEAD_BYTES: usize = 128;

/// Introductions, [`BACKOFF_MIN`] apart, after which a broker stops waiting to be dialled by one with a newer
/// configuration: it may have been removed. A member is dialled back after the first.
pub const INTRODUCTIONS_IGNORED_MAX: u32 = 25;

/// How much longer than [`BACKOFF_MAX`] a starting broker waits before it founds a cluster: a connection attempt that
/// times out, and a handshake. Every running broker that counts it as a member has dialled it by then.
pub const FORMATION_MARGIN: Duration = Duration::from_millis(650);

/// How often a broker without an incarnation evaluates its peers' claims: a fraction of an election.
pub const FORMATION_POLL: Duration = Duration::from_millis(25);

/// How long a cluster may take to form before its brokers warn: they rarely start at the same instant.
pub const FORMATION_WARNING_DELAY: Duration = Duration::from_secs(3);

/// How long a broker of a conflicting incarnation affects health after its last handshake: many times [`BACKOFF_MAX`].
pub const CONFLICT_MEMORY: Duration = Duration::from_secs(5);

/// How long a gateway finds only brokers of an earlier incarnation before it follows them: longer than a restart of the
/// later one's.
pub const GATEWAY_FALLBACK_DELAY: Duration = Duration::from_secs(10);

/// How long a precise sample of a clock outranks later, slower ones, in microseconds: it outlasts a burst of load, and
/// a clock that NTP slews at 500 ppm moves 15 ms meanwhile.
pub const CLOCK_SAMPLE_AGE_MAX_US: u64 = 30_000_000;

/// Voters of the metadata group when more would put half of them into one zone: the fewest that survive a loss.
pub(crate) const METADATA_VOTERS_FEW: usize = 3;

/// Longest cluster configuration that is read, in bytes. One with 64 brokers and 8191 partitions of
/// three replicas takes less than 2 MB.
pub const CLUSTER_CONFIG_BYTES_MAX: u64 = 8 * 1024 * 1024;

/// Proposals for the cluster configuration that wait for the metadata group: the coordinator has
/// one at a time, operators have a few.
pub const METADATA_PROPOSALS_MAX: usize = 16;

/// Timeout of a proposal to the metadata group, in milliseconds: several elections. Its outcome is then unknown.
pub const METADATA_DECISION_TIMEOUT_MS: u64 = 5_000;

/// Entries that a new replica may lack when it becomes a voter: less than a tenth of a second of
/// work at full load, so that the partition does not wait for it.
pub const LEARNER_LAG_MAX: u64 = 128;

/// Forced removals of replicas that the cluster configuration remembers: it is sent whole with every change, and this
/// many take about 100 kB.
pub const GIVEN_UP_MAX: usize = 256;

/// Poll interval of a waiting operation of a cluster change, in milliseconds: a change takes seconds, and each poll is
/// a request to a leader.
pub const CHANGE_STEP_PAUSE_MS: u64 = 50;

/// Keys by which a new incarnation's floor rises per millisecond: ten times what a partition can issue. The floor stays
/// within the 51 bits of a key's counter until 2085.
pub const KEYS_PER_MS: u64 = 1_024;

/// The beginning of 2080, in epoch milliseconds. A later clock is wrong, and would exhaust the keys.
pub(crate) const CLOCK_MS_MAX: i64 = 3_471_292_800_000;

/// Least jump of an incarnation's start when the clock is behind the previous one, in milliseconds. It leaves that one
/// 2^40 keys per partition.
pub const INCARNATION_FALLBACK_JUMP_MS: u64 = 1 << 30;

/// Configuration versions that a forced reconfiguration skips: more than the old coordinator can commit before the
/// survivors have left it.
pub const FORCED_VERSION_JUMP: u64 = 1_000;

/// The least jump of a folder's ticks between two runs, and its random part: more ticks than a century has.
pub(crate) const PROGRESS_RUN_JUMP: u64 = 1 << 32;

/// Runs that a folder's history keeps, one for each restart or isolation. A peer that was away for more is no witness.
pub(crate) const PROGRESS_RUNS_MAX: usize = 32;

/// A node is overloaded when a timer is late by the heartbeat interval divided by this. A round trip waits for a CPU four
/// times, and then misses the interval.
pub(crate) const OVERLOAD_LATENESS_SHARE: u32 = 5;

/// For how long: the queues that have grown meanwhile take seconds to drain.
pub(crate) const OVERLOAD_LASTS: Duration = Duration::from_secs(5);

/// How long an empty broker waits for the configuration that a peer has announced: several attempts to connect.
pub(crate) const CONFIG_WAIT: Duration = Duration::from_secs(3);
