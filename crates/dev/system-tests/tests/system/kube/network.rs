//! The pod network: a bridge, and a network namespace for each pod. Pods have no default route.
//!
//! Each namespace belongs to a process that ends with this one, so even a killed test leaves nothing behind.

use crate::kube::Outcome;
use crate::kube::program::{self, Daemon};
use std::io::{Read, Write};
use std::net::Ipv4Addr;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

/// The benchmarking range of RFC 2544, which is not routed.
const RANGE: Ipv4Addr = Ipv4Addr::new(198, 18, 0, 0);

/// Prefix length of one cluster's subnet. Addresses are not reused, so it allows 4 093 pods.
const PREFIX_BITS: u32 = 20;

/// Addresses of one subnet.
const SUBNET_SIZE: u32 = 1 << (32 - PREFIX_BITS);

/// Clusters that can run side by side.
const SUBNETS_MAX: u32 = 16;

/// A network namespace.
pub(crate) struct Namespace(Daemon);

impl Namespace {
    fn new() -> Outcome<Self> {
        let mut command = Command::new(program::find("unshare")?);
        command.args(["--net", "cat"]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut holder = Daemon(command.spawn()?);
        // The echo proves that the namespace exists.
        holder.0.stdin.as_mut().ok_or("no stdin")?.write_all(b"\n")?;
        let echo = holder.0.stdout.as_mut().ok_or("no stdout")?.read_exact(&mut [0]);
        echo.map_err(|_| "cannot create a network namespace; this test needs root")?;
        Ok(Self(holder))
    }

    fn pid(&self) -> u32 {
        self.0.0.id()
    }

    /// A command that runs a program in the namespace.
    pub(crate) fn command(&self, name: &str) -> Outcome<Command> {
        let mut command = Command::new(program::find("nsenter")?);
        command.arg(format!("--net=/proc/{}/ns/net", self.pid())).arg(program::find(name)?);
        Ok(command)
    }

    fn ip(&self, line: &str) -> Outcome {
        program::output(self.command("ip")?.args(line.split(' '))).map(drop)
    }
}

fn ip(line: &str) -> Outcome<String> {
    program::output(Command::new(program::find("ip")?).args(line.split(' ')))
}

/// The bridge, with this machine attached.
pub(crate) struct Network {
    switch: Namespace,
    /// This machine's address on the pod network.
    pub(crate) host: Ipv4Addr,
    pods: AtomicU32,
}

impl Network {
    /// Takes the first subnet that this machine has no route to.
    pub(crate) fn start() -> Outcome<Self> {
        let switch = Namespace::new()?;
        switch.ip("link add pods up type bridge")?;
        for index in 0..SUBNETS_MAX {
            let host = Ipv4Addr::from_bits(RANGE.to_bits() + index * SUBNET_SIZE + 1);
            let routes = ip(&format!("route show match {host}"))?;
            let is_free = routes.lines().all(|route| route.starts_with("default"));
            // The name decides between two tests that start at once.
            let link = format!("skepkube{index}");
            let add = format!("link add {link} type veth peer name host netns {}", switch.pid());
            if is_free && ip(&add).is_ok() {
                switch.ip("link set host master pods up")?;
                ip(&format!("address add {host}/{PREFIX_BITS} dev {link}"))?;
                ip(&format!("link set {link} up"))?;
                return Ok(Self { switch, host, pods: AtomicU32::new(0) });
            }
        }
        Err(format!("no subnet of {RANGE}/16 is free for the pod network").into())
    }

    /// A namespace with a new address.
    pub(crate) fn attach(&self) -> Outcome<(Namespace, Ipv4Addr)> {
        let number = self.pods.fetch_add(1, Ordering::Relaxed) + 1;
        if number + 2 >= SUBNET_SIZE {
            return Err("the pod network has no address left".into());
        }
        let address = Ipv4Addr::from_bits(self.host.to_bits() + number);
        let pod = Namespace::new()?;
        let peer = format!("peer name eth0 netns {}", pod.pid());
        self.switch.ip(&format!("link add pod{number} up master pods type veth {peer}"))?;
        pod.ip(&format!("address add {address}/{PREFIX_BITS} dev eth0"))?;
        pod.ip("link set eth0 up")?;
        pod.ip("link set lo up")?;
        Ok((pod, address))
    }
}
