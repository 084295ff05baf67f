//! Link metrics; each has a row in `docs/reference/metrics.md`.

/// Open links.
pub(crate) const LINKS: &str = "skep_links";

/// Links that have closed.
pub(crate) const BROKEN: &str = "skep_links_broken_total";

/// Rejected handshakes.
pub(crate) const REFUSED: &str = "skep_links_refused_total";

/// Frames dropped by a full send queue.
pub(crate) const DROPPED: &str = "skep_link_frames_dropped_total";

/// Internal commands dropped because no leader was reachable.
pub(crate) const WITHOUT_LEADER: &str = "skep_commands_without_leader_total";

/// Requests sent to a leader on another node.
pub(crate) const ROUTED: &str = "skep_requests_routed_total";

/// Retries of requests that were not accepted.
pub(crate) const REROUTED: &str = "skep_requests_rerouted_total";
