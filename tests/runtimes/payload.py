"""Builds the read-only disk that the guest mounts at /payload."""

import shutil
from pathlib import Path

import host
from checks import Failure

DISK_SIZE = "4G"
PACKAGES = ["skep_*_amd64.deb", "skep-*-linux-amd64.oci.tar"]


def find_packages(folder: Path) -> list[Path]:
    """Returns the Debian package and the image."""
    packages = []
    for pattern in PACKAGES:
        found = list(folder.glob(pattern))
        if len(found) != 1:
            raise Failure(f"{folder} has {len(found)} files {pattern}; run: cargo xtask dist")
        packages += found
    return packages


def build(folder: Path, packages: list[Path], programs: list[str]) -> None:
    """Writes `payload.raw`, the same files to `payload`, and the SSH key `key`."""
    tree = folder / "payload"
    shutil.copytree(host.HERE / "guest", tree)
    for path in ["deploy/docker", "models/order"]:
        shutil.copytree(host.REPOSITORY / path, tree / path)
    for file in [*map(str, packages), *(shutil.which(name) or name for name in programs)]:
        shutil.copy(file, tree)
    # The command-line client, for scenarios that do not install the package.
    host.run("dpkg-deb", "--extract", packages[0], tree)
    host.run("ssh-keygen", "-t", "ed25519", "-N", "", "-f", folder / "key")
    shutil.copy(folder / "key.pub", tree)
    host.run("mkfs.ext4", "-O", "^has_journal", "-d", tree, folder / "payload.raw", DISK_SIZE)
