# Settings of skep.service. A key is a flag of `skep serve` without its dashes: man skep-serve
#
#   sudo -u skep skep config check --config /etc/skep/skep.yaml
#   sudo systemctl restart skep
#
# Secrets such as SKEP_ADMIN_PASSWORD go in /etc/skep/skep.env, one NAME=value a line.

data-dir: /var/lib/skep

# The first start stores these in the data folder, so set them before it.
# partitions: 3
# replication-factor: 3
# node-id: 0
# peers: 0=10.0.0.1:26502,1=10.0.0.2:26502,2=10.0.0.3:26502

# Skep listens on loopback. Turn on authentication and TLS before you change that.
# bind: 0.0.0.0
# auth: basic
# tls-cert: /etc/skep/server.crt
# tls-key: /etc/skep/server.key

# Without mutual TLS, anyone who reaches the cluster port has full control.
# cluster-tls-ca: /etc/skep/cluster-ca.crt
# cluster-tls-cert: /etc/skep/node-0.crt
# cluster-tls-key: /etc/skep/node-0.key
