"""Kills qemu under load, which discards the guest's page cache."""

from checks import expect, run_checks, wait_for
from load import Load
from machine import GUEST_ADDRESS, Machine, boot
from rest import Client

POWER_FAILURES = 3
BACKLOG = 10_000


def install(machine: Machine) -> None:
    # Without periodic writeback and journal commits, a missing fsync stays visible for longer.
    machine.write("/etc/sysctl.d/writeback.conf", "vm.dirty_writeback_centisecs = 0\n")
    machine.run("""
        echo '/dev/vda / ext4 commit=3600 0 0' >>/etc/fstab
        systemctl restart systemd-sysctl systemd-remount-fs
        apt-get install --yes ./skep_*.deb
        printf 'bind: 0.0.0.0\\npartitions: 3\\n' >>/etc/skep/skep.yaml
        systemctl enable skep
        sync
    """)


def unsynced_writes_are_lost_and_synced_ones_are_not(machine: Machine) -> None:
    machine.run("echo synced >/root/control; sync; echo unsynced >>/root/control")
    machine.cut_power()
    machine.power_on()
    expect("the file", machine.run("cat /root/control"), "synced")


def acknowledged_commands_survive_exactly_once(machine: Machine) -> None:
    wait_for("Skep", lambda: machine.attempt("skep health").returncode == 0)
    load = Load(Client(f"{GUEST_ADDRESS}:8080"))
    load.create_backlog(BACKLOG)
    for _ in range(POWER_FAILURES):
        with load.running():
            machine.cut_power()
            machine.power_on()
        expect("restarts", machine.run("systemctl show skep --value --property=NRestarts"), "0")


if __name__ == "__main__":
    with boot() as guest:
        install(guest)
        run_checks(
            guest,
            unsynced_writes_are_lost_and_synced_ones_are_not,
            acknowledged_commands_survive_exactly_once,
        )
