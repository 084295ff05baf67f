//! The handshake of a connection: identifies the peer, and admits or rejects it.
//!
//! The dialling side sends a hello, and the other responds with its own hello or a rejection. To keep the connection as
//! a link, the dialling side then confirms with a heartbeat.

use std::time::Duration;

use bytes::Bytes;
use skep_broker_api::NodeName;
use skep_broker_api::limits::HEARTBEAT;
use skep_env::net::Connection;
use skep_env::{blocking, task};
use tokio::sync::oneshot;
use tokio::time::timeout;

use crate::limits::{GATEWAY_HANDSHAKE_TIMEOUT, HANDSHAKE_TIMEOUT_MIN};
use crate::network::frame::{Frame, HandshakeRejection, Hello};

/// Why a handshake failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum HandshakeError {
    /// The connection failed, broke or timed out. A retry may succeed.
    Unreachable(String),
    /// The two nodes belong to different incarnations.
    OtherIncarnation(String),
    /// One side rejected the other.
    Refused(HandshakeRejection),
}

/// Sends one frame.
pub(crate) async fn send(connection: &mut Connection, frame: &Frame) -> Result<(), HandshakeError> {
    let sent = connection.sender.send(&mut vec![frame.encode()]).await;
    sent.map_err(|error| HandshakeError::Unreachable(error.to_string()))
}

/// Waits for the next frame, and also returns those that arrived with it. A peer may be as slow here as on a link.
async fn receive(
    connection: &mut Connection,
    silence: Duration,
) -> Result<(Frame, Vec<Bytes>), HandshakeError> {
    let mut frames = Vec::new();
    match timeout(silence.max(HANDSHAKE_TIMEOUT_MIN), connection.receiver.receive(&mut frames))
        .await
    {
        Ok(Ok(())) => {}
        Ok(Err(error)) => return Err(HandshakeError::Unreachable(error.to_string())),
        Err(_) => return Err(HandshakeError::Unreachable("the handshake timed out".to_owned())),
    }
    if frames.is_empty() {
        return Err(HandshakeError::Unreachable("nothing was received".to_owned()));
    }
    let first = frames.remove(0);
    let frame =
        Frame::decode(first).map_err(|error| HandshakeError::Unreachable(error.to_string()))?;
    Ok((frame, frames))
}

/// Dialling side: exchanges hellos and checks the peer's. The connection becomes a link only if [`confirm`] follows.
pub(crate) async fn introduce(
    connection: &mut Connection,
    mine: &Hello,
) -> Result<Hello, HandshakeError> {
    send(connection, &Frame::Hello(mine.clone())).await?;
    match receive(connection, mine.link_silence.unwrap_or(GATEWAY_HANDSHAKE_TIMEOUT)).await? {
        (Frame::Hello(theirs), _) => {
            check(mine, &theirs).map_err(HandshakeError::Refused)?;
            Ok(theirs)
        }
        (Frame::Refused(refusal), _) => Err(HandshakeError::Refused(refusal)),
        (other, _) => Err(unexpected("a hello", &other)),
    }
}

/// Dialling side: keeps the connection as a link.
pub(crate) async fn confirm(connection: &mut Connection) -> Result<(), HandshakeError> {
    send(connection, &Frame::Heartbeat).await
}

/// Sends heartbeats while `work` waits for the disk. On the dialling side the first of them is the confirmation.
pub(crate) async fn with_heartbeats<T>(
    mut connection: Connection,
    work: impl FnOnce() -> T,
) -> (T, Result<Connection, HandshakeError>) {
    let (working, mut done) = oneshot::channel::<()>();
    let sending = task::spawn(async move {
        while timeout(HEARTBEAT, &mut done).await.is_err() {
            send(&mut connection, &Frame::Heartbeat).await?;
        }
        Ok(connection)
    });
    let result = blocking(work);
    drop(working);
    (result, sending.await.unwrap_or_else(|it| Err(HandshakeError::Unreachable(it.to_string()))))
}

/// Accepting side: waits for the peer's hello.
pub(crate) async fn expect_hello(
    connection: &mut Connection,
    silence: Duration,
) -> Result<Hello, HandshakeError> {
    match receive(connection, silence).await? {
        (Frame::Hello(theirs), _) => Ok(theirs),
        (other, _) => Err(unexpected("a hello", &other)),
    }
}

/// Accepting side: waits for the confirmation, and returns the frames that arrived after it.
pub(crate) async fn expect_confirmation(
    connection: &mut Connection,
    silence: Duration,
) -> Result<Vec<Bytes>, HandshakeError> {
    match receive(connection, silence).await? {
        (Frame::Heartbeat, early) => Ok(early),
        (other, _) => Err(unexpected("a heartbeat", &other)),
    }
}

fn unexpected(what: &str, frame: &Frame) -> HandshakeError {
    HandshakeError::Unreachable(format!("{what} was expected, not {}", frame.kind().name()))
}

/// Checks that two nodes may be in one cluster. Both sides run it.
pub(crate) fn check(mine: &Hello, theirs: &Hello) -> Result<(), HandshakeRejection> {
    if theirs.protocol < mine.protocol_min || mine.protocol < theirs.protocol_min {
        return Err(HandshakeRejection::fatal(format!(
            "{} runs Skep {} with cluster protocol version {}, and {} runs Skep {} with version \
             {}; upgrade one release at a time",
            mine.name, mine.version, mine.protocol, theirs.name, theirs.version, theirs.protocol
        )));
    }
    if mine.cluster_id != theirs.cluster_id {
        return Err(HandshakeRejection::fatal(format!(
            "{} belongs to the cluster '{}', and {} to the cluster '{}'; correct --cluster-id or the addresses \
             of the other nodes",
            mine.name, mine.cluster_id, theirs.name, theirs.cluster_id
        )));
    }
    check_identity(mine, theirs)?;
    check_shape(mine, theirs)
}

