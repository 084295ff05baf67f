use std::io;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use skep_broker_api::BrokerError;
use skep_broker_api::limits::{HEARTBEAT, SILENCE_MAX};
use skep_env::net::{Connection, FrameReceiver, FrameSender};
use skep_partition::{CommandResult, DeliveryAck};
use tokio::sync::mpsc;

use super::*;
use crate::limits::LINK_QUEUE_BYTES_MAX;
use crate::network::frame::ConnectionPurpose;
use crate::network::serve::answer_request;

/// What was sent, in order.
#[derive(Clone, Default)]
struct Sent(Arc<Mutex<Vec<Bytes>>>);

#[async_trait]
impl FrameSender for Sent {
    async fn send(&mut self, frames: &mut Vec<Bytes>) -> io::Result<()> {
        self.0.lock().append(frames);
        Ok(())
    }
}

/// What the test lets come in.
struct Arriving(mpsc::Receiver<Bytes>);

#[async_trait]
impl FrameReceiver for Arriving {
    async fn receive(&mut self, frames: &mut Vec<Bytes>) -> io::Result<()> {
        let frame = self.0.recv().await.ok_or(io::ErrorKind::UnexpectedEof)?;
        frames.push(frame);
        Ok(())
    }
}

fn peer() -> Hello {
    Hello {
        protocol: 1,
        protocol_min: 1,
        version: "1".to_owned(),
        cluster_id: "c".to_owned(),
        name: NodeName::Broker(1),
        incarnation: 1,
        purpose: ConnectionPurpose::Link,
        address: String::new(),
        client_address: String::new(),
        zone: None,
        config_version: 1,
        partition_count: 1,
        replication_factor: 1,
        levels: crate::features::FeatureLevels::LEGACY,
        members: 1,
        destination: None,
        claim: None,
        progress: Default::default(),
        link_silence: None,
        protection: skep_broker_api::Protection::Open,
    }
}

struct Bench {
    link: Arc<Link>,
    sent: Sent,
    arrive: mpsc::Sender<Bytes>,
    frames_received: Arc<Mutex<Vec<Frame>>>,
    running: tokio::task::JoinHandle<()>,
}

fn start(early: Vec<Bytes>) -> Bench {
    let link = Link::new(peer(), None);
    let sent = Sent::default();
    let (arrive, delayed_in) = mpsc::channel(8);
    let frames_received = Arc::<Mutex<Vec<Frame>>>::default();
    let connection = Connection {
        peer: "there".to_owned(),
        sender: Box::new(sent.clone()),
        receiver: Box::new(Arriving(delayed_in)),
    };
    let note = frames_received.clone();
    let note = move |frame| note.lock().push(frame);
    let running = tokio::spawn(run(link.clone(), connection, early, SILENCE_MAX, note));
    Bench { link, sent, arrive, frames_received, running }
}

fn interest() -> Frame {
    Frame::Interest { job_type: "pay".to_owned() }
}

#[tokio::test(start_paused = true)]
async fn silence_breaks_a_link_and_tells_who_waits() {
    let bench = start(Vec::new());
    let encode = |request| Frame::Manage { request, document: Bytes::new() }.encode();
    let call = bench.link.request(FrameKind::Manage, encode).unwrap();
    let began = tokio::time::Instant::now();
    assert!(call.answer().await.is_none(), "nobody knows whether it was done");
    assert_eq!(began.elapsed(), SILENCE_MAX);
    bench.running.await.unwrap();
    assert!(bench.link.is_broken() && bench.link.reason().contains("heartbeat timeout"));
    assert_eq!(bench.link.send(&interest()), Err(SendError::Broken));
}

#[tokio::test(start_paused = true)]
async fn an_idle_link_says_that_it_lives() {
    let bench = start(Vec::new());
    for _ in 0..30 {
        tokio::time::sleep(HEARTBEAT).await;
        bench.arrive.send(Frame::Heartbeat.encode()).await.unwrap();
    }
    assert!(!bench.link.is_broken());
    let beats = bench.sent.0.lock().len();
    assert!((25..=35).contains(&beats), "{beats} heartbeats in three seconds");
    assert!(bench.frames_received.lock().is_empty(), "heartbeats are nobody's business");
    assert!(bench.link.frames_received() >= 25);
}

#[tokio::test(start_paused = true)]
async fn frames_are_heard_in_order_beginning_with_those_of_the_handshake() {
    let bench = start(vec![Frame::StreamClose { stream: 1 }.encode()]);
    for stream in 2..5 {
        bench.arrive.send(Frame::StreamClose { stream }.encode()).await.unwrap();
    }
    tokio::time::sleep(Duration::from_millis(1)).await;
    let frames_received: Vec<_> = std::mem::take(&mut *bench.frames_received.lock());
    let expected: Vec<_> = (1..5).map(|stream| Frame::StreamClose { stream }).collect();
    assert_eq!(frames_received, expected);
}

#[tokio::test(start_paused = true)]
async fn what_is_no_frame_breaks_the_link() {
    let bench = start(Vec::new());
    bench.arrive.send(Bytes::from_static(b"\xffnonsense")).await.unwrap();
    bench.running.await.unwrap();
    assert!(bench.link.reason().contains("unknown protocol version"), "{}", bench.link.reason());
}

#[tokio::test(start_paused = true)]
async fn the_end_of_the_connection_is_noticed_at_once() {
    let bench = start(Vec::new());
    let began = tokio::time::Instant::now();
    drop(bench.arrive);
    bench.running.await.unwrap();
    assert_eq!(began.elapsed(), Duration::ZERO);
    assert!(bench.link.reason().contains("closed"));
}

#[tokio::test(start_paused = true)]
async fn a_job_type_is_asked_for_once_until_it_was_told() {
    let bench = start(Vec::new());
    bench.link.subscribe("pay");
    bench.link.subscribe("pay");
    tokio::time::sleep(Duration::from_millis(1)).await;
    assert_eq!(bench.sent.0.lock().as_slice(), [interest().encode()]);
    bench.link.end_subscription("pay");
    bench.link.subscribe("pay");
    tokio::time::sleep(Duration::from_millis(1)).await;
    assert_eq!(bench.sent.0.lock().len(), 2);
}

/// Records whether jobs were taken.
#[derive(Default)]
struct Settlement(Mutex<Option<bool>>);

impl DeliveryAck for Settlement {
    fn settle(&self, taken: bool) {
        *self.0.lock() = Some(taken);
    }

    fn is_void(&self) -> bool {
        false
    }
}

#[test]
fn an_activation_whose_jobs_do_not_fit_the_queue_is_answered_and_yields_them() {
    let (link, settlement) = (Link::new(peer(), None), Arc::<Settlement>::default());
    link.push(FrameKind::RaftRequest, Bytes::from(vec![0; LINK_QUEUE_BYTES_MAX])).unwrap();
    let jobs = ActivatedJobs::sent(Vec::new(), false, settlement.clone());
    answer_request(&link, 7, 1, Ok(CommandResult::Jobs(jobs)));
    assert_eq!(*settlement.0.lock(), Some(false));
    let mut frames = Vec::new();
    assert!(link.outgoing.take(&mut frames) && !link.is_broken());
    let Ok(Frame::Answer { request: 7, answer }) = Frame::decode(frames.remove(1)) else {
        panic!("no response");
    };
    assert!(matches!(*answer, Err(BrokerError::Exhausted { .. })), "{answer:?}");
}
