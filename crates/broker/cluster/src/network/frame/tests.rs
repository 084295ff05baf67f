use skep_broker_api::NodeName;
use skep_broker_api::{DistributionStatus, PartitionHealth, PartitionRole, PartitionStatus};
use skep_engine::{ActivatedJob, Response};
use skep_protocol::{
    FeatureLevel, JobBatchIntent, JobBatchRecord, JobIntent, JobKind, JobRecord, NO_KEY, Payload,
    Rejection, RejectionType, UserTaskRecord,
};

use super::*;
use crate::features::FeatureLevels;

fn hello(name: NodeName, purpose: ConnectionPurpose) -> Hello {
    Hello {
        protocol: PROTOCOL_VERSION,
        protocol_min: PROTOCOL_VERSION_MIN,
        version: "0.1.0".to_owned(),
        cluster_id: "cluster-ä".to_owned(),
        name,
        incarnation: u64::MAX,
        purpose,
        address: "127.0.0.1:26502".to_owned(),
        client_address: "127.0.0.1:26500".to_owned(),
        zone: "eu-1a".parse().ok(),
        config_version: 7,
        partition_count: 3,
        replication_factor: 2,
        members: 7,
        levels: FeatureLevels {
            supported: FeatureLevel::V2,
            allowed: FeatureLevel::V1,
            current: None,
        },
        destination: None,
        claim: None,
        progress: Default::default(),
        link_silence: None,
        protection: skep_broker_api::Protection::Open,
    }
}

fn command() -> Box<Command> {
    let value = JobBatchRecord { job_type: "pay".to_owned(), jobs_max: 9, ..Default::default() };
    let payload = Payload::JobBatch(JobBatchIntent::Activate, value);
    Box::new(Command { operation_reference: 42, checkpoint_id: 7, ..Command::new(NO_KEY, payload) })
}

fn jobs() -> RemoteJobs {
    let job = JobRecord { job_type: "pay".to_owned(), retries: 3, ..JobRecord::default() };
    let job = ActivatedJob { key: 5, job, variables: Bytes::from_static(b"\x80"), user_task: None };
    let task = UserTaskRecord { assignee: "kim".to_owned(), ..UserTaskRecord::default() };
    let listener = JobRecord { kind: JobKind::TaskListener as i32, ..job.job.clone() };
    let of_listener =
        ActivatedJob { job: listener, user_task: Some(Box::new(task)), ..job.clone() };
    RemoteJobs { delivery: 8, truncated: true, jobs: vec![job, of_listener] }
}

fn status() -> NodeStatus {
    let replica = |id, role, health| ReplicaState {
        term: 4,
        status: PartitionStatus { id, role, health, last_position: 99 },
        distributions: vec![DistributionStatus {
            partition: id,
            receiver: id + 1,
            count: 5,
            oldest_key: 7,
            oldest_since_ms: 1_700_000_000_000,
            attempts: 3,
            value_type: "DEPLOYMENT".to_owned(),
            intent: "DISTRIBUTE".to_owned(),
            away: true,
        }],
    };
    let reason = || "disk".to_owned();
    NodeStatus {
        incarnation: 1,
        sequence: 2,
        level: Some(FeatureLevel::V2),
        protection: skep_broker_api::Protection::Open,
        replicas: vec![
            replica(1, PartitionRole::Leader, PartitionHealth::Healthy),
            replica(2, PartitionRole::Follower, PartitionHealth::Unhealthy { reason: reason() }),
            replica(3, PartitionRole::Inactive, PartitionHealth::Dead { reason: reason() }),
        ],
    }
}

