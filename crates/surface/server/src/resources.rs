//! Fits a process to its container: CPU and memory limits, and a read-only root file system.

use std::path::{Path, PathBuf};

use skep_config::ServerConfig;
use skep_env::cgroup;

use crate::limits::{SERVER_THREADS_MAX, VIEW_CACHE_SHARE};

/// The CPUs that this process may use, by its affinity mask and its cgroup's quota.
fn cpus() -> usize {
    std::thread::available_parallelism().map_or(1, std::num::NonZero::get)
}

/// The worker threads of the runtime that serves connections.
///
/// A broker leaves one CPU to its partitions: a worker without a CPU of its own adds only context switches. In a cluster it
/// keeps two, so that heartbeats go on while one deletes a replica's files.
pub(crate) fn worker_threads(broker: Option<&ServerConfig>) -> usize {
    let threads = match broker {
        None => cpus(),
        Some(config) if config.cluster.is_some() => (cpus() - 1).max(2).min(cpus()),
        Some(_) => cpus() - 1,
    };
    threads.clamp(1, SERVER_THREADS_MAX)
}

/// Applies the limits to the view of a broker, and logs them.
pub(crate) fn fit(broker: Option<&ServerConfig>) {
    let limit = cgroup::memory_limit();
    // An in-memory view is all cache.
    let on_disk = broker.filter(|config| config.has_view && !config.in_memory);
    let view_cache = on_disk.and(limit).map(|bytes| bytes / VIEW_CACHE_SHARE);
    if let Some(Err(error)) = view_cache.map(skep_view::limit_cache_memory) {
        tracing::warn!(%error, "cannot limit the memory of the view");
    }
    let size = |bytes: u64| format!("{}MB", bytes >> 20);
    let memory_limit = limit.map_or_else(|| "none".to_owned(), size);
    tracing::info!(
        cpus = cpus(),
        worker_threads = worker_threads(broker),
        memory_limit,
        state_memory = broker.map(|config| size(config.memory_bytes as u64)),
        view_cache = view_cache.map(size),
        "resource limits"
    );
    if let Some(config) = on_disk {
        provide_temporary_folder(&config.data_dir);
    }
}

/// The first writable one of the folders that SQLite uses for temporary files, in its order.
fn system_temporary_folder() -> Option<PathBuf> {
    let named = ["SQLITE_TMPDIR", "TMPDIR"].into_iter().filter_map(std::env::var_os);
    let usual = ["/var/tmp", "/usr/tmp", "/tmp"].map(PathBuf::from);
    let is_writable = |folder: &PathBuf| tempfile::tempfile_in(folder).is_ok();
    named.filter(|name| !name.is_empty()).map(PathBuf::from).chain(usual).find(is_writable)
}

/// Falls back to `folder` for SQLite's temporary files. The system's folders come first, because searches and the
/// deletion of history have to work when the data volume is full.
pub fn provide_temporary_folder(folder: &Path) {
    if system_temporary_folder().is_none() {
        let shown = folder.display();
        tracing::info!(folder = %shown, "no temporary folder is writable; using the data folder");
        skep_view::use_temporary_folder(folder);
    }
}
