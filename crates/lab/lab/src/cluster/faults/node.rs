//! The fault-point back-end: a client for one node's management port.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use skep_client::Credentials;
use skep_env::fault::{FaultKind, FaultSpec, FaultStatus};
use skep_env::process::ProcessState;
use skep_rest_model::management::faults::Faults;
use skep_terminal::failure::Failure;
use skep_terminal::http::read_answer;
use skep_terminal::server::Server;

use super::{Backend, ClusterFault};
use crate::cluster::admin::LOOK_PAUSE;
use crate::cluster::routes::wait_until;
use crate::cluster::state::Process;
use crate::response::{reworded, typed};

/// Request timeout: a node responds from memory.
const TIMEOUT: Duration = Duration::from_secs(5);

/// How long a starting node may take to open its ports.
const START_MAX: Duration = Duration::from_secs(10);

/// The fault endpoint.
const PATH: &str = "/actuator/chaos/faults";

/// A node that was started with `--chaos`.
#[derive(Debug, Clone)]
pub struct NodePort {
    /// Its display name.
    pub name: String,
    /// Its management port.
    pub address: Server,
    /// The token for its fault endpoint.
    pub token: String,
    /// Its process, if local. Used to confirm that a fault has taken effect.
    pub process: Option<Process>,
}

/// Arms a fault and returns once it is in effect.
pub fn add(port: &NodePort, spec: &FaultSpec) -> Result<ClusterFault, Failure> {
    if port.process.is_some() {
        list_when_up(port)?;
    }
    let body = json!(spec).to_string();
    let answer = request(port, ("POST", PATH), Some(&body))?;
    let fault = read(port, answer)?;
    if let (FaultKind::Pause, Some(process)) = (spec.fault, port.process) {
        // The node responds before it stops. A short pause may be over before it is observed.
        let over = Instant::now() + Duration::from_millis(spec.ttl_ms) + TIMEOUT;
        wait_until(&format!("{} does not pause", port.name), || {
            Ok(process.identity().state() != ProcessState::Running || Instant::now() > over)
        })?;
    }
    Ok(fault)
}

/// The node's name in fault specifications.
pub fn own_name(port: &NodePort) -> Result<String, Failure> {
    let Faults { node, .. } = armed(port)?;
    node.ok_or_else(|| Failure::Local(format!("{} does not report its node name", port.name)))
}

/// The armed faults.
pub fn list(port: &NodePort) -> Result<Vec<ClusterFault>, Failure> {
    armed(port)?.faults.into_iter().map(|fault| read(port, fault)).collect()
}

fn armed(port: &NodePort) -> Result<Faults, Failure> {
    typed(&request(port, ("GET", PATH), None)?)
}

/// Like `list`, but waits for a starting node to open its ports. A node that has exited has no faults.
pub fn list_when_up(port: &NodePort) -> Result<Vec<ClusterFault>, Failure> {
    let began = Instant::now();
    loop {
        match list(port) {
            Err(Failure::Unreachable(_)) if began.elapsed() < START_MAX => {}
            answer => return answer,
        }
        if port.process.is_some_and(Process::has_ended) {
            return Ok(Vec::new());
        }
        std::thread::sleep(LOOK_PAUSE);
    }
}

/// Clears one fault; `None` if it has already ended.
pub fn clear(port: &NodePort, id: &str) -> Result<Option<ClusterFault>, Failure> {
    match request(port, ("DELETE", &format!("{PATH}/{id}")), None) {
        Ok(answer) => read(port, answer).map(Some),
        Err(Failure::Guided { code: 4, .. }) => Ok(None),
        Err(failure) => Err(failure),
    }
}

/// Clears these faults, and returns those that were still armed.
pub fn clear_all(
    port: &NodePort,
    faults: impl Iterator<Item = ClusterFault>,
) -> Result<Vec<ClusterFault>, Failure> {
    faults.filter_map(|fault| clear(port, &fault.id).transpose()).collect()
}

/// The available crash points and command names.
pub fn points(port: &NodePort) -> Result<Value, Failure> {
    request(port, ("GET", "/actuator/chaos/points"), None)
}

fn request(port: &NodePort, what: (&str, &str), body: Option<&str>) -> Result<Value, Failure> {
    let server = port.address.clone().with_credentials(Credentials::bearer(&port.token)?);
    let answer = server.request(what, body, TIMEOUT)?;
    let Some((status, text)) = answer else {
        let (name, address) = (&port.name, &port.address);
        return Err(Failure::Unreachable(format!("{name} does not respond on {address}")));
    };
    let named = |failure| reworded(failure, |message| format!("{}: {message}", port.name));
    read_answer(status, &text, advice).map_err(named)
}

fn advice(status: u16) -> &'static str {
    match status {
        401 => {
            "Give the token that the node was started with (--chaos-token-file, SKEP_CHAOS_TOKEN)."
        }
        404 => {
            "`skep chaos faults list` shows the armed faults, `skep chaos faults points` the \
             available fault points."
        }
        _ => "Nothing was armed.",
    }
}

fn read(port: &NodePort, answer: Value) -> Result<ClusterFault, Failure> {
    let status: FaultStatus = serde_json::from_value(answer).map_err(|error| {
        Failure::Local(format!("{} returned a fault that cannot be read: {error}", port.name))
    })?;
    Ok(ClusterFault {
        id: status.id,
        backend: Backend::Node,
        node: port.name.clone(),
        fault: status.spec.fault.name().to_owned(),
        text: status.text,
        remaining_ms: Some(status.remaining_ms),
        hits: Some(status.hits),
        details: json!(status.spec),
    })
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use skep_env::process::ProcessIdentity;

    use super::*;

    #[test]
    fn a_node_that_has_ended_has_no_faults_and_is_not_waited_for() {
        let free = skep_ports::address().unwrap();
        let mut child = Command::new("true").spawn().unwrap();
        let identity = ProcessIdentity::of(child.id()).unwrap();
        child.wait().unwrap();
        let process = Process { pid: identity.id, start_ticks: identity.start_ticks };
        let port = NodePort {
            name: "broker-0".to_owned(),
            address: free.into(),
            token: "token".to_owned(),
            process: Some(process),
        };
        assert!(matches!(list(&port), Err(Failure::Unreachable(_))));
        assert_eq!(list_when_up(&port).unwrap().len(), 0);
    }
}
