{{- $policy := .Values.networkPolicy -}}
{{- if $policy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "skep.metadata" (list . "nodes") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "skep.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if $policy.restrictEgress }}, Egress{{ end }}]
  ingress:
    - ports: [{port: 26502}]
      from:
        - podSelector:
            matchLabels:
              {{- include "skep.selector" . | nindent 14 }}
    - ports: [{port: 9600}]
      from:
        - podSelector:
            matchLabels:
              {{- include "skep.componentSelector" (list . "scaling") | nindent 14 }}
        {{- with $policy.management }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- /* A rule with an empty `from` would admit everyone. */}}
    {{- with $policy.clients }}
    - ports: [{port: 26500}, {port: 8080}]
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
  {{- if $policy.restrictEgress }}
  egress:
    - ports: [{port: 26502}]
      to:
        - podSelector:
            matchLabels:
              {{- include "skep.selector" . | nindent 14 }}
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    {{- with $policy.egress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}
