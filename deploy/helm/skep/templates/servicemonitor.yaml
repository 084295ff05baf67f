{{- $own := .Values.metrics.serviceMonitor -}}
{{- if $own.enabled -}}
{{- $endpoint := dict "port" "management" "path" "/metrics" "interval" $own.interval "scheme" "http" -}}
{{- with .Values.tls.existingSecret -}}
{{- $tls := dict "serverName" (include "skep.serverName" $) -}}
{{- if $.Values.tls.caKey }}{{ $_ := set $tls "ca" (dict "secret" (dict "name" . "key" $.Values.tls.caKey)) }}{{ end -}}
{{- $_ := mergeOverwrite $endpoint (dict "scheme" "https" "tlsConfig" $tls) -}}
{{- end -}}
{{- $hasLogin := and (eq .Values.auth.method "basic") (not .Values.metrics.open) -}}
{{- if $hasLogin -}}
{{- $username := dict "name" (printf "%s-metrics-username" (include "skep.name" .)) "key" "username" -}}
{{- $password := dict "name" (include "skep.secrets" . | fromJson).metrics "key" "password" -}}
{{- $_ := set $endpoint "basicAuth" (dict "username" $username "password" $password) -}}
{{- end -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "skep.metadata" (list . "nodes") | nindent 2 }}
    {{- with $own.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  podTargetLabels: [app.kubernetes.io/instance, app.kubernetes.io/component]
  selector:
    matchLabels:
      {{- include "skep.selector" . | nindent 6 }}
      app.kubernetes.io/component: management
  endpoints:
    {{- list (mergeOverwrite $endpoint $own.endpoint) | toYaml | nindent 4 }}
{{- if $hasLogin }}
---
# A ServiceMonitor takes the username only from a Secret.
apiVersion: v1
kind: Secret
metadata:
  {{- include "skep.metadata" (list . "metrics-username") | nindent 2 }}
data:
  username: {{ b64enc "skep-metrics" }}
{{- end }}
{{- end }}
