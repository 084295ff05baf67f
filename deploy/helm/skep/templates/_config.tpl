{{/* The --config file. Takes (list $ COMPONENT). */}}
{{- define "skep.config" -}}
{{- $root := first . -}}
{{- $component := index . 1 -}}
{{- $v := $root.Values -}}
{{- $own := dict "bind" (ternary "::" "0.0.0.0" $v.cluster.ipv6) "grpc-port" 26500 "rest-port" 8080 "management-port" 9600 -}}
{{- $_ := merge $own (dict "cluster-id" $v.cluster.name "auth" $v.auth.method "cluster-tls" $v.clusterTls.mode) -}}

{{- /* Empty values are left out. */ -}}
{{- $optional := dict "public-url" $v.publicUrl "open-metrics" $v.metrics.open "mcp" (default dict $v.mcp).enabled -}}
{{- if and $v.ingress.rest.host (not $v.publicUrl) -}}
{{- $_ = set $optional "public-url" (printf "%s://%s" (ternary "http" "https" (empty $v.ingress.rest.tlsSecret)) $v.ingress.rest.host) -}}
{{- end -}}
{{- if ne $v.clusterTls.mode "off" -}}
{{- $_ = merge $optional (dict "cluster-tls-cert" "/etc/skep/cluster-tls/tls.crt" "cluster-tls-key" "/etc/skep/cluster-tls/tls.key" "cluster-tls-ca" "/etc/skep/cluster-tls/ca.crt" "cluster-tls-name" $v.clusterTls.name) -}}
{{- end -}}
{{- if $v.tls.existingSecret -}}
{{- $_ = merge $optional (dict "tls-cert" "/etc/skep/tls/tls.crt" "tls-key" "/etc/skep/tls/tls.key") -}}
{{- end -}}
{{- if $v.tls.clientCaSecret -}}
{{- $_ = merge $optional (dict "tls-client-ca" "/etc/skep/client-ca/ca.crt" "tls-client-auth" $v.tls.clientAuth) -}}
{{- /* The scaling Jobs and Prometheus log in instead. */ -}}
{{- if ne $v.auth.method "none" }}{{ $_ = set $optional "management-tls-client-auth" "optional" }}{{ end -}}
{{- end -}}
{{- if ne $v.auth.method "none" }}{{ $_ = set $optional "recovery-token-file" "/etc/skep/recovery/token" }}{{ end -}}
{{- if eq $v.auth.method "oidc" -}}
{{- with $v.auth.oidc -}}
{{- $_ = merge $optional (dict "oidc-issuer-uri" .issuerUri "oidc-audiences" .audiences "oidc-client-id" .clientId) -}}
{{- $_ = merge $optional (dict "oidc-username-claim" .usernameClaim "oidc-client-id-claim" .clientIdClaim "oidc-groups-claim" .groupsClaim) -}}
{{- if .existingSecret }}{{ $_ = set $optional "oidc-client-secret-file" "/etc/skep/oidc/client-secret" }}{{ end -}}
{{- if .caSecret }}{{ $_ = set $optional "oidc-ca-file" "/etc/skep/oidc-ca/ca.crt" }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if (default dict $v.secrets).existingSecret }}{{ $_ = set $optional "secrets-dir" "/etc/skep/cluster-secrets" }}{{ end -}}
{{- if $v.chaos.enabled -}}
{{- $_ = merge $optional (dict "chaos" true "chaos-token-file" "/etc/skep/chaos/token") -}}
{{- end -}}
{{- if eq $component "broker" -}}
{{- $_ = set $own "cluster-bind" (ternary "[::]:26502" "0.0.0.0:26502" $v.cluster.ipv6) -}}
{{- $_ = merge $optional (dict "backup-schedule" $v.backup.schedule "backup-retention" $v.backup.retention "backup-continuous" $v.backup.continuous) -}}
{{- if eq $v.auth.method "basic" }}{{ $_ = set $optional "admin-password-file" "/etc/skep/admin/password" }}{{ end -}}
{{- if ne $v.auth.method "none" -}}
{{- $_ = set $optional "camunda.security.initialization" (include "skep.initialization" $root | fromYaml) -}}
{{- end -}}
{{- end -}}
{{- range $key, $value := $optional }}{{ if $value }}{{ $_ = set $own $key $value }}{{ end }}{{ end -}}

