"""Checks the host, and names the remedy for anything missing."""

import os
import platform
import shutil
from pathlib import Path

import host
from checks import Failure

# Programs, and the packages that have them.
DEBIAN = {
    "qemu-system-x86_64": "qemu-system-x86",
    "qemu-img": "qemu-utils",
    "mmdebstrap": "mmdebstrap",
    "mkfs.ext4": "e2fsprogs",
    "ip": "iproute2",
    "ssh": "openssh-client",
    "openssl": "openssl",
}
CONDA_FORGE = {
    "docker": {"docker-compose": "docker-compose"},
    "kubelet": {
        "coredns": "coredns",
        "etcd": "etcd",
        "helm": "kubernetes-helm=4.2",
        "kube-apiserver": "kubernetes-server=1.34",
        "kube-controller-manager": "kubernetes-server=1.34",
        "kube-scheduler": "kubernetes-server=1.34",
        "kubectl": "kubernetes-client=1.34",
        "kubelet": "kubernetes-node=1.34",
        "kube-proxy": "kubernetes-node=1.34",
    },
}
# Those that a scenario copies into the guest.
GUEST_PROGRAMS = {"docker": ["docker-compose"], "kubelet": ["kubelet", "kube-proxy"]}


def check(scenarios: list[str]) -> None:
    is_linux = (platform.system(), platform.machine()) == ("Linux", "x86_64")
    if not is_linux or platform.freedesktop_os_release()["ID"] != "debian":
        raise Failure("these tests need Debian on x86-64; use a privileged debian:12 container")
    if os.geteuid() != 0:
        raise Failure('these tests need root; run them with: sudo env "PATH=$PATH" python3 ...')
    if not Path("/dev/net/tun").exists():
        raise Failure("/dev/net/tun is missing; run: modprobe tun")
    try:
        host.run(*host.CONTAINED, "--net", "true")
    except Failure as error:
        raise Failure(
            f"cannot create namespaces; a container needs --privileged: {error}"
        ) from None
    if packages := missing(DEBIAN):
        raise Failure(f"programs are missing; run: apt-get install {packages}")
    needed = dict(item for name in scenarios for item in CONDA_FORGE.get(name, {}).items())
    if packages := missing(needed):
        remedy = f"micromamba create -p FOLDER -c conda-forge {packages}"
        raise Failure(f"programs are missing; run `{remedy}`, and add FOLDER/bin to PATH")


def missing(programs: dict[str, str]) -> str:
    return " ".join(sorted({package for it, package in programs.items() if not shutil.which(it)}))
