//! Dependencies point one way (docs/ARCHITECTURE.md). A new edge between crates is a decision, not a line in a manifest.

use super::Tree;
use crate::workspace::Package;

/// The folders of `crates/`, lowest first, with the released libraries in their layers.
const FOLDERS: [&[&str]; 7] = [
    &["pure", "feel", "dmn"],
    &["runtime"],
    &["broker"],
    &["surface", "client"],
    &["lab"],
    &["tools"],
    &["dev"],
];

/// What each crate may depend on among the crates of the workspace.
///
/// Changing this table needs a decision record in `docs/adr/`.
const LAW: &[(&str, &[&str])] = &[
    ("testing", &[]),
    ("yaml", &["text"]),
    ("http", &["text", "env"]),
    ("tls", &["env", "text"]),
    ("jwk", &[]),
    ("secrets", &["text"]),
    ("text", &[]),
    ("xml", &[]),
    ("protocol-macros", &[]),
    ("protocol", &["protocol-macros"]),
    ("search", &["protocol"]),
    ("feel", &[]),
    ("transcode", &["feel", "protocol"]),
    ("dmn", &["xml", "feel"]),
    ("bpmn", &["xml", "feel"]),
    ("engine", &["text", "protocol", "search", "feel", "dmn", "bpmn"]),
    ("env", &[]),
    ("storage", &["env"]),
    ("documents", &["env"]),
    ("feed", &["protocol"]),
    ("exporter", &["protocol", "feel", "feed", "env", "http"]),
    ("view", &["text", "protocol", "search", "feel", "bpmn", "feed", "exporter", "env"]),
    ("broker-api", &["bpmn", "engine", "env", "feed", "protocol", "view"]),
    ("raft", &["engine", "env", "protocol", "storage"]),
    ("partition", &["broker-api", "engine", "env", "feed", "protocol", "raft", "storage"]),
    (
        "cluster",
        &[
            "broker-api",
            "engine",
            "env",
            "feed",
            "partition",
            "protocol",
            "raft",
            "storage",
            "view",
        ],
    ),
    ("data-folder", &["broker-api", "cluster", "env", "partition", "protocol", "storage"]),
    (
        "backup",
        &[
            "broker-api",
            "cluster",
            "data-folder",
            "documents",
            "engine",
            "env",
            "feed",
            "partition",
            "protocol",
            "raft",
            "storage",
            "view",
        ],
    ),
    (
        "node",
        &[
            "backup",
            "broker-api",
            "cluster",
            "data-folder",
            "documents",
            "engine",
            "env",
            "feed",
            "partition",
            "protocol",
            "raft",
            "storage",
            "view",
        ],
    ),
    ("object-storage", &["broker-api", "documents", "http"]),
    (
        "gateway",
        &[
            "text",
            "feel",
            "broker-api",
            "view",
            "search",
            "protocol",
            "env",
            "http",
            "tls",
            "documents",
            "bpmn",
            "dmn",
            "jwk",
            "secrets",
            "rest-model",
            "transcode",
        ],
    ),
    ("rest-model", &["protocol"]),
    ("client", &["http"]),
    (
        "connectors",
        &["text", "feel", "bpmn", "env", "http", "jwk", "secrets", "client", "rest-model"],
    ),
    ("mcp", &["text", "rest-model"]),
    ("chaos", &["text", "yaml", "http", "client", "env"]),
    ("check", &["protocol", "engine"]),
    ("random", &["text", "feel", "dmn", "bpmn"]),
    ("terminal", &["text", "http", "client", "env", "rest-model"]),
    ("bench", &["text", "env", "client", "terminal"]),
    ("convert", &["text", "xml", "feel", "bpmn"]),
    (
        "import",
        &["text", "feel", "protocol", "bpmn", "engine", "env", "gateway", "rest-model", "terminal"],
    ),
    (
        "config",
        &[
            "text",
            "secrets",
            "yaml",
            "engine",
            "env",
            "exporter",
            "view",
            "broker-api",
            "gateway",
            "terminal",
            "tls",
            "http",
            "object-storage",
            "connectors",
        ],
    ),
    (
        "server",
        &[
            "bpmn",
            "secrets",
            "engine",
            "protocol",
            "env",
            "feed",
            "exporter",
            "view",
            "broker-api",
            "node",
            "gateway",
            "mcp",
            "check",
            "documents",
            "terminal",
            "config",
            "tls",
            "http",
            "object-storage",
            "connectors",
        ],
    ),
    (
        "lab",
        &[
            "ports",
            "text",
            "http",
            "terminal",
            "protocol",
            "env",
            "broker-api",
            "client",
            "chaos",
            "check",
            "rest-model",
        ],
    ),
    (
        "commands",
        &[
            "text",
            "protocol",
            "feel",
            "dmn",
            "bpmn",
            "engine",
            "env",
            "broker-api",
            "backup",
            "node",
            "gateway",
            "client",
            "chaos",
            "terminal",
            "lab",
            "bench",
            "import",
            "convert",
            "rest-model",
            "config",
            "server",
            "tls",
            "http",
            "object-storage",
            "connectors",
        ],
    ),
    ("cli", &["commands"]),
    ("ports", &[]),
    ("system-tests", &["ports"]),
    ("xtask", &["system-tests"]),
];

