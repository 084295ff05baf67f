{{- range $component := list "broker" "gateway" }}
{{- $own := get $.Values $component }}
{{- if and $own.replicas $own.disruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "skep.metadata" (list $ $component) | nindent 2 }}
spec:
  maxUnavailable: {{ int $own.disruptionBudget.maxUnavailable }}
  # A broker that is not ready may still vote in other partitions.
  unhealthyPodEvictionPolicy: {{ ternary "IfHealthyBudget" "AlwaysAllow" (eq $component "broker") }}
  selector:
    matchLabels:
      {{- include "skep.componentSelector" (list $ $component) | nindent 6 }}
{{- end }}
{{- end }}
