//! Turns deliveries into stream messages without losing jobs.
//!
//! A delivery is confirmed only after the transport has taken its messages. The transport drains a
//! stream until it is pending, flushes, and polls again, so a poll after `Pending` confirms all earlier
//! messages. If the client disconnects, the stream is dropped and its unconfirmed jobs become
//! activatable again. An error is emitted last, after all earlier messages are confirmed.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::Stream;

use crate::backend::Delivery;
use crate::error::{GatewayError, Result};

type Source = Pin<Box<dyn Stream<Item = Result<Box<dyn Delivery>>> + Send>>;

/// Appends the messages of a delivery.
pub(crate) type Convert<M> = fn(&dyn Delivery, &mut VecDeque<M>) -> Result<()>;

/// The messages of a poll or a job stream.
pub(crate) struct Messages<M> {
    source: Source,
    convert: Convert<M>,
    ready: VecDeque<M>,
    unconfirmed: Vec<Box<dyn Delivery>>,
    pended: bool,
    /// The source has ended, with an error that is still to be passed on or without.
    end: Option<Option<GatewayError>>,
}

impl<M> Messages<M> {
    pub(crate) fn new(
        source: impl Stream<Item = Result<Box<dyn Delivery>>> + Send + 'static,
        convert: Convert<M>,
    ) -> Self {
        Self {
            source: Box::pin(source),
            convert,
            ready: VecDeque::new(),
            unconfirmed: Vec::new(),
            pended: false,
            end: None,
        }
    }

    /// Pending; when something is unconfirmed, asks to be polled again to learn that it was taken.
    fn pend(&mut self, context: &Context<'_>) -> Poll<Option<Result<M>>> {
        if !self.unconfirmed.is_empty() {
            self.pended = true;
            context.waker().wake_by_ref();
        }
        Poll::Pending
    }
}

impl<M: Unpin> Stream for Messages<M> {
    type Item = Result<M>;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = self.get_mut();
        if std::mem::take(&mut this.pended) {
            for delivery in this.unconfirmed.drain(..) {
                delivery.confirm();
            }
        }
        loop {
            if let Some(message) = this.ready.pop_front() {
                return Poll::Ready(Some(Ok(message)));
            }
            if let Some(error) = &mut this.end {
                return if this.unconfirmed.is_empty() {
                    Poll::Ready(error.take().map(Err))
                } else {
                    this.pend(context)
                };
            }
            match this.source.as_mut().poll_next(context) {
                Poll::Ready(Some(Ok(delivery))) => {
                    if let Err(error) = (this.convert)(&*delivery, &mut this.ready) {
                        // The delivery goes back as a whole.
                        this.ready.clear();
                        this.end = Some(Some(error));
                    } else {
                        this.unconfirmed.push(delivery);
                    }
                }
                Poll::Ready(Some(Err(error))) => this.end = Some(Some(error)),
                Poll::Ready(None) => this.end = Some(None),
                Poll::Pending => return this.pend(context),
            }
        }
    }
}

#[cfg(test)]
mod tests;
