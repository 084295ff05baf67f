//! Link metrics; each has a row in `docs/operating/metrics.md`.

/// See the page.
pub(crate) const LINKS: &str = "skep_links";

/// See the page.
pub(crate) const BROKEN: &str = "skep_links_broken_total";

/// See the page.
pub(crate) const REFUSED: &str = "skep_links_refused_total";

/// See the page.
pub(crate) const DROPPED: &str = "skep_link_frames_dropped_total";

/// See the page.
pub(crate) const WITHOUT_LEADER: &str = "skep_commands_without_leader_total";

/// See the page.
pub(crate) const ROUTED: &str = "skep_requests_routed_total";

/// See the page.
pub(crate) const REROUTED: &str = "skep_requests_rerouted_total";
