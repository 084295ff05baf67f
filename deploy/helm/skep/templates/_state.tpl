{{/*
What the installed release says about the cluster, as JSON. `lookup` finds nothing under `helm template`.

  initial    the shape at the first install, which brokers need whenever they start on an empty volume
  previous   the broker count before this revision; 0 if unknown
  running    the StatefulSet's present replica count
  installed  the bootstrap ConfigMap's data, if it exists
  scaled     the shape has differed from the initial one, now or earlier
  restoring  the last revision ran the restore Jobs
  automatic  hook Jobs apply changes of the shape
*/}}
{{- define "skep.state" -}}
{{- /* Cached, because each lookup is a request. */ -}}
{{- if not (hasKey .Values "_state") -}}
{{- $name := include "skep.name" . -}}
{{- $isLive := not (empty (lookup "apps/v1" "StatefulSet" .Release.Namespace "")) -}}
{{- $record := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-bootstrap" $name) -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-broker" $name) | dig "spec" "replicas" 0 -}}
{{- $wanted := dict "brokers" (int .Values.broker.replicas) "partitions" (int .Values.cluster.partitions) "replicationFactor" (int .Values.cluster.replicationFactor) -}}
{{- $initial := .Values.cluster.initial | default $wanted -}}
{{- with $record.data -}}
{{- $initial = dict "brokers" (len (splitList "," .SKEP_PEERS)) "partitions" (int .SKEP_PARTITIONS) "replicationFactor" (int .SKEP_REPLICATION_FACTOR) -}}
{{- end -}}
{{- $notes := dig "metadata" "annotations" dict $record -}}
{{- $previous := max (get $notes "skep/brokers" | int) $running -}}
{{- $auth := .Values.auth -}}
{{- $needsCertificate := and .Values.tls.clientCaSecret (eq .Values.tls.clientAuth "required") -}}
{{- $hasAccess := or (eq $auth.method "basic") (and (eq $auth.method "oidc") $auth.oidc.scalingClient.clientId) (and (eq $auth.method "none") (not $needsCertificate)) -}}
{{- $state := dict "initial" $initial "previous" $previous "running" $running "installed" ($record.data | default dict) -}}
{{- $_ := set $state "scaled" (or (ne (toJson $initial) (toJson $wanted)) (eq (get $notes "skep/scaled") "true")) -}}
{{- $_ = set $state "restoring" (eq (get $notes "skep/restoring") "true") -}}
{{- $_ = set $state "automatic" (and $isLive .Values.scaling.automatic (not (empty $hasAccess)) (not (include "skep.restoreSource" .))) -}}
{{- $_ = set .Values "_state" (toJson $state) -}}
{{- end -}}
{{- get .Values "_state" -}}
{{- end -}}

{{/* The backup id or the time that is being restored; empty otherwise. */}}
{{- define "skep.restoreSource" -}}
{{- .Values.restore.backupId | default .Values.restore.at | default "" -}}
{{- end -}}
