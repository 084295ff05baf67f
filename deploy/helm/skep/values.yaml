# The guide is docs/operating/kubernetes.md. values.schema.json rejects unknown keys.

# Prefix of all resource names. Default: the release name, with "-skep" unless it contains "skep".
fullnameOverride: ""
# Labels of all resources.
commonLabels: {}

image:
  # Push the image of `cargo xtask dist` to your registry, and name it here.
  repository: localhost/skep
  # Default: the chart's appVersion.
  tag: ""
  # sha256:...; overrides the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

cluster:
  # Nodes and volumes with another name are rejected. Fixed by the first install.
  name: skep-cluster
  # Can be raised, but never lowered.
  partitions: 3
  replicationFactor: 3
  # DNS domain of the Kubernetes cluster. Fixed by the first install.
  domain: cluster.local
  # Listen on "::" instead of "0.0.0.0".
  ipv6: false
  # The shape at the first install: {brokers, partitions, replicationFactor}. Helm reads it from the
  # cluster. With `helm template` or Argo CD, set it before you scale.
  initial: {}

# Settings of brokers and gateways, as in a --config file: docs/reference/settings.md.
config:
  log-format: json

# URL of the REST port as browsers see it. Default: that of ingress.rest.
publicUrl: ""

secrets:
  # Secret with the values of `camunda.secrets.NAME`, one key each: docs/secrets.md. Job workers can read them.
  existingSecret: ""

mcp:
  # Serve /mcp/cluster and /mcp/processes on the REST port: docs/mcp.md.
  enabled: false

broker:
  # A change moves partition replicas; see `scaling`.
  replicas: 3
  # Settings of brokers only, such as history and exporters.
  config: {}
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 2Gi}
  # Kubernetes does not allow changes to these after the install.
  persistence:
    size: 16Gi
    # Default: the cluster's default class.
    storageClass: ""
    accessMode: ReadWriteOnce
  # `preferred`, `required` or `none`. For nodes, `required` means at most one pod on each.
  spread:
    nodes: preferred
    zones: preferred
  # A broker is ready once it has its history and the unexported log. Keep maxUnavailable at 1 with local disks.
  disruptionBudget:
    enabled: true
    maxUnavailable: 1
  # Time for clients to reconnect to a ready broker before a rolling update restarts the next.
  minReadySeconds: 10
  terminationGracePeriodSeconds: 60
  # Timing fields of the probes. The startup probe checks liveness, so it never ends a long recovery.
  startupProbe: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 60}
  readinessProbe: {periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 3}
  livenessProbe: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
  # The rest has the format of the pod's or container's field.
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""

gateway:
  # With 0, the Service sends clients to the brokers' embedded gateways.
  replicas: 2
  config: {}
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 512Mi}
  spread:
    nodes: preferred
    zones: preferred
  disruptionBudget:
    enabled: true
    maxUnavailable: 1
  minReadySeconds: 0
  # A terminating gateway serves this long, until load balancers have removed it.
  preStopSeconds: 5
  terminationGracePeriodSeconds: 45
  startupProbe: {periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 60}
  readinessProbe: {periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 3}
  livenessProbe: {periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  priorityClassName: ""

scaling:
  # Hook Jobs apply changes of broker.replicas, cluster.partitions and cluster.replicationFactor.
  automatic: true
  # How long a Job may move replicas. Give helm a --timeout that is at least as long.
  timeoutSeconds: 1800
  # Without the Jobs, set this to broker.replicas to confirm that the other brokers were removed.
  drainedTo: 0
  # Two admission policies. One rejects `kubectl scale` and other scale-downs that skip the drain. The other pauses a
  # rolling update while a broker is not ready, and stays until you delete it. Installing them needs cluster-wide rights.
  guard: true
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 128Mi}

