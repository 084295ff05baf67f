# Prepares the guest for a kubelet: containerd, a bridge network and the images.

modprobe --all br_netfilter nf_conntrack
install -D node/containerd.toml /etc/containerd/config.toml
install -D node/bridge.conflist /etc/cni/net.d/bridge.conflist
systemctl start containerd

# No registry is reachable, so the sandbox image is a BusyBox that sleeps.
cd "$(mktemp --directory)"
tar --create --file layer.tar --directory /bin busybox
cat >config.json <<END
{"architecture": "amd64", "os": "linux", "config": {"Entrypoint": ["/busybox", "sleep", "1d"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -d' ' -f1)"]}}
END
echo '[{"Config": "config.json", "RepoTags": ["localhost/pause:1"], "Layers": ["layer.tar"]}]' >manifest.json
tar --create manifest.json config.json layer.tar | ctr --namespace k8s.io images import -
ctr --namespace k8s.io images import /payload/skep-*.oci.tar