{{- $given := mergeOverwrite (deepCopy $v.config) (deepCopy (get $v $component).config) -}}
{{- $environment := list "node-id" "peers" "brokers" "partitions" "replication-factor" "join" "auto-join" "cluster-advertise" "data-dir" "backup-dir" "backup-url" "zone" -}}
{{- range $key, $value := $given -}}
{{- if or (hasKey $own $key) (has $key $environment) -}}
{{- fail (printf "the chart sets %s itself; remove it from config or %s.config, and use the chart's value for it (see values.yaml)" $key $component) -}}
{{- end -}}
{{- $_ = set $own $key $value -}}
{{- end -}}

{{- /* Either setting turns the Host check on, which must still admit clients inside the cluster. */ -}}
{{- $hosts := get $own "trusted-hosts" | default list -}}
{{- if or $hosts (hasKey $own "public-url") -}}
{{- $service := printf "%s-gateway.%s" (include "skep.name" $root) $root.Release.Namespace -}}
{{- $internal := list $service (printf "%s.svc.%s" $service $v.cluster.domain) (printf "*.%s" (include "skep.brokerDomain" $root)) -}}
{{- $_ = set $own "trusted-hosts" (concat (kindIs "string" $hosts | ternary (splitList "," (toString $hosts)) $hosts) $internal) -}}
{{- end -}}
{{- toYaml $own -}}
{{- end -}}

{{/* auth.initialization, with the identities of the scaling Jobs and Prometheus. */}}
{{- define "skep.initialization" -}}
{{- $auth := .Values.auth -}}
{{- $all := deepCopy $auth.initialization -}}
{{- $system := dict "resource-type" "SYSTEM" "resource-id" "*" -}}
{{- $users := list -}}
{{- $grants := list -}}
{{- if eq $auth.method "basic" -}}
{{- $users = list (dict "username" "skep-scaling" "password" "${SCALING_PASSWORD}") (dict "username" "skep-metrics" "password" "${METRICS_PASSWORD}") -}}
{{- $grants = append $grants (merge (dict "owner-type" "USER" "owner-id" "skep-scaling" "permissions" (list "READ" "UPDATE")) $system) -}}
{{- $grants = append $grants (merge (dict "owner-type" "USER" "owner-id" "skep-metrics" "permissions" (list "READ")) $system) -}}
{{- else if $auth.oidc.scalingClient.clientId -}}
{{- $owner := printf "%s%s" (get .Values.config "oidc-name-prefix") $auth.oidc.scalingClient.clientId -}}
{{- $grants = list (merge (dict "owner-type" "CLIENT" "owner-id" $owner "permissions" (list "READ" "UPDATE")) $system) -}}
{{- end -}}
{{- with concat ($all.users | default list) $users }}{{ $_ := set $all "users" . }}{{ end -}}
{{- with concat ($all.authorizations | default list) $grants }}{{ $_ := set $all "authorizations" . }}{{ end -}}
{{- toYaml $all -}}
{{- end -}}

{{/* A setting as an environment variable. Helm reads numbers as floats, which `toString` prints with an exponent. */}}
{{- define "skep.settingText" -}}
{{- if kindIs "slice" . -}}
{{- range $at, $item := . }}{{ if $at }},{{ end }}{{ include "skep.settingText" $item }}{{ end -}}
{{- else if kindIs "string" . -}}
{{- . -}}
{{- else -}}
{{- toJson . -}}
{{- end -}}
{{- end -}}