auth:
  # `basic`, `oidc` or `none`.
  method: basic
  # Secrets with the key `password`. Default: generated once.
  basic:
    # The user `admin`.
    adminSecret: ""
    # The user `skep-scaling`, with SYSTEM READ and UPDATE.
    scalingSecret: ""
    # The user `skep-metrics`, with SYSTEM READ.
    metricsSecret: ""
  # Other --oidc-* settings go into `config`.
  oidc:
    issuerUri: ""
    audiences: []
    usernameClaim: ""
    clientIdClaim: ""
    groupsClaim: ""
    # Enables the console login.
    clientId: ""
    # Secret with the key `client-secret`.
    existingSecret: ""
    # Secret with the key `ca.crt`, if the provider has a private CA.
    caSecret: ""
    # A client with the client credentials grant, for the scaling Jobs. It gets SYSTEM READ and UPDATE.
    scalingClient:
      clientId: ""
      # Secret with the key `client-secret`.
      existingSecret: ""
      tokenUrl: ""
      audience: ""
      scope: ""
  # Secret with the key `token`, for repairs while partition 1 is down. Default: generated once.
  recoverySecret: ""
  # camunda.security.initialization: users, roles, authorizations, default-roles, ...
  initialization: {}

# TLS of the gRPC, REST and management ports.
tls:
  # Secret with `tls.crt` and `tls.key`. Empty means plaintext.
  existingSecret: ""
  # Its key with the CA, for the scaling Jobs and Prometheus. Empty for a public CA.
  caKey: ca.crt
  # A name in the certificate. Default: NAME-gateway.NAMESPACE.svc.
  serverName: ""
  # Secret with the key `ca.crt`: the CAs of client certificates.
  clientCaSecret: ""
  # `required` or `optional`; only with clientCaSecret.
  clientAuth: required

# Mutual TLS between nodes.
clusterTls:
  # `require`, "off", or `prefer` as the step between them.
  mode: require
  # Secret with `tls.crt`, `tls.key` and `ca.crt`. Default: generated once, valid for ten years.
  existingSecret: ""
  # A DNS name that every node's certificate must have; for a CA that also issues other certificates.
  name: ""

# The Service for clients, NAME-gateway. It never exposes the management port.
service:
  type: ClusterIP
  annotations: {}
  # A console session is local to one gateway.
  sessionAffinity: ClientIP
  loadBalancerSourceRanges: []

# A host creates the Ingress. Admit the ingress controller in networkPolicy.clients.
ingress:
  rest: {host: "", className: "", annotations: {}, tlsSecret: ""}
  grpc: {host: "", className: "", annotations: {}, tlsSecret: ""}

networkPolicy:
  enabled: true
  # Peers that may reach gRPC and REST. Default: the pods of this namespace.
  clients:
    - podSelector: {}
  # Peers that may reach the management port.
  management:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}
  # Allow outbound connections only to other nodes, to DNS, and by the rules in `egress`.
  restrictEgress: false
  egress: []

metrics:
  # Serve metrics without credentials.
  open: false
  serviceMonitor:
    enabled: false
    labels: {}
    interval: 30s
    # Further fields of the endpoint, such as oauth2 or relabelings.
    endpoint: {}

backup:
  # s3://BUCKET/PREFIX, gs://... or az://...
  url: ""
  # Secret with the provider's environment variables, such as AWS_ACCESS_KEY_ID.
  existingSecret: ""
  # Instead of a URL: a ReadWriteMany claim.
  existingClaim: ""
  # --backup-schedule and --backup-retention.
  schedule: ""
  retention: ""
  # --backup-continuous: records the restore points that restore.at needs.
  continuous: false

restore:
  # Restores this backup into new volumes, and starts no broker. A string, because Helm rounds large numbers.
  backupId: ""
  # Instead of a backup: the last restore point at or before this time, such as "2026-03-04T09:13:00Z".
  at: ""
  # With `at`, if several lineages cover that time.
  lineage: ""

zones:
  # Spread each partition's replicas over the brokers' zones.
  enabled: false
  # Pod label with the zone. Default: topology.kubernetes.io/zone, which Kubernetes sets from 1.35.
  podLabel: ""

# Fault injection for chaos experiments. Leave it off in production.
chaos:
  enabled: false
  # Secret with the key `token`. Default: generated once.
  existingSecret: ""

serviceAccount:
  create: true
  name: ""
  # For workload identity, such as eks.amazonaws.com/role-arn.
  annotations: {}

# These meet the restricted Pod Security Standard. On OpenShift, set the three IDs to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
