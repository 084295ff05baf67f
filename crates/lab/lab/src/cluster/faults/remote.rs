//! Fault points of a remote cluster, reached through its nodes' management ports.

use skep_env::fault::{FaultSpec, NODE_ANY};
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use super::GATEWAY;
use super::node::{self, NodePort};

/// The nodes behind the ports, by their names in fault specifications. All gateways share one name.
#[derive(Debug)]
pub struct Remote {
    pub(super) nodes: Vec<NodePort>,
    /// Whether the ports are those of all running pods of a release, instead of given by the user.
    is_discovered: bool,
}

impl Remote {
    /// Queries each node's name.
    ///
    /// # Errors
    /// When a node does not respond, has no fault points, or rejects the token.
    pub fn find(addresses: &[Server], token: &str) -> Result<Self, Failure> {
        let named = addresses.iter().map(|address| {
            let (name, token) = (address.to_string(), token.to_owned());
            let port = NodePort { name, address: address.clone(), token, process: None };
            let name = node::own_name(&port)?;
            Ok(NodePort { name, ..port })
        });
        Ok(Self { nodes: named.collect::<Result<_, Failure>>()?, is_discovered: false })
    }

    /// Marks the nodes as the running pods of a release.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn discovered(self) -> Self {
        Self { is_discovered: true, ..self }
    }

    /// The port of `node`, or for a message fault that of the sender, or of a receiving gateway.
    pub(super) fn locate(&self, node: Option<&str>, spec: &FaultSpec) -> Result<NodePort, Failure> {
        let (from, to) = (spec.from.as_deref().unwrap_or(""), spec.to.as_deref().unwrap_or(""));
        match node {
            Some(node) => self.port(node),
            None if !spec.fault.is_of_messages() => {
                Err(Failure::Usage(format!("{} requires --node", spec.fault.name())))
            }
            None if to == GATEWAY || from == NODE_ANY => self.port(to),
            None => self.port(from),
        }
    }

    pub(super) fn port(&self, name: &str) -> Result<NodePort, Failure> {
        let found = self.nodes.iter().find(|node| node.name == name).cloned();
        found.ok_or_else(|| {
            let known: Vec<&str> = self.nodes.iter().map(|node| node.name.as_str()).collect();
            if self.is_discovered {
                return Failure::guided(
                    4,
                    format!("the fault must be armed on {name}, which has no running pod"),
                    &format!("The running nodes are: {}.", known.join(", ")),
                );
            }
            Failure::guided(
                2,
                format!(
                    "the fault must be armed on {name}, which is behind none of the given \
                     management ports ({})",
                    known.join(", ")
                ),
                "Add its management port: --management HOST:9600,HOST2:9600. Messages are dropped \
                 at the sender, so with --one-direction the port of the first node is enough.",
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Read, Write};
    use std::net::TcpListener;
    use std::sync::mpsc;
    use std::time::Duration;

    use serde_json::{Value, json};

    use super::*;
    use crate::cluster::faults::{Faults, Which};

    /// A node of this name that takes every fault; it tells of what was armed there.
    fn node(name: &'static str) -> (Server, mpsc::Receiver<Value>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let (tell, told) = mpsc::channel();
        std::thread::spawn(move || {
            let mut armed: Vec<Value> = Vec::new();
            for stream in listener.incoming() {
                let mut stream = stream.unwrap();
                let mut reader = BufReader::new(stream.try_clone().unwrap());
                let (mut head, mut length) = (String::new(), 0);
                loop {
                    let mut line = String::new();
                    reader.read_line(&mut line).unwrap();
                    if let Some(text) = line.to_ascii_lowercase().strip_prefix("content-length:") {
                        length = text.trim().parse().unwrap();
                    }
                    if line.trim().is_empty() {
                        break;
                    }
                    head.push_str(&line);
                }
                let mut body = vec![0; length];
                reader.read_exact(&mut body).unwrap();
                let answer = if head.starts_with("POST") {
                    let spec: Value = serde_json::from_slice(&body).unwrap();
                    let _ = tell.send(spec.clone());
                    armed.push(status(&format!("drop-{}", armed.len()), spec));
                    armed.last().cloned().unwrap()
                } else if head.starts_with("DELETE") {
                    armed.pop().unwrap()
                } else {
                    json!({ "node": name, "faults": armed })
                };
                let text = answer.to_string();
                let answer = format!(
                    "HTTP/1.1 200 OK\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{text}",
                    text.len()
                );
                stream.write_all(answer.as_bytes()).unwrap();
            }
        });
        (address.into(), told)
    }

    fn status(id: &str, spec: Value) -> Value {
        let spec: FaultSpec = serde_json::from_value(spec).unwrap();
        json!(skep_env::fault::FaultStatus {
            id: id.to_owned(),
            text: "a cut".to_owned(),
            spec,
            remaining_ms: 1,
            hits: 0,
            spent: false,
        })
    }

    #[test]
    fn a_cut_is_made_at_who_sends_and_healed_by_kind() {
        let ((one, first), (two, second), (three, third)) =
            (node("broker-0"), node("broker-1"), node("gateway"));
        let remote = Faults::Remote(Remote::find(&[one, two, three], "token").unwrap());
        assert_eq!(remote.brokers().unwrap(), ["broker-0", "broker-1"]);
        let minute = Duration::from_secs(60);
        let made =
            remote.block(&["broker-0".to_owned()], &["broker-1".to_owned()], true, minute).unwrap();
        assert_eq!(made.len(), 2);
        assert_eq!(first.recv().unwrap()["to"], "broker-1");
        assert_eq!(second.recv().unwrap()["to"], "broker-0");
        let gateway = remote.gateway().unwrap();
        assert_eq!(
            remote.block(&[gateway], &["broker-1".to_owned()], true, minute).unwrap().len(),
            2
        );
        assert_eq!(third.recv().unwrap()["from"], "gateway");
        assert_eq!(third.recv().unwrap()["from"], "broker-1");
        assert_eq!(remote.heal(true).unwrap().len(), 2);
        assert_eq!(remote.heal(false).unwrap().len(), 2);
        assert_eq!(remote.clear(&Which::All).unwrap().len(), 0);
    }

    #[test]
    fn a_node_that_nobody_named_is_an_error_and_leaves_nothing() {
        let (one, _first) = node("broker-0");
        let remote = Faults::Remote(Remote::find(&[one], "token").unwrap());
        let minute = Duration::from_secs(60);
        let failure = remote
            .block(&["broker-0".to_owned()], &["broker-1".to_owned()], true, minute)
            .unwrap_err();
        assert!(failure.text().contains("must be armed on broker-1"), "{}", failure.text());
        assert_eq!(remote.clear(&Which::All).unwrap().len(), 0, "it was undone");
        assert_eq!(
            remote
                .block(&["broker-0".to_owned()], &["broker-1".to_owned()], false, minute)
                .unwrap()
                .len(),
            1
        );
    }
}