fn check_identity(mine: &Hello, theirs: &Hello) -> Result<(), HandshakeRejection> {
    if mine.name != theirs.name || matches!(mine.name, NodeName::Gateway(_)) {
        return Ok(());
    }
    if mine.incarnation == theirs.incarnation {
        return Err(HandshakeRejection::fatal(format!(
            "{} has connected to itself: --peers lists its address for another node",
            mine.name
        )));
    }
    Err(taken(theirs.name, &mine.address))
}

/// The rejection of a duplicate node id.
pub(crate) fn taken(name: NodeName, address: &str) -> HandshakeRejection {
    HandshakeRejection::fatal(format!(
        "duplicate node id: {name} is already at {address}; every broker needs a unique --node-id"
    ))
}

/// Nodes with the same version of the configuration must have the same configuration.
fn check_shape(mine: &Hello, theirs: &Hello) -> Result<(), HandshakeRejection> {
    if mine.config_version == 0 || mine.config_version != theirs.config_version {
        return Ok(());
    }
    if !mine.claim().is_comparable(&theirs.claim()) {
        return Ok(());
    }
    let differ = |what: &str, flag: &str, mine_is: u32, theirs_is: u32| {
        Err(HandshakeRejection::fatal(format!(
            "{} has {what} {mine_is}, and {} has {theirs_is}; start every broker with the same {flag}",
            mine.name, theirs.name
        )))
    };
    if mine.members != theirs.members {
        return Err(HandshakeRejection::fatal(format!(
            "{} and {} do not have the same brokers in their configuration; start every broker with the same \
             --peers",
            mine.name, theirs.name
        )));
    }
    if mine.partition_count != theirs.partition_count {
        return differ(
            "a partition count of",
            "--partitions",
            mine.partition_count,
            theirs.partition_count,
        );
    }
    if mine.replication_factor != theirs.replication_factor {
        return differ(
            "a replication factor of",
            "--replication-factor",
            mine.replication_factor,
            theirs.replication_factor,
        );
    }
    Ok(())
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::network::frame::{ConnectionPurpose, PROTOCOL_VERSION, PROTOCOL_VERSION_MIN};

    pub(crate) fn hello(id: u32) -> Hello {
        Hello {
            protocol: PROTOCOL_VERSION,
            protocol_min: PROTOCOL_VERSION_MIN,
            version: "1".to_owned(),
            cluster_id: "c".to_owned(),
            name: NodeName::Broker(id),
            incarnation: u64::from(id) + 1,
            purpose: ConnectionPurpose::Link,
            address: format!("host-{id}:1"),
            client_address: String::new(),
            zone: None,
            config_version: 1,
            partition_count: 3,
            replication_factor: 3,
            members: 7,
            levels: crate::features::FeatureLevels::LEGACY,
            destination: None,
            claim: None,
            progress: Default::default(),
            link_silence: None,
            protection: skep_broker_api::Protection::Open,
        }
    }

    fn refused(change: impl FnOnce(&mut Hello)) -> String {
        let mut theirs = hello(1);
        change(&mut theirs);
        let refusal = check(&hello(0), &theirs).unwrap_err();
        assert!(refusal.fatal);
        refusal.reason
    }

    #[test]
    fn who_does_not_fit_is_refused_with_what_to_do() {
        assert_eq!(check(&hello(0), &hello(1)), Ok(()));
        assert!(refused(|it| it.cluster_id = "d".to_owned()).contains("--cluster-id"));
        assert!(refused(|it| it.protocol = PROTOCOL_VERSION_MIN - 1).contains("one release"));
        assert!(refused(|it| it.protocol_min = PROTOCOL_VERSION + 1).contains("one release"));
        assert!(refused(|it| it.replication_factor = 2).contains("--replication-factor"));
        assert!(refused(|it| it.members = 2).contains("--peers"));
        assert!(refused(|it| it.partition_count = 2).contains("--partitions"));
        assert!(refused(|it| it.name = NodeName::Broker(0)).contains("--node-id"));
        let itself = refused(|it| {
            it.name = NodeName::Broker(0);
            it.incarnation = 1;
        });
        assert!(itself.contains("itself"), "{itself}");
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_peer_gets_heartbeats_while_the_only_network_thread_has_work_for_the_disk() {
        use skep_env::Network;
        let (network, silence) = (skep_env::TcpNetwork, Duration::from_secs(60));
        let mut listener = network.listen("127.0.0.1:0").await.unwrap();
        let dialled = network.connect(&listener.local_address()).await.unwrap();
        let (finish, finished) = oneshot::channel();
        let slow = task::spawn(with_heartbeats(dialled, || finished.blocking_recv()));
        let mut accepted = listener.accept().await.unwrap();
        for _ in 0..2 {
            expect_confirmation(&mut accepted, silence).await.unwrap();
        }
        finish.send(7).unwrap();
        assert!(matches!(slow.await.unwrap(), (Ok(7), Ok(_))));
    }

    #[test]
    fn another_version_of_the_configuration_may_differ() {
        let mut later = hello(1);
        later.config_version = 2;
        later.partition_count = 6;
        assert_eq!(check(&hello(0), &later), Ok(()));
        let mut new = hello(1);
        (new.config_version, new.partition_count) = (0, 0);
        assert_eq!(check(&hello(0), &new), Ok(()));
    }
}
