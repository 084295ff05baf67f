//! An IMAP connection: frames the responses, which `imap-proto` parses.
//!
//! `async-imap` does not fit: it ignores a failed FETCH, STORE or SEARCH, sends no literals, allocates up to 512 MB
//! for a response, and traces passwords.

use imap_proto::Response;
use skep_http::tls::Stream;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};

use super::account::Encryption;
use super::{Account, Command, disconnected, in_time, no_starttls};
use crate::egress::Egress;
use crate::failure::Failure;
use crate::limits::{MAIL_ERROR_CHARS_MAX, MAIL_RESPONSE_BYTES_MAX};

/// The error code of a command that the server has refused.
const REFUSED: &str = "IMAP_REFUSED";

pub(super) struct Connection<S = Box<dyn Stream>> {
    stream: BufReader<S>,
    commands: u64,
}

/// The outcome of a command.
pub(super) struct Reply {
    name: &'static str,
    /// The last line, without its tag.
    pub(super) status: String,
    pub(super) responses: Vec<Response<'static>>,
}

impl Reply {
    pub(super) fn is_ok(&self) -> bool {
        self.status.get(..2).is_some_and(|it| it.eq_ignore_ascii_case("OK"))
    }

    pub(super) fn checked(self) -> Result<Self, Failure> {
        if self.is_ok() {
            return Ok(self);
        }
        let message = format!("the mail server refused {}: {}", self.name, self.status);
        Err(Failure::retryable(REFUSED, message))
    }
}

pub(super) fn unexpected(what: &str) -> Failure {
    Failure::no_response(format!("the mail server sent {what}"))
}

/// The length of the literal that a line announces.
fn literal(line: &[u8]) -> Option<usize> {
    let line = line.strip_suffix(b"}\r\n")?;
    let start = line.iter().rposition(|it| *it == b'{')? + 1;
    str::from_utf8(&line[start..]).ok()?.parse().ok()
}

impl Connection {
    /// Connects, with the encryption of the account. It does not log in.
    pub(super) async fn open(egress: &Egress, account: &Account) -> Result<Self, Failure> {
        let mut socket = egress.connect(&account.host, account.port).await?;
        if account.encryption == Encryption::StartTls {
            // Its buffer ends with it, so nothing that arrived in plain text is taken for encrypted.
            let mut plain = Connection::new(&mut socket);
            plain.greeting().await?;
            if !plain.exchange(Command::new("STARTTLS"), 0).await?.is_ok() {
                return Err(no_starttls());
            }
        }
        let stream: Box<dyn Stream> = match account.encryption {
            Encryption::None => Box::new(socket),
            _ => Box::new(egress.secure(&account.host, socket).await?),
        };
        let mut connection = Self::new(stream);
        if account.encryption != Encryption::StartTls {
            connection.greeting().await?;
        }
        Ok(connection)
    }

    /// Runs a command that has to succeed.
    pub(super) async fn run(&mut self, command: Command) -> Result<Reply, Failure> {
        self.exchange(command, 0).await?.checked()
    }
}

impl<S: Stream> Connection<S> {
    fn new(stream: S) -> Self {
        Self { stream: BufReader::new(stream), commands: 0 }
    }

    /// PREAUTH is refused too, because it would rule out STARTTLS.
    async fn greeting(&mut self) -> Result<(), Failure> {
        let line = in_time(0, self.read(MAIL_RESPONSE_BYTES_MAX)).await?;
        if line.get(..4).is_some_and(|it| it.eq_ignore_ascii_case(b"* OK")) {
            return Ok(());
        }
        Err(unexpected(&format!("no IMAP greeting, but: {}", excerpt(&line))))
    }

    /// Runs a command whose responses may have a mail of `mail_bytes`. After an error, the connection is unusable.
    pub(super) async fn exchange(
        &mut self,
        command: Command,
        mail_bytes: usize,
    ) -> Result<Reply, Failure> {
        self.commands += 1;
        let (name, tag) = (command.name, format!("s{} ", self.commands));
        let mut parts = command.parts(&tag).into_iter();
        let (mut responses, mut budget) = (Vec::new(), MAIL_RESPONSE_BYTES_MAX + mail_bytes);
        in_time(mail_bytes, async {
            self.write(parts.next()).await?;
            loop {
                let bytes = self.read(budget).await?;
                budget = budget.saturating_sub(bytes.len() + size_of::<Response<'_>>());
                if let Some(status) = bytes.strip_prefix(tag.as_bytes()) {
                    return Ok(Reply { name, status: excerpt(status), responses });
                } else if bytes.starts_with(b"+") {
                    self.write(parts.next()).await?;
                } else {
                    responses.extend(parse(&bytes)?);
                }
            }
        })
        .await
    }

    async fn write(&mut self, part: Option<String>) -> Result<(), Failure> {
        let part = part.ok_or_else(|| unexpected("an unexpected continuation request"))?;
        self.stream.write_all(part.as_bytes()).await.map_err(disconnected)?;
        self.stream.flush().await.map_err(disconnected)
    }

    /// One response with its literals.
    async fn read(&mut self, bytes_max: usize) -> Result<Vec<u8>, Failure> {
        let too_large = || unexpected(&format!("more than {bytes_max} bytes in a response"));
        let (mut stream, mut bytes) = ((&mut self.stream).take(bytes_max as u64), Vec::new());
        loop {
            let start = bytes.len();
            stream.read_until(b'\n', &mut bytes).await.map_err(disconnected)?;
            if !bytes[start..].ends_with(b"\n") {
                let closed = || disconnected(std::io::ErrorKind::UnexpectedEof.into());
                return Err(if stream.limit() == 0 { too_large() } else { closed() });
            }
            match literal(&bytes[start..]).filter(|_| bytes.starts_with(b"*")) {
                None => return Ok(bytes),
                Some(length) if length as u64 > stream.limit() => return Err(too_large()),
                Some(length) => {
                    let start = bytes.len();
                    bytes.resize(start + length, 0);
                    stream.read_exact(&mut bytes[start..]).await.map_err(disconnected)?;
                }
            }
        }
    }
}

/// `None` for a response of an unknown extension.
fn parse(bytes: &[u8]) -> Result<Option<Response<'static>>, Failure> {
    let mut words = bytes.split(u8::is_ascii_whitespace).take(3);
    match Response::parse(bytes) {
        Ok((_, response)) => Ok(Some(response.into_owned())),
        Err(_) if words.any(|it| it == b"FETCH" || it == b"SEARCH") => {
            Err(unexpected("a malformed response"))
        }
        Err(_) => Ok(None),
    }
}

fn excerpt(line: &[u8]) -> String {
    let text = String::from_utf8_lossy(line);
    text.trim().chars().filter(|it| !it.is_control()).take(MAIL_ERROR_CHARS_MAX).collect()
}
