//! Many concurrent POST requests from one thread.
//!
//! `Http` needs a thread for each request in flight, and xtask is not optimised: its client would take more CPU time than
//! the server. This one reads only responses with a `Content-Length`.

use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::time::{Duration, Instant};

use super::limits::REQUEST_TIMEOUT;

/// Requests in flight, as in the other throughput benchmarks.
const CONNECTIONS: usize = 128;

/// Pause before requests that backpressure has rejected are sent again.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

/// Connections that were unused for longer are replaced: the server closes them after 75 s.
const IDLE_MAX: Duration = Duration::from_secs(30);

/// A path and a JSON body.
pub(super) type Post = (String, String);

/// Keep-alive connections to a port on loopback.
pub(super) struct Pool {
    port: u16,
    connections: Vec<BufReader<TcpStream>>,
    /// When all of them last had a request, or were opened.
    used: Option<Instant>,
}

impl Pool {
    pub(super) fn to(port: u16) -> Self {
        Self { port, connections: Vec::new(), used: None }
    }

    fn reconnect_if_idle(&mut self) -> Result<(), String> {
        if self.used.is_some_and(|it| it.elapsed() < IDLE_MAX) {
            return Ok(());
        }
        let port = self.port;
        let connect = |_| {
            let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
            stream.set_nodelay(true)?;
            stream.set_read_timeout(Some(REQUEST_TIMEOUT))?;
            Ok(BufReader::new(stream))
        };
        let connections: std::io::Result<_> = (0..CONNECTIONS).map(connect).collect();
        self.connections =
            connections.map_err(|error| format!("cannot connect to port {port}: {error}"))?;
        self.used = Some(Instant::now());
        Ok(())
    }

    /// The bodies of the responses, in the order of the requests. Only backpressure is retried, which has no effect.
    pub(super) fn post_all(&mut self, posts: &[Post]) -> Result<Vec<String>, String> {
        let mut bodies = vec![String::new(); posts.len()];
        let mut pending: Vec<usize> = (0..posts.len()).collect();
        let started = Instant::now();
        loop {
            pending = self.attempt(posts, &pending, &mut bodies)?;
            let Some(&first) = pending.first() else { return Ok(bodies) };
            if started.elapsed() > REQUEST_TIMEOUT {
                return Err(format!(
                    "POST {} is still rejected: {}",
                    posts[first].0, bodies[first]
                ));
            }
            std::thread::sleep(RETRY_PAUSE);
        }
    }

    /// Sends each pending request once, and returns those that backpressure has rejected.
    fn attempt(
        &mut self,
        posts: &[Post],
        pending: &[usize],
        bodies: &mut [String],
    ) -> Result<Vec<usize>, String> {
        self.reconnect_if_idle()?;
        if pending.len() >= CONNECTIONS {
            self.used = Some(Instant::now());
        }
        let (mut unsent, mut rejected) = (pending.iter().copied(), Vec::new());
        let mut in_flight = VecDeque::new();
        let failed = |index: usize, error| format!("POST {}: {error}", posts[index].0);
        for (connection, index) in self.connections.iter_mut().zip(&mut unsent) {
            send(connection.get_mut(), &posts[index]).map_err(|it| failed(index, it))?;
            in_flight.push_back((connection, index));
        }
        while let Some((connection, index)) = in_flight.pop_front() {
            let (status, body) = receive(connection).map_err(|it| failed(index, it))?;
            match status {
                200..300 => {}
                429 | 503 if body.contains("RESOURCE_EXHAUSTED") => rejected.push(index),
                _ => return Err(failed(index, format!("{status}: {body}"))),
            }
            bodies[index] = body;
            if let Some(next) = unsent.next() {
                send(connection.get_mut(), &posts[next]).map_err(|it| failed(next, it))?;
                in_flight.push_back((connection, next));
            }
        }
        Ok(rejected)
    }
}

fn send(stream: &mut TcpStream, (path, body): &Post) -> Result<(), String> {
    let request = format!(
        "POST {path} HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-type: application/json\r\n\
         content-length: {}\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(request.as_bytes()).map_err(|error| error.to_string())
}

/// The status and the body of the next response.
fn receive(reader: &mut impl BufRead) -> Result<(u16, String), String> {
    let mut line = String::new();
    let mut read_line = |line: &mut String| {
        line.clear();
        match reader.read_line(line) {
            Ok(0) => Err("the server has closed the connection".to_owned()),
            read => read.map(drop).map_err(|error| error.to_string()),
        }
    };
    read_line(&mut line)?;
    let status = line.strip_prefix("HTTP/1.1 ").and_then(|it| it.get(..3)?.parse().ok());
    let status = status.ok_or_else(|| format!("no status line: {line}"))?;
    let mut length = (status == 204).then_some(0);
    while line != "\r\n" {
        read_line(&mut line)?;
        if let Some(value) = line.strip_prefix("content-length: ") {
            length = value.trim_end().parse().ok();
        }
    }
    let mut body = vec![0; length.ok_or("the response has no content-length")?];
    Read::read_exact(reader, &mut body).map_err(|error| error.to_string())?;
    Ok((status, String::from_utf8(body).map_err(|error| error.to_string())?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_response_ends_after_its_length() {
        let mut bytes =
            &b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}HTTP/1.1 204 No Content\r\n\r\n\
                           HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n"[..];
        assert_eq!(receive(&mut bytes), Ok((200, "{}".to_owned())));
        assert_eq!(receive(&mut bytes), Ok((204, String::new())));
        assert!(receive(&mut bytes).unwrap_err().contains("no content-length"));
        assert!(receive(&mut bytes).unwrap_err().contains("closed"));
    }
}
