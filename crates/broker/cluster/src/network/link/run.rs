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

use crate::limits::LINK_HOLD_MAX;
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
    on_frame: impl Fn(Frame) + Send + Sync + 'static,
) {
    let Connection { sender, receiver, .. } = connection;
    let on_frame = Arc::new(on_frame);
    let _writer = AbortOnDrop(task::spawn(write(link.clone(), sender)));
    // Only a node with fault points delays frames.
    let _later = link.faults.is_some().then(|| {
        let delayed_out = AbortOnDrop(task::spawn(send_delayed(link.clone())));
        (delayed_out, AbortOnDrop(task::spawn(dispatch_delayed(link.clone(), on_frame.clone()))))
    });
    if dispatch(&link, early, &*on_frame) {
        read(&link, receiver, silence, &*on_frame).await;
    }
}

/// Sends the outbound frames that a fault has delayed.
async fn send_delayed(link: Arc<Link>) {
    let Some(faults) = &link.faults else { return };
    loop {
        let (kind, frame) = faults.delayed_out.next().await;
        // A full queue drops it.
        let _ = link.outgoing.push(kind, frame);
    }
}

/// Dispatches the inbound frames that a fault has delayed.
async fn dispatch_delayed(link: Arc<Link>, on_frame: Arc<impl Fn(Frame)>) {
    let Some(faults) = &link.faults else { return };
    loop {
        let frame = faults.delayed_in.next().await;
        if !dispatch_one(&link, frame, &*on_frame) {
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
fn dispatch(
    link: &Link,
    frames: impl IntoIterator<Item = Bytes>,
    on_frame: &impl Fn(Frame),
) -> bool {
    for bytes in frames {
        let is_open = match &link.faults {
            None => dispatch_one(link, bytes, on_frame),
            Some(faults) => dispatch_faulty(link, faults.inbound(bytes), on_frame),
        };
        if !is_open {
            return false;
        }
    }
    true
}

/// Dispatches what remains of a frame after fault injection.
fn dispatch_faulty(link: &Link, what: InboundFault, on_frame: &impl Fn(Frame)) -> bool {
    match what {
        InboundFault::Once(frame) => dispatch_one(link, frame, on_frame),
        InboundFault::Twice(frame) => {
            dispatch_one(link, frame.clone(), on_frame) && dispatch_one(link, frame, on_frame)
        }
        InboundFault::Nothing => true,
        InboundFault::Damaged => {
            link.close("the connection is broken: received a corrupt frame");
            false
        }
    }
}

/// Decodes and dispatches a frame. Closes the link and returns false if it cannot be decoded.
fn dispatch_one(link: &Link, bytes: Bytes, on_frame: &impl Fn(Frame)) -> bool {
    link.frames_received.fetch_add(1, Ordering::AcqRel);
    match Frame::decode_with(bytes, &link.rights) {
        Ok(Frame::Heartbeat) => true,
        Ok(frame) => {
            on_frame(frame);
            true
        }
        Err(error) => {
            link.close(&error.to_string());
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
            link.close(&format!("the connection is broken: {error}"));
            return;
        }
        if link.outgoing.holds() {
            let released = async {
                while link.outgoing.holds() {
                    link.outgoing.ready().await;
                }
            };
            let _ = tokio::time::timeout(LINK_HOLD_MAX, released).await;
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
            link.close(&format!("the connection is broken: {error}"));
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
    on_frame: &(impl Fn(Frame) + Sync),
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
            link.close(&ended.to_string());
            return;
        }
        if !dispatch(link, frames.drain(..), on_frame) {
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
