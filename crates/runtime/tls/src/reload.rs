//! Reloads certificate files that have changed, and reports their expiry.
//!
//! The files are polled by content. That also detects a swapped symlink, as Kubernetes updates a mounted secret, and
//! works on network file systems.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use metrics::gauge;
use parking_lot::Mutex;
use rustls::pki_types::UnixTime;

use crate::limits::{EXPIRY_WARNING, EXPIRY_WARNING_INTERVAL, RELOAD_INTERVAL};
use crate::pem::{self, Certificate, seconds, timestamp};

/// When the first certificate of a file expires; labels `port` and `kind`.
const EXPIRY: &str = "skep_tls_expiry_timestamp_seconds";
/// The validity period of that certificate; labels `port` and `kind`.
const LIFETIME: &str = "skep_tls_lifetime_seconds";
/// 1 while changed files cannot be loaded; label `port`.
const RELOAD_FAILED: &str = "skep_tls_reload_failed";

/// A configuration, as loaded from its files.
pub(crate) struct Loaded<T> {
    pub(crate) config: T,
    pub(crate) expiries: Vec<Expiry>,
}

/// The certificate of a file that expires first.
pub(crate) struct Expiry {
    /// `certificate` or `ca`.
    kind: &'static str,
    file: PathBuf,
    certificate: Certificate,
}

impl Expiry {
    pub(crate) fn of(kind: &'static str, file: &Path, all: &[Certificate]) -> Option<Self> {
        let certificate = all.iter().min_by_key(|it| it.not_after)?.clone();
        Some(Self { kind, file: file.to_owned(), certificate })
    }

    pub(crate) fn is_near(&self, now: i64) -> bool {
        let Certificate { not_before, not_after, .. } = self.certificate;
        not_after - now < (EXPIRY_WARNING.as_secs() as i64).min((not_after - not_before) / 4)
    }
}

type Load<T> = dyn Fn() -> Result<Loaded<T>, String> + Send + Sync;

/// The latest valid configuration of a port.
pub(crate) struct Reloading<T> {
    port: &'static str,
    files: Vec<PathBuf>,
    load: Box<Load<T>>,
    /// Has its own lock, so that handshakes never wait for the disk.
    current: Mutex<T>,
    state: Mutex<State>,
}

struct State {
    /// The fingerprint of the files in use.
    loaded: u64,
    /// The fingerprint at the last check.
    seen: u64,
    error: Option<String>,
    expiries: Vec<Expiry>,
    /// The earliest time of the next expiry warning, in epoch seconds.
    next_warning: i64,
}

impl<T: Clone + Send + 'static> Reloading<T> {
    pub(crate) fn new(
        port: &'static str,
        files: Vec<PathBuf>,
        load: impl Fn() -> Result<Loaded<T>, String> + Send + Sync + 'static,
    ) -> Result<Arc<Self>, String> {
        // Taken first: a change during the load is then found by the next check.
        let loaded = fingerprint(&files);
        let Loaded { config, expiries } = load()?;
        let state = State { loaded, seen: loaded, error: None, expiries, next_warning: 0 };
        let (current, state) = (Mutex::new(config), Mutex::new(state));
        Ok(Arc::new(Self { port, files, load: Box::new(load), current, state }))
    }

    pub(crate) fn current(&self) -> T {
        self.current.lock().clone()
    }

    /// Checks the files periodically. Never returns.
    pub(crate) async fn watch(self: Arc<Self>) {
        loop {
            let this = self.clone();
            let _ = tokio::task::spawn_blocking(move || this.check()).await;
            tokio::time::sleep(RELOAD_INTERVAL).await;
        }
    }

    /// Loads the files if they differ from those in use, and have not changed since the last check.
    pub(crate) fn check(&self) {
        let (port, state) = (self.port, &mut *self.state.lock());
        let found = fingerprint(&self.files);
        let is_stable = std::mem::replace(&mut state.seen, found) == found;
        if found == state.loaded {
            state.error = None;
        } else if is_stable {
            // Repeated after a failure, because a certificate can become valid without a change.
            match (self.load)() {
                Ok(Loaded { config, expiries }) => {
                    *self.current.lock() = config;
                    *state = State {
                        loaded: found,
                        seen: found,
                        error: None,
                        expiries,
                        next_warning: 0,
                    };
                    tracing::info!(port, "reloaded the TLS certificates");
                }
                Err(error) if state.error.as_ref() == Some(&error) => {}
                Err(error) => {
                    tracing::error!(
                        port,
                        error,
                        "cannot reload the TLS certificates; keeping the previous ones"
                    );
                    state.error = Some(error);
                }
            }
        }
        self.report(state);
    }

    fn report(&self, state: &mut State) {
        let (port, now) = (self.port, seconds(UnixTime::now()));
        gauge!(RELOAD_FAILED, "port" => port).set(u8::from(state.error.is_some()));
        let may_warn = now >= state.next_warning;
        for expiry in &state.expiries {
            let Certificate { not_before, not_after, subject, .. } = &expiry.certificate;
            gauge!(EXPIRY, "port" => port, "kind" => expiry.kind).set(*not_after as f64);
            gauge!(LIFETIME, "port" => port, "kind" => expiry.kind)
                .set((not_after - not_before) as f64);
            if may_warn && expiry.is_near(now) {
                state.next_warning = now + EXPIRY_WARNING_INTERVAL.as_secs() as i64;
                tracing::warn!(
                    port,
                    file = %expiry.file.display(),
                    subject,
                    "a TLS certificate {} at {}; replace it, no restart is needed",
                    if now > *not_after { "expired" } else { "expires" },
                    timestamp(*not_after)
                );
            }
        }
    }
}

fn fingerprint(files: &[PathBuf]) -> u64 {
    let mut hasher = DefaultHasher::new();
    for file in files {
        pem::read(file).ok().hash(&mut hasher);
    }
    hasher.finish()
}
