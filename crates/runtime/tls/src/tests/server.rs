//! Handshakes on an API port.

use std::sync::Arc;

use rustls::ClientConfig;
use rustls::sign::SingleCertAndKey;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsConnector;

use super::*;
use crate::failure::explain;
use crate::trust::Verifier;
use crate::{ClientAuth, ServerTls, ServerTlsSettings};

fn server(folder: &Folder) -> ServerTls {
    let client_auth = Some(ClientAuth { ca: folder.path("api-ca.crt"), is_required: false });
    let settings = ServerTlsSettings { key_pair: folder.pair("server"), client_auth };
    ServerTls::load("rest", &settings).unwrap()
}

#[tokio::test]
async fn a_rejected_client_gets_the_alert_although_it_has_sent_its_request() {
    let folder = Folder::generated();
    let (tls, listener) = (server(&folder), TcpListener::bind("127.0.0.1:0").await.unwrap());
    let address = listener.local_addr().unwrap();
    for (stem, is_accepted) in [("client-worker", true), ("node-a", false)] {
        let key = SingleCertAndKey::from(folder.pair(stem).load().unwrap().key);
        #[expect(deprecated, reason = "Skep uses ring")]
        let config = ClientConfig::builder()
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(Verifier::new(|_| Ok(()))))
            .with_client_cert_resolver(Arc::new(key));
        let client = async {
            let stream = TcpStream::connect(address).await?;
            let connector = TlsConnector::from(Arc::new(config));
            let mut stream = connector.connect(address.ip().into(), stream).await?;
            stream.write_all(&[0; 20_000]).await?;
            stream.read_u8().await
        };
        let server = async {
            let (stream, peer) = listener.accept().await.unwrap();
            let mut stream = tls.accept(stream, peer).await?;
            stream.write_u8(1).await.unwrap();
            Some(stream)
        };
        let (response, stream) = tokio::join!(client, server);
        assert_eq!((response.is_ok(), stream.is_some()), (is_accepted, is_accepted));
        if let Err(error) = response {
            assert!(explain(&error).is_some_and(|it| it.contains("rejected")), "{error}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_silent_client_times_out() {
    let (tls, (_client, stream)) = (server(&Folder::generated()), tokio::io::duplex(64));
    assert!(tls.accept(stream, ([127, 0, 0, 1], 1).into()).await.is_none());
}
