//! `skep cluster certificates`.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use serde_json::{Value, json};
use skep_tls::issue::{Issued, Request, Subject};

use crate::failure::Failure;
use crate::output::{Format, print_line};

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP, group = ArgGroup::new("subjects").required(true).multiple(true))]
pub(crate) struct CertificatesArgs {
    /// Brokers and gateways that get a certificate for TLS between nodes; any names
    #[arg(long, value_name = "NAMES", value_delimiter = ',', group = "subjects")]
    nodes: Vec<String>,

    /// Host names and IP addresses of the certificate for the gRPC, REST and management ports
    #[arg(long, value_name = "HOSTS", value_delimiter = ',', group = "subjects")]
    hosts: Vec<String>,

    /// API clients that get a client certificate; the name becomes its common name
    #[arg(long, value_name = "NAMES", value_delimiter = ',', group = "subjects")]
    clients: Vec<String>,

    /// Folder of the CAs and certificates; created if missing
    #[arg(long, value_name = "FOLDER", default_value = "skep-certificates")]
    out: PathBuf,

    /// Lifetime of the certificates; it ends with that of their CA, after ten years
    #[arg(long, value_name = "NUMBER", default_value_t = 365, value_parser = clap::value_parser!(u32).range(1..))]
    days: u32,

    /// Replace existing certificates and their keys; the CAs stay
    #[arg(long)]
    renew: bool,
}

const AFTER_HELP: &str = "\
Creates one CA for nodes and another for the API, or uses those in the folder.

Examples:
  skep cluster certificates --hosts localhost,127.0.0.1
  skep cluster certificates --nodes 0,1,2,gateway --hosts skep.example.com
  skep cluster certificates --nodes 0,1,2,gateway --renew";

impl CertificatesArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let trimmed = |names: Vec<String>| -> Vec<String> {
            names.iter().map(|name| name.trim().to_owned()).collect()
        };
        let server = (!self.hosts.is_empty()).then(|| Subject::Server(trimmed(self.hosts)));
        let nodes = trimmed(self.nodes).into_iter().map(Subject::Node);
        let clients = trimmed(self.clients).into_iter().map(Subject::Client);
        let subjects = nodes.chain(server).chain(clients).collect();
        let request = Request { folder: self.out, subjects, days: self.days, renews: self.renew };
        let issued = request.issue().map_err(Failure::Usage)?;
        let row = |it: &Issued| {
            json!({
                "kind": it.kind,
                "certificate": it.files.certificate.display().to_string(),
                "key": it.files.key.display().to_string(),
                "expires": it.expires,
            })
        };
        let rows: Vec<Value> = issued.iter().map(row).collect();
        format.list(&["kind", "certificate", "key", "expires"], &rows)?;
        if format == Format::Table { print_line(&usage(&request, &issued)) } else { Ok(()) }
    }
}

/// The settings that use the first certificate of each kind.
fn usage(request: &Request, issued: &[Issued]) -> String {
    let ca = |role: &str| request.folder.join(format!("{role}-ca.crt")).display().to_string();
    let first = |kind: &str| {
        let files = &issued.iter().find(|it| it.kind == kind)?.files;
        Some((files.certificate.display(), files.key.display()))
    };
    let mut text = String::new();
    if let Some((certificate, key)) = first("server") {
        text += &format!(
            "\nStart the server with:\n  --tls-cert {certificate} --tls-key {key}\nClients must trust {}.\n",
            ca("api")
        );
    }
    if first("client").is_some() {
        text += &format!("\nRequire client certificates with:\n  --tls-client-ca {}\n", ca("api"));
    }
    if let Some((certificate, key)) = first("node") {
        text += &format!(
            "\nStart each node with its own pair, such as:\n  --cluster-tls-ca {} --cluster-tls-cert {certificate} \
             --cluster-tls-key {key}\nIn a running cluster, restart every node with --cluster-tls prefer first.\n",
            ca("cluster")
        );
    }
    text + "\nA CA's key (*-ca.key) is only needed to issue certificates: do not copy it to the nodes."
}