/// Crates that may depend on anything, and that nothing may depend on.
const DEVELOPMENT: [&str; 1] = ["sim"];

/// Crates without IO, clock, threads, randomness, globals.
const PURE: [&str; 8] = ["text", "xml", "protocol", "search", "feel", "dmn", "bpmn", "engine"];

/// What a pure crate must not pull in, and what it does instead.
const IMPURE: [(&str, &str); 16] = [
    ("tokio", "return an effect; the broker waits"),
    ("tokio-stream", "return an effect; the broker waits"),
    ("tokio-util", "return an effect; the broker waits"),
    ("futures", "return an effect; the broker waits"),
    ("async-trait", "return an effect; the broker waits"),
    ("parking_lot", "a partition is single-threaded: there is nothing to lock"),
    ("rand", "randomness is an input of the command"),
    ("libc", "the machine is behind `env`"),
    ("socket2", "the machine is behind `env`"),
    ("tracing", "return a record or an effect; the broker logs"),
    ("metrics", "return a record or an effect; the broker counts"),
    ("axum", "only the gateway knows HTTP"),
    ("tonic", "only the gateway and the client know gRPC"),
    ("hyper", "only the gateway knows HTTP"),
    ("reqwest", "only surfaces know HTTP"),
    ("serde_json", "JSON is a wire format: the gateway translates it"),
];

/// The crate that replaces a dependency of openraft, under its name (ADR 13).
const PATCHED: &str = "base2histogram";

/// A crate depends only on crates in its own folder and in lower ones.
fn check_folders(tree: &Tree, offences: &mut Vec<String>) {
    let layer = |package: &Package| {
        let folder = tree.folder(package).iter().nth(1)?.to_str()?;
        FOLDERS.iter().position(|folders| folders.contains(&folder))
    };
    let packages = &tree.metadata.packages;
    for package in packages {
        let used = package.dependencies.iter().filter(|it| it.kind.as_deref() != Some("dev"));
        let used = used.filter_map(|used| packages.iter().find(|it| it.name == used.name));
        offences.extend(used.filter(|used| layer(used) > layer(package)).map(|used| {
            format!("crate {}: depends on {}, which is in a higher folder", package.name, used.name)
        }));
    }
}

pub(super) fn check(tree: &Tree, offences: &mut Vec<String>) {
    check_folders(tree, offences);
    for package in tree.metadata.packages.iter().filter(|it| it.name != PATCHED) {
        let Some(name) = short(&package.name) else {
            offences.push(format!("crate {}: its name has to start with `skep-`", package.name));
            continue;
        };
        let law = LAW.iter().find(|(crate_name, _)| *crate_name == name);
        if law.is_none() && !DEVELOPMENT.contains(&name) {
            offences.push(format!(
                "crate {name}: not in the dependency law (crates/dev/xtask/src/tidy/dependencies.rs). A crate exists \
                 only for a reason that the compiler must enforce: write that reason into docs/adr/, then add it"
            ));
            continue;
        }
        // Tests may use what they like, as long as cargo finds no cycle.
        for dependency in package.dependencies.iter().filter(|d| d.kind.as_deref() != Some("dev")) {
            if let Some((_, allowed)) = law
                && let Some(target) = short(&dependency.name)
                && !allowed.contains(&target)
            {
                offences.push(format!(
                    "crate {name}: must not depend on {target}, only on [{}]. Move the shared noun to `protocol`, hand \
                     the value in from the caller, or write a decision record into docs/adr/ and change the law in \
                     crates/dev/xtask/src/tidy/dependencies.rs",
                    allowed.join(" ")
                ));
            }
            if PURE.contains(&name)
                && let Some((_, instead)) =
                    IMPURE.iter().find(|(crate_name, _)| *crate_name == dependency.name)
            {
                offences.push(format!(
                    "crate {name}: is pure and must not depend on {}: {instead}",
                    dependency.name
                ));
            }
        }
    }
    for name in PURE {
        let root = format!("{name}/src/lib.rs");
        let Some(source) = tree.sources.iter().find(|source| source.path.ends_with(&root)) else {
            offences.push(format!("crate {name}: is listed as pure, but has no {root}"));
            continue;
        };
        let (path, text) = (source.path.display(), source.text().unwrap_or_default());
        for attribute in ["#![forbid(unsafe_code)]", "clippy::indexing_slicing"] {
            if !text.contains(attribute) {
                offences.push(format!("{path}:1: a pure crate has `{attribute}` at its root"));
            }
        }
    }
}

/// The name of a crate of the workspace without its prefix; nothing for crates from elsewhere.
fn short(name: &str) -> Option<&str> {
    name.strip_prefix("skep-")
}
