//! Mutual TLS between nodes.

use std::io;

use bytes::Bytes;
use skep_env::net::{Connection, Listener};
use skep_env::{Network, TcpNetwork};
use tokio::net::TcpStream;

use super::*;
use crate::ClusterMode::{Prefer, Require};
use crate::limits::CLUSTER_HANDSHAKES_MAX;
use crate::{ClusterTlsSettings, TlsNetwork};

fn settings(key_pair: KeyPairFiles, ca: PathBuf) -> ClusterTlsSettings {
    ClusterTlsSettings { mode: Require, key_pair, ca, name: None, client_cas: Vec::new() }
}

fn node(folder: &Folder, stem: &str) -> ClusterTlsSettings {
    settings(folder.pair(stem), folder.path("cluster-ca.crt"))
}

fn load(settings: &ClusterTlsSettings) -> TlsNetwork {
    TlsNetwork::load(settings).unwrap()
}

async fn echo(mut listener: Box<dyn Listener>) {
    while let Ok(Connection { mut sender, mut receiver, .. }) = listener.accept().await {
        let mut frames = Vec::new();
        while receiver.receive(&mut frames).await.is_ok() && sender.send(&mut frames).await.is_ok()
        {
        }
    }
}

async fn round_trip(network: &dyn Network, address: &str, frame: Bytes) -> io::Result<()> {
    let mut connection = network.connect(address).await?;
    let mut frames = vec![frame.clone()];
    connection.sender.send(&mut frames).await?;
    connection.receiver.receive(&mut frames).await?;
    assert!(frames == [frame]);
    Ok(())
}

/// Sends a frame to a listener of `to`, and receives it back.
async fn exchange(from: &dyn Network, to: &dyn Network) -> Result<(), String> {
    let listener = to.listen("127.0.0.1:0").await.unwrap();
    let address = listener.local_address();
    let server = tokio::spawn(echo(listener));
    let outcome = round_trip(from, &address, Bytes::from_static(b"hello")).await;
    server.abort();
    outcome.map_err(|error| error.to_string())
}

#[tokio::test]
async fn neighbouring_modes_connect_in_both_directions() {
    let folder = Folder::generated();
    let prefer = load(&ClusterTlsSettings { mode: Prefer, ..node(&folder, "node-a") });
    let require = load(&node(&folder, "node-b"));
    let pairs: [(&dyn Network, &dyn Network); 4] =
        [(&TcpNetwork, &prefer), (&prefer, &prefer), (&prefer, &require), (&require, &require)];
    for (a, b) in pairs {
        assert_eq!((exchange(a, b).await, exchange(b, a).await), (Ok(()), Ok(())), "{a:?} {b:?}");
    }
    assert_error(exchange(&TcpNetwork, &require).await, "the peer requires TLS");
    assert_error(exchange(&require, &TcpNetwork).await, "--cluster-tls off");
}

#[tokio::test]
async fn silent_connections_delay_nobody_and_large_frames_arrive() {
    let network = load(&node(&Folder::generated(), "node-a"));
    let listener = network.listen("127.0.0.1:0").await.unwrap();
    let address = listener.local_address();
    tokio::spawn(echo(listener));
    let mut silent = Vec::new();
    for _ in 0..CLUSTER_HANDSHAKES_MAX + 10 {
        silent.push(TcpStream::connect(&address).await.unwrap());
    }
    round_trip(&network, &address, vec![7; 8_000_000].into()).await.unwrap();
}

#[tokio::test]
async fn dropping_one_half_closes_the_connection() {
    let network = load(&node(&Folder::generated(), "node-a"));
    let mut listener = network.listen("127.0.0.1:0").await.unwrap();
    let address = listener.local_address();
    let (here, there) = tokio::join!(network.connect(&address), listener.accept());
    let Connection { sender, receiver: _receiver, .. } = here.unwrap();
    drop(sender);
    let error = there.unwrap().receiver.receive(&mut Vec::new()).await.unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof);
}

#[tokio::test]
async fn a_ca_is_rotated_without_a_restart() {
    let (old, new) = (Folder::generated(), Folder::generated());
    let (old_ca, new_ca) = (old.read("cluster-ca.crt"), new.read("cluster-ca.crt"));
    new.write("cluster-ca.crt", old_ca.clone() + &new_ca);
    let (a, b) = (load(&node(&old, "node-a")), load(&node(&new, "node-b")));
    let retired = load(&settings(old.pair("node-b"), new.path("cluster-ca.crt")));
    assert_error(exchange(&a, &b).await, "'CN=b' is issued by 'CN=Skep cluster CA");
    assert_error(exchange(&b, &a).await, "the peer rejected this node's certificate");
    let reload = || (0..2).for_each(|_| a.configs.check());

    old.write("cluster-ca.crt", old_ca + &new_ca);
    reload();
    assert_eq!((exchange(&a, &b).await, exchange(&b, &a).await), (Ok(()), Ok(())));

    // Too early: this node's own certificate would no longer be trusted.
    old.write("cluster-ca.crt", &new_ca);
    reload();
    assert_eq!(exchange(&retired, &a).await, Ok(()));

    old.write("node-a.crt", new.read("node-a.crt"));
    old.write("node-a.key", new.read("node-a.key"));
    reload();
    assert_eq!(exchange(&a, &b).await, Ok(()));
    assert_error(exchange(&retired, &a).await, "rejected this node's certificate");
}

