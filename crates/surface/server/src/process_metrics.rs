//! The process metrics that Prometheus client libraries have, under their usual names.

use metrics::gauge;
use skep_env::usage::Usage;

/// Samples them. CPU time and memory exist only on Linux.
pub(crate) fn publish(started_ms: i64) {
    gauge!("process_start_time_seconds").set(started_ms as f64 / 1e3);
    if let Some(usage) = Usage::of("self") {
        // A gauge, because the counters of the `metrics` crate are integers.
        gauge!("process_cpu_seconds_total").set(usage.cpu_us as f64 / 1e6);
        gauge!("process_resident_memory_bytes").set(usage.rss_kb as f64 * 1024.0);
    }
}
