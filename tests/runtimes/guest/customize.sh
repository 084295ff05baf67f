# Runs once in the new root file system. The addresses are those of machine.py.

echo guest >/etc/hostname
echo '127.0.0.1 localhost guest' >/etc/hosts
: >/etc/resolv.conf
cat >/etc/systemd/network/eth0.network <<END
[Match]
Name=eth0
[Network]
Address=198.18.0.2/24
Gateway=198.18.0.1
LinkLocalAddressing=no
IPv6AcceptRA=no
END

mkdir /payload
echo '/dev/vdb /payload ext4 ro 0 0' >/etc/fstab
cat >/etc/ssh/sshd_config.d/test.conf <<END
AuthorizedKeysFile /payload/key.pub
END

# With an ID, systemd does not treat a boot as the first, which would enable every unit.
systemd-machine-id-setup
systemctl enable systemd-networkd
systemctl disable docker.service docker.socket containerd.service
systemctl mask timers.target getty.target e2scrub_reap.service
