commonLabels: {team: payments}
image: {repository: registry.example/skep, tag: "1.0", pullSecrets: [registry]}
cluster:
  name: "orders: $(EU) #1"
  partitions: 6
  ipv6: true
  initial: {brokers: 3, partitions: 3, replicationFactor: 3}
broker: &node
  replicas: 4
  config: {log-level: debug}
  spread: {nodes: required, zones: required}
  env: [{name: NO_PROXY, value: .svc}]
  envFrom: [{secretRef: {name: exporters}}]
  volumes: [{name: extra, emptyDir: {}}]
  volumeMounts: [{name: extra, mountPath: /extra}]
  podLabels: {tier: "1"}
  podAnnotations: {note: "a: b"}
  nodeSelector: {pool: engines}
  tolerations: [{key: engines, operator: Exists}]
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: database}}}
  priorityClassName: high
gateway: *node
auth:
  method: oidc
  oidc:
    issuerUri: https://id.example/realms/acme
    audiences: [skep]
    clientIdClaim: client_id
    clientId: skep
    existingSecret: oidc
    caSecret: oidc-ca
    scalingClient: {clientId: scaling, existingSecret: scaling, tokenUrl: https://id.example/token, scope: a b}
  initialization:
    default-roles: {admin: {users: [ada]}}
tls: {existingSecret: api-tls, clientCaSecret: clients}
clusterTls: {existingSecret: nodes, name: nodes.example}
service: {type: LoadBalancer, annotations: {a: b}, loadBalancerSourceRanges: [192.0.2.0/24]}
ingress:
  rest: {host: skep.example, className: nginx, tlsSecret: public, annotations: {a: b}}
  grpc: {host: grpc.skep.example}
networkPolicy:
  clients: []
  restrictEgress: true
  egress: [{ports: [{port: 443}]}]
metrics:
  open: true
  serviceMonitor: {enabled: true, labels: {release: prometheus}}
backup: {url: s3://backups/skep, existingSecret: s3, schedule: 1h, retention: 7d}
zones: {enabled: true, podLabel: topology.kubernetes.io/zone}
chaos: {enabled: true}
serviceAccount: {annotations: {a: b}}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
