"""A Kubernetes cluster: the control plane and CoreDNS on the host, and the guest as its node."""

import secrets
import shlex
from pathlib import Path

import host
from checks import TIMEOUT_SECONDS, wait_for
from machine import GUEST_ADDRESS, HOST_ADDRESS, Machine, is_listening

API_PORT = 6443
PROXY_HEALTH_PORT = 10256
SERVICE_NETWORK = "198.19.0.0/24"
VOLUMES = 3
TIMEOUT = f"--timeout={TIMEOUT_SECONDS}s"
# The default of kubectl, helm and skep, because HOME is the working directory.
KUBECONFIG = Path(".kube/config")

API_SERVER = f"""
    --etcd-servers=http://127.0.0.1:2379 --tls-cert-file=api.crt --tls-private-key-file=api.key
    --bind-address={HOST_ADDRESS} --advertise-address={HOST_ADDRESS} --secure-port={API_PORT}
    --service-cluster-ip-range={SERVICE_NETWORK} --kubelet-preferred-address-types=InternalIP
    --token-auth-file=tokens.csv --authorization-mode=RBAC --service-account-issuer=test
    --service-account-key-file=api.key --service-account-signing-key-file=api.key
""".split()
CONTROLLER = f"--kubeconfig={KUBECONFIG} --leader-elect=false --secure-port=0".split()
CONTROLLER_MANAGER = f"""
    --flex-volume-plugin-dir=plugins --node-monitor-grace-period={TIMEOUT_SECONDS}s
""".split()
# The TTL and the cache are kubeadm's, so the name of a replaced pod is stale for a while.
COREFILE = f""". {{
    bind {HOST_ADDRESS}
    kubernetes cluster.local {{
        kubeconfig {KUBECONFIG} test
        ttl 30
    }}
    cache 30
}}
"""


def kubectl(line: str, stdin: str = "") -> str:
    return host.run("kubectl", *line.split(), stdin=stdin)


def start(machine: Machine) -> None:
    machine.run(". node/prepare.sh")
    start_control_plane()
    machine.write("/etc/kubeconfig", KUBECONFIG.read_text())
    option = "--kubeconfig=/etc/kubeconfig"
    machine.run(f"systemd-run /payload/kubelet {option} --config=/payload/node/kubelet.yaml")
    kubectl(f"wait node/guest --for=create {TIMEOUT}")
    kubectl(f"wait node/guest --for=condition=Ready {TIMEOUT}")
    machine.run(f"systemd-run /payload/kube-proxy {option}")
    wait_for("kube-proxy", lambda: is_listening(GUEST_ADDRESS, PROXY_HEALTH_PORT))
    host.run("ip", "route", "add", SERVICE_NETWORK, "via", GUEST_ADDRESS)
    volume = (host.HERE / "manifests/volume.yaml").read_text()
    for index in range(VOLUMES):
        machine.run(f"mkdir -p /volumes/{index}")
        kubectl("create --filename=-", stdin=volume.replace("INDEX", str(index)))


def start_control_plane() -> None:
    write_credentials()
    host.start("etcd", "--data-dir=etcd")
    host.start("kube-apiserver", *API_SERVER)
    wait_for("the API server's port", lambda: is_listening(HOST_ADDRESS, API_PORT))
    kubectl(f"wait service/kubernetes --for=create {TIMEOUT}")
    host.start("kube-controller-manager", *CONTROLLER, *CONTROLLER_MANAGER)
    host.start("kube-scheduler", *CONTROLLER)
    Path("Corefile").write_text(COREFILE)
    host.start("coredns")


def write_credentials() -> None:
    """All components share one administrator's token."""
    host.run(
        *shlex.split("openssl req -x509 -newkey rsa:2048 -noenc -keyout api.key -out api.crt"),
        *shlex.split(f"-subj /CN=api -addext subjectAltName=IP:{HOST_ADDRESS}"),
        *shlex.split("-addext basicConstraints=critical,CA:FALSE"),
    )
    token = secrets.token_hex()
    Path("tokens.csv").write_text(f"{token},admin,admin,system:masters\n")
    server = f"--server=https://{HOST_ADDRESS}:{API_PORT}"
    kubectl(f"config set-cluster test {server} --certificate-authority=api.crt --embed-certs")
    kubectl(f"config set-credentials admin --token={token}")
    kubectl("config set-context test --cluster=test --user=admin")
    kubectl("config use-context test")
