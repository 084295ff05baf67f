//! Caches one token, with single-flight renewal.
//!
//! A fetch runs on its own thread. So it outlives a cancelled call, and clients on different runtimes can share a cache.
#![allow(clippy::disallowed_methods, reason = "tokens expire in real time")]

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use http::HeaderValue;
use tokio::sync::watch;

use crate::Error;
use crate::limits::{TOKEN_EXPIRY_MARGIN, TOKEN_RENEWAL_MARGIN, TOKEN_RETRY_PAUSE};

/// A token as it was issued.
#[derive(Debug)]
pub(super) struct Token {
    pub(super) header: HeaderValue,
    /// `None`: it is used until a server rejects it.
    pub(super) lifetime: Option<Duration>,
}

/// Why there is no token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum TokenError {
    /// The settings are wrong.
    Rejected(String),
    /// A later attempt may succeed.
    Unavailable(String),
}

impl From<TokenError> for Error {
    fn from(error: TokenError) -> Self {
        match error {
            TokenError::Rejected(message) => Self::no_token(crate::ErrorKind::Invalid, message),
            TokenError::Unavailable(message) => {
                Self::no_token(crate::ErrorKind::Unavailable, message)
            }
        }
    }
}

type Outcome = Result<HeaderValue, TokenError>;
type Flight = watch::Receiver<Option<Outcome>>;

pub(super) struct TokenCache {
    fetch: Box<dyn Fn() -> Result<Token, TokenError> + Send + Sync>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// With the time at which it was requested.
    token: Option<(Token, Instant)>,
    flight: Option<Flight>,
    /// The last fetch, if it failed.
    failure: Option<(TokenError, Instant)>,
    /// When a server last rejected a token that had just been fetched.
    rejected_at: Option<Instant>,
}

impl TokenCache {
    pub(super) fn new(
        fetch: impl Fn() -> Result<Token, TokenError> + Send + Sync + 'static,
    ) -> Self {
        Self { fetch: Box::new(fetch), state: Mutex::default() }
    }

    /// The current token. It waits only if there is no usable one.
    pub(super) async fn get(self: &Arc<Self>) -> Outcome {
        self.get_at(Instant::now()).await
    }

    async fn get_at(self: &Arc<Self>, now: Instant) -> Outcome {
        let mut flight = {
            let mut state = self.state();
            let failure = state.recent_failure(now);
            match (state.usable_token(now), failure) {
                (Some((header, is_due)), failure) => {
                    if is_due && failure.is_none() {
                        self.join_flight(&mut state, now);
                    }
                    return Ok(header);
                }
                (None, Some(failure)) => return Err(failure),
                (None, None) => self.join_flight(&mut state, now),
            }
        };
        let outcome = flight.wait_for(Option::is_some).await.ok().and_then(|it| it.clone());
        outcome.unwrap_or_else(|| {
            Err(TokenError::Unavailable("the thread that fetches the token failed".to_owned()))
        })
    }

    /// The fetch in progress, or a new one.
    fn join_flight(self: &Arc<Self>, state: &mut State, now: Instant) -> Flight {
        // A flight is closed if its thread panicked or did not start.
        if let Some(flight) = state.flight.as_ref().filter(|it| it.has_changed().is_ok()) {
            return flight.clone();
        }
        let (sender, flight) = watch::channel(None);
        let cache = Arc::clone(self);
        let _ = std::thread::Builder::new().name("skep-token".to_owned()).spawn(move || {
            let began = Instant::now();
            let fetched = (cache.fetch)();
            let outcome = fetched.as_ref().map(|it| it.header.clone()).map_err(Clone::clone);
            let mut state = cache.state();
            (state.flight, state.failure) = (None, None);
            match fetched {
                Ok(token) => state.token = Some((token, now)),
                Err(error) => state.failure = Some((error, now + began.elapsed())),
            }
            sender.send_replace(Some(outcome));
        });
        state.flight.insert(flight).clone()
    }

    /// Drops this token, unless it has been replaced already.
    pub(super) fn invalidate(&self, rejected: &HeaderValue) {
        let mut state = self.state();
        if state.rejected_at.is_none_or(|at| at.elapsed() >= TOKEN_RETRY_PAUSE) {
            state.token.take_if(|(token, _)| token.header == *rejected);
        }
    }