fn answers() -> Vec<Result<RemoteResponse, BrokerError>> {
    let payload = Box::new(Payload::Job(JobIntent::Completed, JobRecord::default()));
    let rejection = Rejection::new(RejectionType::NotFound, "Expected it, but no");
    vec![
        Ok(RemoteResponse::Response(Response::Accepted { key: 1, position: 2, payload })),
        Ok(RemoteResponse::Response(Response::Rejected { intent: "", rejection })),
        Ok(RemoteResponse::Jobs(jobs())),
        Err(BrokerError::exhausted("full")),
        Err(BrokerError::unavailable("no leader")),
        Err(BrokerError::interrupted("lost")),
        Err(BrokerError::Timeout { timeout_ms: 5 }),
        Err(BrokerError::internal("dead")),
    ]
}

#[test]
fn a_restricted_stream_keeps_its_rights_in_bytes_that_earlier_releases_reject() {
    let rights = skep_protocol::access::Rights::unrestricted();
    let caller = skep_protocol::Caller::named("ada").with_rights(Some(rights.into()));
    let plain = JobStreamSpec { job_type: "pay".to_owned(), ..JobStreamSpec::default() };
    let restricted = JobStreamSpec { caller, tenant_ids: vec!["red".to_owned()], ..plain.clone() };
    let [plain, restricted] = [plain, restricted].map(|spec| Frame::StreamOpen { stream: 1, spec });
    // They read one more byte, for leases, and then expect the end of the frame.
    assert!(restricted.encode().starts_with(&plain.encode()));
    assert!(restricted.encode().len() > plain.encode().len() + 1);
    assert_eq!(Frame::decode(restricted.encode()), Ok(restricted));
}

fn every_frame() -> Vec<Frame> {
    let spec = JobStreamSpec {
        job_type: "pay".to_owned(),
        worker: "w".to_owned(),
        timeout_ms: -1,
        fetch_variables: vec!["a".to_owned(), "b".to_owned()],
        ..Default::default()
    };
    let with_lease = JobStreamSpec { with_lease: true, ..spec.clone() };
    let bytes = Bytes::from_static(b"document");
    let mut frames = vec![
        Frame::Hello(hello(NodeName::Broker(2), ConnectionPurpose::Link)),
        Frame::Hello(hello(NodeName::Gateway(9), ConnectionPurpose::Introduction)),
        Frame::Refused(HandshakeRejection::fatal("another cluster")),
        Frame::Heartbeat,
        Frame::Status(status()),
        Frame::RaftRequest { request: 1, partition: 2, bytes: bytes.clone() },
        Frame::RaftReply { request: 1, result: Ok(bytes.clone()) },
        Frame::RaftReply { request: 1, result: Err(RpcError::refused("no replica")) },
        Frame::Submit { request: 1, partition: 2, timeout_ms: 3, command: command() },
        Frame::Command { partition: 2, command: command() },
        Frame::StreamOpen { stream: 1, spec },
        Frame::StreamOpen { stream: 1, spec: with_lease },
        Frame::StreamClose { stream: 1 },
        Frame::StreamJobs { stream: 1, jobs: jobs() },
        Frame::Settled { delivery: 8, taken: true },
        Frame::Interest { job_type: "pay".to_owned() },
        Frame::Announce { job_type: "pay".to_owned() },
        Frame::Config { version: 3, document: bytes.clone() },
        Frame::Manage { request: 1, document: bytes.clone() },
        Frame::Managed { request: 1, result: Ok(bytes) },
    ];
    let answer = |answer| Frame::Answer { request: 6, answer: Box::new(answer) };
    frames.extend(answers().into_iter().map(answer));
    frames
}

#[test]
fn frames_read_back() {
    for frame in every_frame() {
        assert_eq!(Frame::decode(frame.encode()).as_ref(), Ok(&frame));
    }
    let kinds: std::collections::BTreeSet<_> =
        every_frame().iter().map(|frame| frame.kind()).collect();
    assert_eq!(kinds.len(), FrameKind::ALL.len(), "every kind is tried");
}

