//! Node processes: building the command line, spawning, and finding them again.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use skep_env::process::ProcessIdentity;
use skep_terminal::failure::Failure;

use super::layout::{NetworkPlace, NodeKind};
use super::state::{ClusterState, Node, Process};
use crate::files;

/// The arguments of `skep` for this node.
pub(super) fn arguments(cluster: &ClusterState, node: &Node) -> Vec<String> {
    let mut arguments: Vec<String> = Vec::new();
    let mut add = |name: &str, value: String| arguments.extend([name.to_owned(), value]);
    let (addresses, joins) = (&node.addresses, node.joins || node.rejoins);
    add("--bind", addresses.grpc.ip().to_string());
    add("--grpc-port", addresses.grpc.port().to_string());
    add("--rest-port", addresses.rest.port().to_string());
    add("--management-port", addresses.management.port().to_string());
    if let Some(folder) = &node.data_dir {
        add("--data-dir", folder.display().to_string());
        if !joins {
            add("--partitions", cluster.partitions.to_string());
        }
    }
    // Brokers added later are discovered through the initial ones.
    let brokers = || cluster.of_kind(NodeKind::Broker).filter(|node| !node.joins);
    let is_alone = cluster.nodes.iter().filter(|node| !node.joins).count() == 1;
    if !is_alone {
        add("--cluster-id", cluster.cluster_id.clone());
        match node.kind {
            NodeKind::Broker => {
                add("--node-id", node.id.to_string());
                let peers = brokers().filter(|peer| !(joins && peer.id == node.id));
                add(
                    "--peers",
                    joined(peers.map(|node| format!("{}={}", node.id, node.addresses.cluster))),
                );
                if !joins {
                    add("--replication-factor", cluster.replication_factor.to_string());
                }
                add("--cluster-bind", addresses.cluster.to_string());
            }
            NodeKind::Gateway => {
                add("--brokers", joined(brokers().map(|node| node.addresses.cluster.to_string())));
            }
        }
    }
    if let Some(token) = &cluster.chaos_token {
        // Passed as flags, so that environment variables cannot override them.
        add("--chaos", "true".to_owned());
        add("--chaos-token-file", token.display().to_string());
    }
    if node.kind == NodeKind::Broker {
        arguments.insert(0, "serve".to_owned());
        arguments.extend(joins.then(|| "--join".to_owned()));
        arguments.extend(cluster.evidence.iter().map(|it| format!("--evidence={}", it.display())));
        arguments.extend(cluster.broker_options.iter().cloned());
    } else {
        arguments.insert(0, "gateway".to_owned());
        arguments.extend(access_options(&cluster.broker_options));
    }
    arguments
}

/// Prefixes of the flags of access control, which gateways share with the brokers. A file may have such settings.
const ACCESS_FLAGS: [&str; 7] = [
    "--config",
    "--auth",
    "--multi-tenancy",
    "--open-metrics",
    "--identity-",
    "--session-",
    "--oidc-",
];

/// The flags of access control among `options`, with their values.
fn access_options(options: &[String]) -> Vec<String> {
    let (mut shared, mut is_shared) = (Vec::new(), false);
    for option in options {
        if option.starts_with('-') {
            is_shared = ACCESS_FLAGS.iter().any(|prefix| option.starts_with(*prefix));
        }
        if is_shared {
            shared.push(option.clone());
        }
    }
    shared
}

fn joined(parts: impl Iterator<Item = String>) -> String {
    parts.collect::<Vec<_>>().join(",")
}

/// Spawns a node in its namespace, detached from the terminal, with output redirected to its log.
pub(super) fn spawn(cluster: &ClusterState, node: &Node) -> Result<Process, Failure> {
    if let Some(folder) = &node.data_dir {
        files::create_dir(folder)?;
    }
    let arguments = arguments(cluster, node);
    let binary = node.binary.as_ref().unwrap_or(&cluster.binary);
    let mut command = in_namespace(node.namespace.as_deref(), binary, &arguments);
    let has_file = std::env::var_os("SKEP_CONFIG").is_some()
        || arguments.iter().any(|it| it.starts_with("--config"));
    if has_file && node.kind == NodeKind::Gateway {
        command.env("SKEP_SHARED_CONFIG", "true");
    }
    detached(command, &node.log_file)
}

/// The path of this executable.
pub fn own_binary() -> Result<PathBuf, Failure> {
    std::env::current_exe().map_err(|error| {
        Failure::Local(format!("cannot find the path of this executable: {error}"))
    })
}

/// A command for this executable, without the inherited environment variables that select a cluster.
pub fn own_command() -> Result<Command, Failure> {
    let mut command = Command::new(own_binary()?);
    let targets = ["SKEP_ADDRESS", "ZEEBE_ADDRESS", "SKEP_MANAGEMENT", "SKEP_CLUSTER_DIR"];
    for variable in targets.into_iter().chain(crate::kubernetes::VARIABLES) {
        command.env_remove(variable);
    }
    Ok(command)
}

