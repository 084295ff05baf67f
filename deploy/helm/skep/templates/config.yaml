{{- range $component := ternary (list "broker") (list "broker" "gateway") (empty .Values.gateway.replicas) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "skep.metadata" (list $ $component) | nindent 2 }}
data:
  skep.yaml: |
    {{- include "skep.config" (list $ $component) | nindent 4 }}
{{- end }}