    /// A server that rejects every token, as with a wrong audience, must not cause a fetch for each call.
    pub(super) fn pause_invalidation(&self) {
        self.state().rejected_at = Some(Instant::now());
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// The token, and whether it is due for renewal.
    fn usable_token(&self, now: Instant) -> Option<(HeaderValue, bool)> {
        let (token, requested_at) = self.token.as_ref()?;
        let Some(lifetime) = token.lifetime else { return Some((token.header.clone(), false)) };
        let left = lifetime.saturating_sub(now.saturating_duration_since(*requested_at));
        (left > TOKEN_EXPIRY_MARGIN.min(lifetime / 10))
            .then(|| (token.header.clone(), left <= TOKEN_RENEWAL_MARGIN.min(lifetime / 3)))
    }

    fn recent_failure(&self, now: Instant) -> Option<TokenError> {
        let (error, at) = self.failure.as_ref()?;
        (now.saturating_duration_since(*at) < TOKEN_RETRY_PAUSE).then(|| error.clone())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    const LIFETIME: Duration = Duration::from_secs(300);

    /// Each fetch blocks until the test sends its outcome.
    fn cache() -> (Arc<TokenCache>, mpsc::SyncSender<Result<&'static str, TokenError>>) {
        let (sender, outcomes) = mpsc::sync_channel::<Result<&'static str, TokenError>>(8);
        let outcomes = Mutex::new(outcomes);
        let cache = TokenCache::new(move || {
            let header = HeaderValue::from_static(outcomes.lock().unwrap().recv().unwrap()?);
            Ok(Token { header, lifetime: Some(LIFETIME) })
        });
        (Arc::new(cache), sender)
    }

    async fn finish_flight(cache: &TokenCache, send: impl FnOnce()) {
        let mut flight = cache.state().flight.clone().expect("a fetch is in progress");
        send();
        flight.wait_for(Option::is_some).await.unwrap();
    }

    #[tokio::test]
    async fn a_token_is_renewed_in_the_background_before_it_expires() {
        let ((cache, provider), start) = (cache(), Instant::now());
        let at = |seconds| cache.get_at(start + Duration::from_secs(seconds));
        provider.send(Ok("first")).unwrap();
        assert_eq!(at(0).await.unwrap(), "first");
        assert_eq!(at(239).await.unwrap(), "first");
        assert!(cache.state().flight.is_none());
        assert_eq!(at(241).await.unwrap(), "first");
        finish_flight(&cache, || provider.send(Ok("second")).unwrap()).await;
        assert_eq!(at(242).await.unwrap(), "second");
    }

    #[tokio::test]
    async fn a_provider_outage_matters_only_once_the_token_has_expired() {
        let ((cache, provider), start) = (cache(), Instant::now());
        let at = |seconds| cache.get_at(start + Duration::from_secs(seconds));
        let down = TokenError::Unavailable("down".to_owned());
        provider.send(Ok("first")).unwrap();
        at(0).await.unwrap();
        assert_eq!(at(250).await.unwrap(), "first");
        finish_flight(&cache, || provider.send(Err(down.clone())).unwrap()).await;
        assert_eq!(at(250).await.unwrap(), "first");
        assert!(cache.state().flight.is_none(), "a failed fetch is not repeated at once");
        provider.send(Err(down.clone())).unwrap();
        assert_eq!(at(1_000).await, Err(down));
        provider.send(Ok("second")).unwrap();
        assert_eq!(at(2_000).await.unwrap(), "second");
    }

    #[tokio::test]
    async fn only_the_current_token_is_invalidated() {
        let (cache, provider) = cache();
        provider.send(Ok("first")).unwrap();
        let first = cache.get().await.unwrap();
        cache.invalidate(&first);
        provider.send(Ok("second")).unwrap();
        let second = cache.get().await.unwrap();
        cache.invalidate(&first);
        assert!(cache.state().token.is_some());
        cache.state().rejected_at = Some(Instant::now() + LIFETIME);
        cache.invalidate(&second);
        assert!(cache.state().token.is_some(), "invalidation is paused");
    }
}