/// The command, run in a network namespace if there is one.
pub fn in_namespace(namespace: Option<&str>, binary: &Path, arguments: &[String]) -> Command {
    let mut command = match namespace {
        None => Command::new(binary),
        Some(namespace) => {
            let mut command = Command::new("ip");
            // `ip` execs the program, so the process keeps its id.
            command.args(["netns", "exec", namespace]).arg(binary);
            command
        }
    };
    command.args(arguments);
    command
}

/// Starts a process that outlives this one and its terminal.
pub fn detached(mut command: Command, log_file: &Path) -> Result<Process, Failure> {
    files::log_to(&mut command, log_file, true)?;
    let program = Path::new(command.get_program()).display().to_string();
    let child = command
        // Its own process group, so that Ctrl-C in this terminal does not reach it.
        .process_group(0)
        .spawn()
        .map_err(|error| Failure::Local(format!("cannot start {program}: {error}")))?;
    // The child may have exited already, but its id is not reused until it is reaped.
    let identity = ProcessIdentity::of(child.id())
        .ok_or_else(|| Failure::Local(format!("cannot find the process of {program}")))?;
    Ok(identity.into())
}

/// Finds a node's process whose launcher died before recording its id.
pub(super) fn find(cluster: &ClusterState, node: &Node) -> Option<Process> {
    let wanted = arguments(cluster, node);
    processes(|line| has_arguments(line, &wanted)).into_iter().next()
}

/// The relay processes that start in one of this cluster's namespaces.
pub(super) fn wires(network: &NetworkPlace) -> Vec<Process> {
    let own = format!("{}-", network.prefix);
    processes(|line| {
        matches!(words(line).as_slice(), [program, b"cluster", b"wire", from, ..]
            if is_skep(program) && from.starts_with(own.as_bytes()))
    })
}

/// Workers and load that chaos commands started for the cluster of this folder.
pub(super) fn helpers(folder: &Path) -> Vec<Process> {
    let own = format!("--dir={}", folder.display());
    processes(|line| {
        matches!(words(line).as_slice(), [program, b"zbchaos", b"work" | b"burn", dir, ..]
            if is_skep(program) && *dir == own.as_bytes())
    })
}

/// The local processes whose command line in `/proc` matches.
fn processes(is_wanted: impl Fn(&[u8]) -> bool) -> Vec<Process> {
    let entries = fs::read_dir("/proc").into_iter().flatten();
    let ids = entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse::<u32>().ok());
    ids.filter_map(|id| {
        // Read before the command line, so that both belong to the same process.
        let identity = ProcessIdentity::of(id)?;
        let line = fs::read(Path::new("/proc").join(id.to_string()).join("cmdline")).ok()?;
        is_wanted(&line).then(|| identity.into())
    })
    .collect()
}

/// Whether a command line has exactly these arguments. An `ip netns exec` prefix counts too: it is the same process
/// before the exec.
fn has_arguments(line: &[u8], wanted: &[String]) -> bool {
    let words = words(line);
    let Some(first) = words.len().checked_sub(wanted.len()) else { return false };
    let (program, arguments) = words.split_at(first);
    let program = match program {
        [program] | [_, b"netns", b"exec", _, program] => program,
        _ => return false,
    };
    is_skep(program) && arguments.iter().zip(wanted).all(|(is, wanted)| *is == wanted.as_bytes())
}

fn words(line: &[u8]) -> Vec<&[u8]> {
    line.strip_suffix(b"\0").unwrap_or(line).split(|byte| *byte == 0).collect()
}

fn is_skep(program: &[u8]) -> bool {
    let path = Path::new(OsStr::from_bytes(program));
    path.file_name().is_some_and(|name| name.as_bytes().starts_with(b"skep"))
}

/// Fails with the log of a detached process if it has exited.
pub(crate) fn check_alive(process: Process, name: &str, log_file: &Path) -> Result<(), Failure> {
    if process.has_ended() {
        let log = fs::read_to_string(log_file).unwrap_or_default();
        return Err(Failure::Local(format!("{name} exited: {}", log.trim())));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gateways_get_the_options_of_access_control() {
        let options = "--memory 1GB --auth basic --multi-tenancy --admin-password-file a --authorizations=false";
        let options: Vec<String> = options.split(' ').map(str::to_owned).collect();
        assert_eq!(
            access_options(&options).join(" "),
            "--auth basic --multi-tenancy --authorizations=false"
        );
    }

    #[test]
    fn a_process_is_known_by_its_whole_command_line() {
        let wanted = ["serve".to_owned(), "--node-id".to_owned(), "1".to_owned()];
        for (line, is_it) in [
            (&b"/x/skep\0serve\0--node-id\x001\0"[..], true),
            (b"ip\0netns\0exec\0sk-1\0/x/skep\0serve\0--node-id\x001\0", true),
            (b"/x/skep\0serve\0--node-id\x002\0", false),
            (b"/x/skep\0serve\0--node-id\x001\0--more\0", false),
            (b"vim\0serve\0--node-id\x001\0", false),
            (b"skep\0", false),
            (b"", false),
        ] {
            assert_eq!(has_arguments(line, &wanted), is_it, "{}", String::from_utf8_lossy(line));
        }
    }
}
