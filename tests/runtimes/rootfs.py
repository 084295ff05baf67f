"""Builds and caches the guest's disk, kernel and initial RAM disk."""

import hashlib
import platform
import shutil
from pathlib import Path

import host

BUILD_TIMEOUT_SECONDS = 1800
DISK_SIZE = "16G"
PACKAGES = [
    "linux-image-cloud-amd64",
    "systemd-sysv",
    "udev",
    "dbus",
    "openssh-server",
    "iproute2",
    "sudo",
    "ca-certificates",
    "docker.io",
    "apparmor",
    "containernetworking-plugins",
    "busybox-static",
]
CUSTOMIZE = host.HERE / "guest/customize.sh"


def build(work: Path) -> Path:
    """Returns a folder with `disk.raw`, `vmlinuz` and `initrd.img` of the host's Debian release."""
    suite = platform.freedesktop_os_release()["VERSION_CODENAME"]
    recipe = f"{suite} {PACKAGES} {DISK_SIZE} {CUSTOMIZE.read_text()}".encode()
    cached = work / f"rootfs-{hashlib.sha256(recipe).hexdigest()[:12]}"
    if cached.exists():
        return cached

    print("building the root file system", flush=True)
    partial = work / "rootfs-partial"
    if partial.exists():
        shutil.rmtree(partial)
    partial.mkdir()
    tree = partial / "tree"
    host.run(
        *host.CONTAINED,
        "mmdebstrap",
        "--variant=apt",
        f"--include={','.join(PACKAGES)}",
        *apt_options(),
        suite,
        tree,
        *apt_sources(),
        timeout=BUILD_TIMEOUT_SECONDS,
    )
    host.run(*host.CONTAINED, "chroot", tree, "sh", "-eu", stdin=CUSTOMIZE.read_text())
    for name in ["vmlinuz", "initrd.img"]:
        shutil.copy(tree / name, partial)
    host.run(*host.CONTAINED, "mkfs.ext4", "-d", tree, partial / "disk.raw", DISK_SIZE)
    shutil.rmtree(tree)
    return partial.rename(cached)


def apt_sources() -> list[Path]:
    patterns = ["sources.list", "sources.list.d/*.list", "sources.list.d/*.sources"]
    return [file for pattern in patterns for file in Path("/etc/apt").glob(pattern)]


def apt_options() -> list[str]:
    """The host's settings for proxies and for mirrors of a snapshot."""
    names = ["http", "https", "Check-Date", "Check-Valid-Until"]
    settings = host.run("apt-config", "dump", "--no-empty", *(f"Acquire::{it}" for it in names))
    return [f"--aptopt={line}" for line in settings.splitlines()]