#[tokio::test]
async fn prefer_falls_back_when_certificates_do_not_match() {
    let prefer = || {
        let folder = Folder::generated();
        load(&ClusterTlsSettings { mode: Prefer, ..node(&folder, "node-a") })
    };
    assert_eq!(exchange(&prefer(), &prefer()).await, Ok(()));
}

#[tokio::test]
async fn certificates_of_the_api_are_not_those_of_nodes() {
    let folder = Folder::generated();
    folder.write("all.crt", folder.read("cluster-ca.crt") + &folder.read("api-ca.crt"));
    let member = load(&settings(folder.pair("node-a"), folder.path("all.crt")));
    for (stem, usage) in [("client-worker", "serverAuth"), ("server", "clientAuth")] {
        let expected = format!("lacks the extended key usage {usage}");
        let mistaken = settings(folder.pair(stem), folder.path("all.crt"));
        assert_error(TlsNetwork::load(&mistaken), &expected);
        // Trusting its own certificate gets it past its own check, but not past another node's.
        folder.write("own.crt", folder.read("all.crt") + &folder.read(&format!("{stem}.crt")));
        let outsider = load(&settings(folder.pair(stem), folder.path("own.crt")));
        assert_error(exchange(&member, &outsider).await, &expected);
        assert_error(exchange(&outsider, &member).await, "rejected this node's certificate");
    }
}

const KEY: &str = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

/// A CA, and for each name a certificate without key usages, followed by that CA.
fn chains_by_openssl(names: &[(&str, &str)]) -> Folder {
    let folder = Folder::empty();
    folder.openssl(&format!("req -x509 {KEY} -subj /CN=ca -keyout ca.key -out ca.crt"));
    for (stem, name) in names {
        folder.write("extensions", format!("subjectAltName=DNS:{name}"));
        folder.openssl(&format!("req -new {KEY} -subj /CN={stem} -keyout {stem}.key -out request"));
        folder.openssl(
            "x509 -req -in request -CA ca.crt -CAkey ca.key -set_serial 1 -extfile extensions -out leaf",
        );
        folder.write(&format!("{stem}.crt"), folder.read("leaf") + &folder.read("ca.crt"));
    }
    folder
}

fn trusting_own_chain(folder: &Folder, stem: &str) -> ClusterTlsSettings {
    settings(folder.pair(stem), folder.pair(stem).certificate)
}

#[tokio::test]
async fn nodes_that_trust_their_own_chain_connect() {
    if !has_openssl() {
        return;
    }
    let folder = chains_by_openssl(&[("a", "a.example"), ("b", "b.example")]);
    folder.openssl("req -x509 -newkey rsa:2048 -nodes -subj /CN=all -keyout all.key -out all.crt");
    let [a, b, all] = ["a", "b", "all"].map(|stem| load(&trusting_own_chain(&folder, stem)));
    assert_eq!((exchange(&a, &b).await, exchange(&all, &all).await), (Ok(()), Ok(())));
    assert_error(exchange(&a, &all).await, "is a CA certificate that is not in");
}

#[tokio::test]
async fn a_ca_shared_with_clients_needs_a_node_name() {
    if !has_openssl() {
        return;
    }
    let names = [("a", "nodes.example"), ("b", "nodes.example"), ("worker", "worker.example")];
    let folder = chains_by_openssl(&names);
    let client_cas = vec![folder.path("ca.crt")];
    let shared = ClusterTlsSettings { client_cas, ..trusting_own_chain(&folder, "a") };
    assert_error(TlsNetwork::load(&shared), "set --cluster-tls-name");

    let a = load(&ClusterTlsSettings { name: Some("nodes.example".into()), ..shared });
    let [b, worker] = ["b", "worker"].map(|stem| load(&trusting_own_chain(&folder, stem)));
    assert_eq!(exchange(&b, &a).await, Ok(()));
    assert_error(exchange(&worker, &a).await, "rejected this node's certificate");
    assert_error(exchange(&a, &worker).await, "lacks the subject alternative name nodes.example");
}
