//! The reader and writer tasks of a link.

use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use skep_broker_api::limits::HEARTBEAT;
use skep_env::net::{Connection, FrameReceiver, FrameSender};
use skep_env::task;
use tokio::task::JoinHandle;

use crate::network::frame::{Frame, FrameKind};
use crate::network::link::Link;
use crate::network::link::faults::{InboundFault, LinkFaults};

/// Why the reader stopped. The link is closed, and its node is dialled again.
#[derive(Debug, thiserror::Error)]
enum LinkClosed {
    #[error("the peer closed the connection")]
    Closed,
    #[error("the connection is broken: {0}")]
    Broken(std::io::Error),
    #[error("heartbeat timeout: nothing received for {} ms", .0.as_millis())]
    Silent(Duration),
}

/// Runs a link until it closes. `on_frame` is called for each frame in order of arrival, and must not block. `early`
/// holds the frames that arrived with the handshake.
pub(crate) async fn run(
    link: Arc<Link>,
    connection: Connection,
    early: Vec<Bytes>,
    silence: Duration,
    heard: impl Fn(Frame) + Send + Sync + 'static,
) {
    let Connection { sender, receiver, .. } = connection;
    let heard = Arc::new(heard);
    let _writer = AbortOnDrop(task::spawn(write(link.clone(), sender)));
    // Only a node with fault points delays frames.
    let _later = link.faults.is_some().then(|| {
        let leaving = AbortOnDrop(task::spawn(leave_later(link.clone())));
        (leaving, AbortOnDrop(task::spawn(hear_later(link.clone(), heard.clone()))))
    });
    if hear(&link, early, &*heard) {
        read(&link, receiver, silence, &*heard).await;
    }
}

/// Sends the outbound frames that a fault has delayed.
async fn leave_later(link: Arc<Link>) {
    let Some(faults) = &link.faults else { return };
    loop {
        let (kind, frame) = faults.leaving.next().await;
        // A full queue drops it.
        let _ = link.outgoing.push(kind, frame);
    }
}

/// Dispatches the inbound frames that a fault has delayed.
async fn hear_later(link: Arc<Link>, heard: Arc<impl Fn(Frame)>) {
    let Some(faults) = &link.faults else { return };
    loop {
        let frame = faults.arriving.next().await;
        if !hear_one(&link, frame, &*heard) {
            return;
        }
    }
}

/// Aborts a task when dropped.
struct AbortOnDrop(JoinHandle<()>);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Dispatches received frames. Returns false if one is corrupt.
fn hear(link: &Link, frames: impl IntoIterator<Item = Bytes>, heard: &impl Fn(Frame)) -> bool {
    for bytes in frames {
        let goes_on = match &link.faults {
            None => hear_one(link, bytes, heard),
            Some(faults) => hear_faulty(link, faults.hear(bytes), heard),
        };
        if !goes_on {
            return false;
        }
    }
    true
}

/// Dispatches what remains of a frame after fault injection.
fn hear_faulty(link: &Link, what: InboundFault, heard: &impl Fn(Frame)) -> bool {
    match what {
        InboundFault::Once(frame) => hear_one(link, frame, heard),
        InboundFault::Twice(frame) => {
            hear_one(link, frame.clone(), heard) && hear_one(link, frame, heard)
        }
        InboundFault::Nothing => true,
        InboundFault::Damaged => {
            link.give_up("the connection is broken: received a corrupt frame");
            false
        }
    }
}

/// Decodes and dispatches a frame. Closes the link and returns false if it cannot be decoded.
fn hear_one(link: &Link, bytes: Bytes, heard: &impl Fn(Frame)) -> bool {
    link.heard.fetch_add(1, Ordering::AcqRel);
    match Frame::decode(bytes) {
        Ok(Frame::Heartbeat) => true,
        Ok(frame) => {
            heard(frame);
            true
        }
        Err(error) => {
            link.give_up(&error.to_string());
            false
        }
    }
}

async fn write(link: Arc<Link>, mut sender: Box<dyn FrameSender>) {
    let heartbeat = Frame::Heartbeat.encode();
    let mut frames = Vec::new();
    let mut broken = pin!(link.broken());
    loop {
        if let Some(faults) = &link.faults
            && let Err(error) = send_damaged(faults, &mut *sender).await
        {
            link.give_up(&format!("the connection is broken: {error}"));
            return;
        }
        if !link.outgoing.take(&mut frames) {
            tokio::select! {
                biased;
                () = link.outgoing.ready() => {}
                () = tokio::time::sleep(HEARTBEAT) => {
                    // Ignore a full queue: its frames serve as heartbeats.
                    let _ = link.push(FrameKind::Heartbeat, heartbeat.clone());
                }
                _ = &mut broken => return,
            }
            continue;
        }
        let sent = tokio::select! {
            biased;
            sent = sender.send(&mut frames) => sent,
            _ = &mut broken => return,
        };
        if let Err(error) = sent {
            link.give_up(&format!("the connection is broken: {error}"));
            return;
        }
        frames.clear();
    }
}

/// Sends frames with one bit flipped, which the peer detects by their checksums.
async fn send_damaged(faults: &LinkFaults, sender: &mut dyn FrameSender) -> std::io::Result<()> {
    for (frame, bit) in faults.take_damaged() {
        sender.send_damaged(frame, bit).await?;
    }
    Ok(())
}

async fn read(
    link: &Link,
    mut receiver: Box<dyn FrameReceiver>,
    silence: Duration,
    heard: &(impl Fn(Frame) + Sync),
) {
    let mut frames = Vec::new();
    let mut broken = pin!(link.broken());
    loop {
        let received = tokio::select! {
            biased;
            received = within_silence(silence, receiver.receive(&mut frames)) => received,
            _ = &mut broken => return,
        };
        if let Err(ended) = received {
            link.give_up(&ended.to_string());
            return;
        }
        if !hear(link, frames.drain(..), heard) {
            return;
        }
    }
}

/// Receives with the heartbeat timeout. Buffered data wins over the timeout, so a pause of this process does not close
/// the link.
async fn within_silence(
    silence: Duration,
    receive: impl Future<Output = std::io::Result<()>>,
) -> Result<(), LinkClosed> {
    match tokio::time::timeout(silence, receive).await {
        Ok(Ok(())) => Ok(()),
        Ok(Err(error)) if error.kind() == std::io::ErrorKind::UnexpectedEof => {
            Err(LinkClosed::Closed)
        }
        Ok(Err(error)) => Err(LinkClosed::Broken(error)),
        Err(_) => Err(LinkClosed::Silent(silence)),
    }
}
