"""The virtual machine. Its files are in the working directory, which main.py prepares."""

import json
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import host
from checks import TIMEOUT_SECONDS, Failure, expect, wait_for

HOST_ADDRESS = "198.18.0.1"
GUEST_ADDRESS = "198.18.0.2"
MEMORY = "4G"

# Without address randomization, the emulator reuses its translations of a program.
KERNEL_ARGUMENTS = (
    "root=/dev/vda rw console=ttyS0 net.ifnames=0 panic=-1 mitigations=off no_timer_check "
    f"norandmaps systemd.default_timeout_start_sec={TIMEOUT_SECONDS}"
)
# No KVM: inside some virtual machines /dev/kvm opens, but the guest stops during its boot.
QEMU_ARGUMENTS = f"""
    -accel tcg -nodefaults -no-reboot -display none -serial stdio -m {MEMORY}
    -kernel rootfs/vmlinuz -initrd rootfs/initrd.img -device virtio-rng-pci
    -drive file=disk.qcow2,if=virtio -drive file=payload.raw,if=virtio,format=raw,readonly=on
    -nic tap,ifname=tap0,script=no,downscript=no,model=virtio-net-pci
""".split()
SSH = f"""
    ssh -F none -i key -o BatchMode=yes -o LogLevel=ERROR
    -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=known_hosts
    -o ControlMaster=auto -o ControlPath=ssh.socket -o ControlPersist=yes root@{GUEST_ADDRESS}
""".split()
SSH_ERROR = 255
LOGS = {
    "journal.log": "journalctl --no-pager",
    "containers.log": "find /var -path '/var/log/pods/*.log' -o -name '*-json.log'"
    " | xargs --no-run-if-empty tail --verbose --lines=+1",
}


class Machine:
    def __init__(self, cpus: int) -> None:
        self.cpus = cpus

    def power_on(self) -> None:
        arguments = [*QEMU_ARGUMENTS, "-append", KERNEL_ARGUMENTS]
        self.qemu = host.start("qemu-system-x86_64", "-smp", str(self.cpus), *arguments)
        wait_for("the guest's SSH port", self.has_booted)

    def has_booted(self) -> bool:
        expect("qemu's exit status", self.qemu.poll(), None)
        return is_listening(GUEST_ADDRESS, 22)

    def cut_power(self) -> None:
        self.qemu.kill()
        self.qemu.wait(TIMEOUT_SECONDS)
        host.run(*SSH, "-O", "exit")

    def attempt(self, script: str) -> subprocess.CompletedProcess[str]:
        """Runs a Bash script as root in /payload, up to its first failing command."""
        done = subprocess.run(
            [*SSH, f"set -e -o pipefail; cd /payload\n{script}"],
            input="",
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
        with open("commands.log", "a") as log:
            log.write(f"$ {script}\n{done.stdout}{done.stderr}[status {done.returncode}]\n")
        if done.returncode == SSH_ERROR:
            raise Failure(f"ssh has failed: {done.stderr}")
        return done

    def run(self, script: str, status: int = 0) -> str:
        """Checks the exit status. Returns stdout, and for a status other than 0 also stderr."""
        done = self.attempt(script)
        output = done.stdout + done.stderr
        if done.returncode != status:
            raise Failure(f"{script}\nexpected status {status}, got {done.returncode}\n{output}")
        return (done.stdout if status == 0 else output).strip()

    def write(self, path: str, text: str) -> None:
        host.run(*SSH, f"install -D --mode=644 /dev/stdin {path}", stdin=text)

    def forward(self, port: int) -> None:
        """Forwards a loopback port to the guest's loopback."""
        host.run(*SSH, "-O", "forward", "-L", f"127.0.0.1:{port}:127.0.0.1:{port}")


def is_listening(address: str, port: int) -> bool:
    with socket.socket() as connection:
        connection.settimeout(1)
        return connection.connect_ex((address, port)) == 0


@contextmanager
def boot(cpus: int = 1) -> Iterator[Machine]:
    """Boots a fresh guest, and saves its logs if the block fails."""
    routes = json.loads(host.run("ip", "-json", "route", "show", "table", "all"))
    expect("routes in the network namespace that main.py creates", routes, [])
    host.run(*["ip", "link", "set", "lo", "up"])
    host.run(*["ip", "tuntap", "add", "tap0", "mode", "tap"])
    host.run("ip", "address", "add", f"{HOST_ADDRESS}/24", "dev", "tap0")
    host.run(*["ip", "link", "set", "tap0", "up"])
    host.run(
        *["qemu-img", "create", "-f", "qcow2", "-b", "rootfs/disk.raw", "-F", "raw", "disk.qcow2"]
    )
    machine = Machine(cpus)
    machine.power_on()
    try:
        yield machine
    except Exception, SystemExit:
        for name, script in LOGS.items():
            Path(name).write_text(host.run(*SSH, script))
        raise
