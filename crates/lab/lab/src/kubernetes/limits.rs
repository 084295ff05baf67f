//! Timeouts of the Kubernetes backend.

use std::time::Duration;

/// Time for one API request. It includes a credential plugin, which may call a cloud's identity service.
pub(super) const API_TIMEOUT: Duration = Duration::from_secs(30);

/// Time to open a port-forward or a direct connection: a few round trips to a distant API server and its kubelet.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// Age up to which a pod list is reused. Verifications poll ten times a second, which the API server need not see.
pub(super) const POD_LIST_AGE_MAX: Duration = Duration::from_millis(500);

/// Time until a deleted pod's successor runs: the grace period, scheduling, volume attachment and an image pull.
pub(super) const REPLACEMENT_TIMEOUT: Duration = Duration::from_secs(600);

/// Time from the start of a container until its management port responds, which is before recovery ends.
pub(super) const LISTEN_TIMEOUT: Duration = Duration::from_secs(30);

/// Pause between two polls of the API server, short against the start of a pod.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Characters in the name of a namespace, which is a DNS label (RFC 1123).
pub(super) const NAMESPACE_CHARS_MAX: usize = 63;