#[test]
fn every_cut_is_an_error_or_a_shorter_message() {
    for frame in every_frame() {
        let bytes = frame.encode();
        for length in 0..bytes.len() {
            // What is last in these has no length of its own: the frame's checksum sees the damage.
            if let Ok(read) = Frame::decode(bytes.slice(..length)) {
                let open_end = matches!(
                    read,
                    Frame::RaftRequest { .. }
                        | Frame::Submit { .. }
                        | Frame::Command { .. }
                        | Frame::StreamOpen { .. }
                        | Frame::Hello(Hello { zone: None, .. })
                        | Frame::Status(NodeStatus { level: None, .. })
                );
                assert!(open_end, "{frame:?} cut at {length}");
            }
        }
    }
}

#[test]
fn damaged_frames_never_panic() {
    // Every byte of every frame set to values that are likely to hurt.
    for frame in every_frame() {
        let bytes = frame.encode();
        for index in 0..bytes.len() {
            for value in [0, 1, 2, 0x7f, 0x80, 0xff] {
                let mut damaged = bytes.to_vec();
                damaged[index] = value;
                let read = Frame::decode(Bytes::from(damaged));
                assert!(read.is_ok() || read.is_err());
            }
        }
    }
}

#[test]
fn what_is_unknown_or_left_over_is_an_error() {
    assert!(matches!(Frame::decode(Bytes::from_static(b"\xc8")), Err(FrameError::Unknown(_))));
    assert!(matches!(Frame::decode(Bytes::new()), Err(FrameError::Malformed(_))));
    assert!(matches!(
        Frame::decode(Bytes::from_static(b"\x03\x00")),
        Err(FrameError::Malformed(_))
    ));
    // A list of four billion jobs in a frame of a few bytes reserves nothing.
    let endless = Bytes::from_static(b"\x0c\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\xff\xff\xff\xff");
    assert!(matches!(Frame::decode(endless), Err(FrameError::Malformed(_))));
}

#[test]
fn the_hello_of_a_release_without_feature_levels_is_at_level_1() {
    let hello =
        Hello { protocol: 2, zone: None, ..hello(NodeName::Broker(2), ConnectionPurpose::Link) };
    let bytes = Frame::Hello(hello.clone()).encode();
    let read = Frame::decode(bytes.slice(..bytes.len() - 3));
    assert_eq!(read, Ok(Frame::Hello(Hello { levels: FeatureLevels::LEGACY, ..hello })));
}

#[test]
fn a_hello_may_name_its_destination() {
    for node in [None, Some(0), Some(u32::MAX)] {
        let destination = Some(Destination { address: "skep-1:1".to_owned(), node });
        let frame = Frame::Hello(Hello {
            destination,
            ..hello(NodeName::Broker(2), ConnectionPurpose::Link)
        });
        assert_eq!(Frame::decode(frame.encode()), Ok(frame));
    }
}

#[test]
fn a_hello_may_carry_the_heartbeat_timeout() {
    let link_silence = Some(std::time::Duration::from_secs(120));
    let hello = Hello { link_silence, ..hello(NodeName::Broker(2), ConnectionPurpose::Link) };
    assert_eq!(Frame::decode(Frame::Hello(hello.clone()).encode()), Ok(Frame::Hello(hello)));
}

#[test]
fn a_later_version_may_say_more_in_its_hello() {
    let hello = hello(NodeName::Broker(2), ConnectionPurpose::Link);
    let mut bytes = Frame::Hello(hello.clone()).encode().to_vec();
    bytes.extend_from_slice(b"more");
    assert_eq!(Frame::decode(bytes.into()), Ok(Frame::Hello(hello)));
}

#[test]
fn hello_and_status_carry_the_protection() {
    let protection = skep_broker_api::Protection::MultiTenancy;
    for frame in [
        Frame::Hello(Hello { protection, ..hello(NodeName::Broker(2), ConnectionPurpose::Link) }),
        Frame::Status(NodeStatus { protection, ..status() }),
        Frame::Status(NodeStatus { protection, level: None, ..status() }),
    ] {
        assert_eq!(Frame::decode(frame.encode()), Ok(frame));
    }
}
