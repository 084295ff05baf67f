{{/* Fields of every pod. Takes (list $ VALUES), where VALUES is .Values.broker or .Values.gateway. */}}
{{- define "skep.pod" -}}
{{- $root := first . -}}
{{- $own := index . 1 -}}
automountServiceAccountToken: false
{{- /* A Service named skep-gateway would add SKEP_GATEWAY_PORT and others, which look like settings. */}}
enableServiceLinks: false
securityContext:
  {{- toYaml $root.Values.podSecurityContext | nindent 2 }}
{{- with $root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $own $field }}
{{ toYaml (dict $field .) }}
{{- end }}
{{- end }}
{{- end -}}

{{/* Fields of every container. */}}
{{- define "skep.container" -}}
name: skep
image: {{ include "skep.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  {{- toYaml .Values.securityContext | nindent 2 }}
{{- end -}}

{{/* Affinity and topology spread. Takes (list $ COMPONENT VALUES). */}}
{{- define "skep.spread" -}}
{{- $own := index . 2 -}}
{{- $selector := dict "matchLabels" (include "skep.componentSelector" . | fromYaml) -}}
{{- $affinity := deepCopy $own.affinity -}}
{{- $constraints := list -}}
{{- $constraint := dict "maxSkew" 1 "labelSelector" $selector -}}
{{- if eq $own.spread.nodes "required" -}}
{{- $field := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $terms := append (dig "podAntiAffinity" $field list $affinity) (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector) -}}
{{- $affinity = mergeOverwrite $affinity (dict "podAntiAffinity" (dict $field $terms)) -}}
{{- else if eq $own.spread.nodes "preferred" -}}
{{- $constraints = append $constraints (merge (dict "topologyKey" "kubernetes.io/hostname" "whenUnsatisfiable" "ScheduleAnyway") $constraint) -}}
{{- end -}}
{{- if ne $own.spread.zones "none" -}}
{{- $otherwise := ternary "DoNotSchedule" "ScheduleAnyway" (eq $own.spread.zones "required") -}}
{{- $constraints = append $constraints (merge (dict "topologyKey" "topology.kubernetes.io/zone" "whenUnsatisfiable" $otherwise) $constraint) -}}
{{- end -}}
{{- with $affinity }}
affinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $constraints }}
topologySpreadConstraints:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* Labels and annotations of a broker or gateway pod. Takes (list $ COMPONENT). */}}
{{- define "skep.nodeMetadata" -}}
{{- $v := (first .).Values -}}
{{- $own := get $v (index . 1) -}}
labels:
  {{- merge (include "skep.componentSelector" . | fromYaml) $own.podLabels $v.commonLabels | toYaml | nindent 2 }}
annotations:
  {{- merge (dict "checksum/config" (include "skep.config" . | sha256sum)) $own.podAnnotations | toYaml | nindent 2 }}
{{- end -}}

{{/* Takes (list $ VALUES). */}}
{{- define "skep.probes" -}}
{{- $scheme := ternary "HTTP" "HTTPS" (empty (first .).Values.tls.existingSecret) -}}
{{- $own := index . 1 -}}
{{- range $kind := list "startup" "readiness" "liveness" }}
{{ $kind }}Probe:
  httpGet: {path: /actuator/health/{{ ternary "liveness" $kind (eq $kind "startup") }}, port: management, scheme: {{ $scheme }}}
  {{- with get $own (printf "%sProbe" $kind) }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* The Secrets of a broker or gateway, by their folder under /etc/skep, as JSON. Takes (list $ COMPONENT). */}}
{{- define "skep.mountedSecrets" -}}
{{- $v := (first .).Values -}}
{{- $secrets := include "skep.secrets" (first .) | fromJson -}}
{{- $all := merge (dict "tls" $v.tls.existingSecret "client-ca" $v.tls.clientCaSecret) (pick $secrets "cluster-tls" "recovery" "chaos") -}}
{{- with (default dict $v.secrets).existingSecret }}{{ $_ := set $all "cluster-secrets" . }}{{ end -}}
{{- if eq (index . 1) "broker" }}{{ $_ := set $all "admin" $secrets.admin }}{{ end -}}
{{- if eq $v.auth.method "oidc" }}{{ $_ := merge $all (dict "oidc" $v.auth.oidc.existingSecret "oidc-ca" $v.auth.oidc.caSecret) }}{{ end -}}
{{- range $folder, $name := $all }}{{ if not $name }}{{ $_ := unset $all $folder }}{{ end }}{{ end -}}
{{- toJson $all -}}
{{- end -}}

{{/* Takes (list $ COMPONENT). No mount has a subPath, so that renewed certificates reach the pod. */}}
{{- define "skep.nodeMounts" -}}
- {name: config, mountPath: /etc/skep/config, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- range $folder, $_ := include "skep.mountedSecrets" . | fromJson }}
- {name: {{ $folder }}, mountPath: /etc/skep/{{ $folder }}, readOnly: true}
{{- end }}
{{- with (get (first .).Values (index . 1)).volumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* Takes (list $ COMPONENT). */}}
{{- define "skep.nodeVolumes" -}}
- name: config
  configMap: {name: {{ include "skep.name" (first .) }}-{{ index . 1 }}}
- name: tmp
  emptyDir: {}
{{- range $folder, $name := include "skep.mountedSecrets" . | fromJson }}
- name: {{ $folder }}
  secret: {secretName: {{ quote $name }}, defaultMode: 288} # 0440
{{- end }}
{{- with (get (first .).Values (index . 1)).volumes }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/* Environment of brokers and restore Jobs. */}}
{{- define "skep.storageEnv" -}}
{{- /* A subfolder, because the root of a volume may hold lost+found. */ -}}
- {name: SKEP_DATA_DIR, value: /var/lib/skep/data}
{{- range $key := list "SKEP_PEERS" "SKEP_PARTITIONS" "SKEP_REPLICATION_FACTOR" }}
- name: {{ $key }}
  valueFrom:
    configMapKeyRef: {name: {{ include "skep.name" $ }}-bootstrap, key: {{ $key }}}
{{- end }}
{{- with .Values.backup.url }}
- {name: SKEP_BACKUP_URL, value: {{ replace "$" "$$" . | quote }}}
{{- end }}
{{- if .Values.backup.existingClaim }}
- {name: SKEP_BACKUP_DIR, value: /var/lib/skep-backups}
{{- end }}
{{- end -}}

{{- define "skep.storageEnvFrom" -}}
{{- $sources := .Values.broker.envFrom -}}
{{- with .Values.backup.existingSecret }}{{ $sources = prepend $sources (dict "secretRef" (dict "name" .)) }}{{ end -}}
{{- with $sources }}
envFrom:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "skep.claim" -}}
{{- with .Values.broker.persistence -}}
accessModes: [{{ .accessMode }}]
resources:
  requests: {storage: {{ quote .size }}}
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end -}}
{{- end -}}
