//! Submits a mail with lettre, over a connection from the egress guard.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};

use lettre::address::Envelope;
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, Mechanism};
use lettre::transport::smtp::client::{AsyncSmtpConnection, AsyncTokioStream};
use lettre::transport::smtp::commands::Starttls;
use lettre::transport::smtp::extension::ClientId;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;

use super::account::Encryption;
use super::{Account, disconnected, in_time, no_starttls};
use crate::egress::Egress;
use crate::failure::Failure;

/// A rejected recipient fails the call before anything is sent.
pub(crate) async fn send(
    egress: &Egress,
    account: &Account,
    envelope: &Envelope,
    source: &[u8],
) -> Result<(), Failure> {
    let mut connection = in_time(0, open(egress, account)).await?;
    in_time(source.len(), async { connection.send(envelope, source).await.map_err(failure) })
        .await?;
    // The mail is accepted, so a failure must not repeat it.
    let _ = in_time(0, async { connection.quit().await.map_err(failure) }).await;
    Ok(())
}

/// The code is the server's reply code.
fn failure(error: Error) -> Failure {
    let message = format!("SMTP failed: {error}");
    match error.status() {
        Some(code) => Failure {
            is_throttled: error.is_transient(),
            ..Failure::retryable(&code.to_string(), message)
        },
        None if error.is_client() => message.into(),
        None => Failure::no_response(message),
    }
}

async fn greet(stream: Box<dyn AsyncTokioStream>) -> Result<AsyncSmtpConnection, Failure> {
    let greeted = AsyncSmtpConnection::connect_with_transport(stream, &ClientId::default()).await;
    greeted.map_err(|error| {
        let is_other_protocol = error.is_response();
        let mut failed = failure(error);
        if is_other_protocol {
            failed.message +=
                "; the server's greeting is not SMTP: check the port, usually 587, 465 or 25";
        }
        failed
    })
}

async fn open(egress: &Egress, account: &Account) -> Result<AsyncSmtpConnection, Failure> {
    let socket = egress.connect(&account.host, account.port).await?;
    let stream: Box<dyn AsyncTokioStream> = match account.encryption {
        Encryption::None => Box::new(socket),
        Encryption::Implicit => {
            Box::new(Secured { greeting: b"", stream: egress.secure(&account.host, socket).await? })
        }
        Encryption::StartTls => {
            let stream = egress.secure(&account.host, start_tls(socket).await?).await?;
            Box::new(Secured { greeting: b"220 ready\r\n", stream })
        }
    };
    let mut connection = greet(stream).await?;
    if let Some((username, password)) = account.login.clone() {
        let mechanisms = [Mechanism::Plain, Mechanism::Login];
        if connection.server_info().get_auth_mechanism(&mechanisms).is_none() {
            return Err("the SMTP server offers neither AUTH PLAIN nor LOGIN; use TLS, or set \
                        authentication.type to noAuth"
                .into());
        }
        connection
            .auth(&mechanisms, &Credentials::new(username, password))
            .await
            .map_err(failure)?;
    }
    Ok(connection)
}

/// lettre does not return its stream, so it negotiates on a duplicate. What it has buffered in plain text is dropped.
async fn start_tls(socket: TcpStream) -> Result<TcpStream, Failure> {
    let socket = socket.into_std().map_err(disconnected)?;
    let duplicate = socket.try_clone().and_then(TcpStream::from_std).map_err(disconnected)?;
    let mut plain = greet(Box::new(duplicate)).await?;
    if !plain.can_starttls() {
        return Err(no_starttls());
    }
    plain.command(Starttls).await.map_err(failure)?;
    drop(plain);
    TcpStream::from_std(socket).map_err(disconnected)
}

/// A TLS stream for lettre.
#[derive(Debug)]
struct Secured {
    /// Read first. lettre expects a greeting, which the server does not repeat after STARTTLS.
    greeting: &'static [u8],
    stream: TlsStream<TcpStream>,
}

impl AsyncTokioStream for Secured {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.stream.get_ref().0.peer_addr()
    }
}

impl AsyncRead for Secured {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.greeting.is_empty() {
            Pin::new(&mut self.stream).poll_read(context, buffer)
        } else {
            Pin::new(&mut self.greeting).poll_read(context, buffer)
        }
    }
}

impl AsyncWrite for Secured {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mail::testing::{Script, egress};

    const HELLO: [&str; 3] = ["S 220 test", "C EHLO [127.0.0.1]", "S 250-test"];

    async fn outcome(encryption: Encryption, lines: &[&str]) -> Result<(), Failure> {
        let script = Script::start(&[&HELLO, lines].concat()).await;
        let account = Account { encryption, ..script.account.clone() };
        let envelope = Envelope::new("a@a.test".parse().ok(), vec!["b@b.test".parse().unwrap()]);
        let outcome = send(&egress(), &account, &envelope.unwrap(), b"A: b\r\n\r\n.\r\n").await;
        script.finish().await;
        outcome
    }

    #[tokio::test]
    async fn the_greeting_of_another_protocol_suggests_a_wrong_port() {
        let script = Script::start(&["S * OK IMAP4rev1"]).await;
        let failure = open(&egress(), &script.account).await.map(drop).unwrap_err();
        assert!(failure.message.contains("check the port"), "{}", failure.message);
    }

    #[tokio::test]
    async fn no_password_is_sent_without_starttls() {
        let absent = outcome(Encryption::StartTls, &["S 250 AUTH PLAIN"]).await;
        assert!(absent.unwrap_err().message.contains("STARTTLS"));
        let lines = ["S 250-AUTH PLAIN", "S 250 STARTTLS", "C STARTTLS", "S 454 not now"];
        let refused = outcome(Encryption::StartTls, &lines).await;
        assert_eq!(refused.unwrap_err().code.as_deref(), Some("454"));
    }

    #[tokio::test]
    async fn a_mail_counts_as_sent_once_the_server_has_accepted_it() {
        let start = [
            "S 250 AUTH PLAIN",
            "C AUTH PLAIN AGFkYQBzZWNyZXQ=",
            "S 235 ok",
            "C MAIL FROM:<a@a.test>",
            "S 250 ok",
            "C RCPT TO:<b@b.test>",
        ];
        let rejected = [&start[..], &["S 550 no such user", "C QUIT", "S 221 bye"]].concat();
        let failure = outcome(Encryption::None, &rejected).await.unwrap_err();
        assert_eq!(failure.code.as_deref(), Some("550"));
        let data = ["S 250 ok", "C DATA", "S 354 go", "C A: b", "C ", "C ..", "C .", "S 250 ok"];
        let accepted = [&start[..], &data, &["C QUIT", "S 421 no", "C QUIT", "S 421 no"]].concat();
        outcome(Encryption::None, &accepted).await.unwrap();
    }
}
