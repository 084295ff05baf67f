//! A Compose network: one network namespace for each service on a bridge, and a DNS server for their names.

use std::net::{Ipv4Addr, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::packages::support::run;

/// The bridge, in the test's own network namespace.
const GATEWAY: Ipv4Addr = Ipv4Addr::new(10, 89, 0, 1);

pub(crate) struct Network {
    folder: PathBuf,
    hosts: Vec<String>,
    /// Names only the DNS server, so that the test fails if the image cannot use one.
    pub(crate) resolv_conf: PathBuf,
}

impl Network {
    pub(crate) fn new(folder: &Path, hosts: Vec<String>) -> Self {
        let (folder, resolv_conf) = (folder.to_owned(), folder.join("resolv.conf"));
        let network = Self { folder, hosts, resolv_conf };
        std::fs::write(&network.resolv_conf, format!("nameserver {GATEWAY}\n")).unwrap();
        ip(None, "link add compose up type bridge");
        ip(None, &format!("address add {GATEWAY}/24 dev compose"));
        for (index, host) in network.hosts.iter().enumerate() {
            let namespace = network.namespace(host);
            std::fs::write(&namespace, "").unwrap();
            run(Command::new("unshare").arg(format!("--net={}", namespace.display())).arg("true"));
            let inside = Some(namespace.as_path());
            // The test is PID 1.
            ip(inside, &format!("link add eth0 type veth peer name veth{index} netns 1"));
            ip(inside, &format!("address add {}/24 dev eth0", address(index)));
            ip(inside, "link set eth0 up");
            ip(inside, "link set lo up");
            ip(None, &format!("link set veth{index} master compose up"));
        }
        let (socket, hosts) = (UdpSocket::bind((GATEWAY, 53)).unwrap(), network.hosts.clone());
        std::thread::spawn(move || {
            let mut query = [0; 512];
            while let Ok((length, client)) = socket.recv_from(&mut query) {
                let _ = socket.send_to(&respond(&query[..length], &hosts), client);
            }
        });
        network
    }

    pub(crate) fn namespace(&self, host: &str) -> PathBuf {
        self.folder.join(format!("network-{host}"))
    }
}

fn address(index: usize) -> Ipv4Addr {
    Ipv4Addr::from_bits(GATEWAY.to_bits() + 1 + u32::try_from(index).unwrap())
}

fn ip(namespace: Option<&Path>, arguments: &str) {
    let namespace = format!("--net={}", namespace.unwrap_or(Path::new("/proc/1/ns/net")).display());
    run(Command::new("nsenter").arg(namespace).arg("ip").args(arguments.split(' ')));
}

/// The response to a query with one question (RFC 1035): an A record of a host, or no record.
fn respond(query: &[u8], hosts: &[String]) -> Vec<u8> {
    let is_asked = |host: &String| {
        query[12..]
            == [[u8::try_from(host.len()).unwrap()].as_slice(), host.as_bytes(), &[0, 0, 1, 0, 1]]
                .concat()
    };
    let mut response = query.to_vec();
    response[2..4].copy_from_slice(&[0x85, 0x80]);
    if let Some(index) = hosts.iter().position(is_asked) {
        response[7] = 1;
        // A pointer to the question's name, type A, class IN, no TTL, four bytes.
        response.extend([0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4]);
        response.extend(address(index).octets());
    }
    response
}
