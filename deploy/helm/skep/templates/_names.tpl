{{/* Short enough for "-broker" and the revision hash in a label. */}}
{{- define "skep.name" -}}
{{- $name := .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-skep" .Release.Name) (contains "skep" .Release.Name)) | replace "." "-" -}}
{{- if gt (len $name) 44 -}}
{{- printf "%s-%s" (trunc 35 $name | trimSuffix "-") (sha256sum $name | trunc 8) -}}
{{- else -}}
{{- $name -}}
{{- end -}}
{{- end -}}

{{/* Selects brokers and gateways. */}}
{{- define "skep.selector" -}}
app.kubernetes.io/name: skep
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* Takes (list $ COMPONENT). Jobs have a name of their own, which keeps them out of Services. */}}
{{- define "skep.componentSelector" -}}
{{- $component := index . 1 -}}
app.kubernetes.io/name: {{ ternary "skep" "skep-job" (has $component (list "broker" "gateway")) }}
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ $component }}
{{- end -}}

{{- define "skep.labels" -}}
{{ include "skep.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | quote }}
{{- with .Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* Name, namespace and labels. Takes (list $ SUFFIX). */}}
{{- define "skep.metadata" -}}
{{- $root := first . -}}
name: {{ include "skep.name" $root }}-{{ index . 1 }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "skep.labels" $root | nindent 2 }}
{{- end -}}

{{- define "skep.image" -}}
{{- with .Values.image -}}
{{- .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end -}}
{{- end -}}
{{- end -}}

{{- define "skep.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (ternary (include "skep.name" .) "default" .Values.serviceAccount.create) -}}
{{- end -}}

{{/* The DNS domain of the broker pods. */}}
{{- define "skep.brokerDomain" -}}
{{ include "skep.name" . }}-broker.{{ .Release.Namespace }}.svc.{{ .Values.cluster.domain }}
{{- end -}}

{{- define "skep.serverName" -}}
{{- .Values.tls.serverName | default (printf "%s-gateway.%s.svc" (include "skep.name" .) .Release.Namespace) -}}
{{- end -}}

{{/* The names of the Secrets in use, by purpose, as JSON. `generated` lists the purposes without an existing one. */}}
{{- define "skep.secrets" -}}
{{- $given := dict -}}
{{- with .Values.auth -}}
{{- if eq .method "basic" -}}
{{- $given = dict "admin" .basic.adminSecret "scaling" .basic.scalingSecret "metrics" .basic.metricsSecret -}}
{{- end -}}
{{- if ne .method "none" }}{{ $_ := set $given "recovery" .recoverySecret }}{{ end -}}
{{- end -}}
{{- if .Values.chaos.enabled }}{{ $_ := set $given "chaos" .Values.chaos.existingSecret }}{{ end -}}
{{- if ne .Values.clusterTls.mode "off" }}{{ $_ := set $given "cluster-tls" .Values.clusterTls.existingSecret }}{{ end -}}
{{- $names := dict "generated" list -}}
{{- range $purpose, $name := $given -}}
{{- $_ := set $names $purpose ($name | default (printf "%s-%s" (include "skep.name" $) $purpose)) -}}
{{- if not $name }}{{ $_ := set $names "generated" (append $names.generated $purpose) }}{{ end -}}
{{- end -}}
{{- toJson $names -}}
{{- end -}}

{{/* Annotations of a resource that outlives the release. Argo CD prunes in spite of Helm's policy. */}}
{{- define "skep.keep" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end -}}
