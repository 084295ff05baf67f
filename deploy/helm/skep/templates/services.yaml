# The brokers' DNS names. They must resolve before the pods are ready, because readiness needs the other brokers.
apiVersion: v1
kind: Service
metadata:
  {{- include "skep.metadata" (list . "broker") | nindent 2 }}
    app.kubernetes.io/component: broker
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "skep.componentSelector" (list . "broker") | nindent 4 }}
  ports:
    - {name: cluster, port: 26502, targetPort: cluster}
---
# For clients.
apiVersion: v1
kind: Service
metadata:
  {{- include "skep.metadata" (list . "gateway") | nindent 2 }}
    app.kubernetes.io/component: gateway
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  sessionAffinity: {{ .Values.service.sessionAffinity }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    {{- include "skep.componentSelector" (list . (ternary "broker" "gateway" (empty .Values.gateway.replicas))) | nindent 4 }}
  ports:
    {{- $isPlain := empty .Values.tls.existingSecret }}
    - {name: grpc, port: 26500, targetPort: grpc, appProtocol: {{ ternary "kubernetes.io/h2c" "https" $isPlain }}}
    - {name: rest, port: 8080, targetPort: rest, appProtocol: {{ ternary "http" "https" $isPlain }}}
---
# The management ports of all nodes, for Prometheus, the scaling Jobs and operators.
apiVersion: v1
kind: Service
metadata:
  {{- include "skep.metadata" (list . "management") | nindent 2 }}
    app.kubernetes.io/component: management
spec:
  clusterIP: None
  selector:
    {{- include "skep.selector" . | nindent 4 }}
  ports:
    - {name: management, port: 9600, targetPort: management}
