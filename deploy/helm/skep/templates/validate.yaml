{{- /* Rules that span several values, or need the installed release. It renders nothing. */ -}}
{{- $state := include "skep.state" . | fromJson -}}
{{- $name := include "skep.name" . -}}
{{- $v := .Values -}}
{{- $replicas := int $v.broker.replicas -}}

{{- if gt (int $v.cluster.replicationFactor) $replicas -}}
{{- fail (printf "cluster.replicationFactor is %d, but broker.replicas is %d; each replica needs a broker of its own" (int $v.cluster.replicationFactor) $replicas) -}}
{{- end -}}

{{- $fresh := printf "To start a new cluster, uninstall the release and delete its data: kubectl -n %s delete pvc,configmap,secret -l app.kubernetes.io/instance=%s" .Release.Namespace .Release.Name -}}
{{- if lt (int $v.cluster.partitions) (int $state.initial.partitions) -}}
{{- fail (printf "cluster.partitions is %d, but the cluster was created with %d, and the count cannot decrease. %s" (int $v.cluster.partitions) (int $state.initial.partitions) $fresh) -}}
{{- end -}}
{{- with $state.installed -}}
{{- if ne .SKEP_CLUSTER_ID $v.cluster.name -}}
{{- fail (printf "cluster.name cannot change from %q. %s" .SKEP_CLUSTER_ID $fresh) -}}
{{- end -}}
{{- if not (hasSuffix (printf ".%s:26502" (include "skep.brokerDomain" $)) .SKEP_PEERS) -}}
{{- fail (printf "cluster.domain cannot change: the brokers are %s. %s" .SKEP_PEERS $fresh) -}}
{{- end -}}
{{- end -}}

{{- $drainedTo := int $v.scaling.drainedTo -}}
{{- if and $drainedTo (ne $drainedTo $replicas) -}}
{{- fail (printf "scaling.drainedTo is %d, but broker.replicas is %d; remove scaling.drainedTo, which confirms a single scale-down" $drainedTo $replicas) -}}
{{- end -}}
{{- if and (lt $replicas (int $state.previous)) (not $drainedTo) -}}
{{- if .Release.IsInstall -}}
{{- fail (printf "the retained volumes belong to a cluster of %d brokers; install with broker.replicas=%d, then scale down. %s" (int $state.previous) (int $state.previous) $fresh) -}}
{{- else if not $state.automatic -}}
{{- fail (printf "broker.replicas goes from %d to %d, but no Job can drain the brokers: that needs scaling.automatic, and with OIDC auth.oidc.scalingClient. Or run `skep cluster scale --remove-from %d` yourself, then set scaling.drainedTo=%d" (int $state.previous) $replicas $replicas $replicas) -}}
{{- end -}}
{{- end -}}

{{- if eq $v.auth.method "oidc" -}}
{{- with $v.auth.oidc -}}
{{- if not (and .issuerUri .audiences) -}}
{{- fail "auth.method=oidc needs auth.oidc.issuerUri and auth.oidc.audiences" -}}
{{- end -}}
{{- if and .scalingClient.clientId (not (and .scalingClient.existingSecret .scalingClient.tokenUrl .clientIdClaim)) -}}
{{- fail "auth.oidc.scalingClient needs existingSecret and tokenUrl, and auth.oidc.clientIdClaim to recognise its tokens" -}}
{{- end -}}
{{- end -}}
{{- with $v.metrics -}}
{{- if and .serviceMonitor.enabled (not (or .open .serviceMonitor.endpoint.oauth2 .serviceMonitor.endpoint.authorization)) -}}
{{- fail "with OIDC, Prometheus needs a token: set metrics.serviceMonitor.endpoint.oauth2, or metrics.open=true" -}}
{{- end -}}
{{- end -}}
{{- else if or $v.auth.oidc.issuerUri $v.auth.oidc.clientId -}}
{{- fail (printf "auth.oidc has no effect with auth.method=%s; set auth.method=oidc" $v.auth.method) -}}
{{- end -}}
{{- if and (eq $v.auth.method "none") $v.auth.initialization -}}
{{- fail "auth.initialization has no effect with auth.method=none" -}}
{{- end -}}
{{- if and $v.tls.clientCaSecret (not $v.tls.existingSecret) -}}
{{- fail "tls.clientCaSecret needs tls.existingSecret" -}}
{{- end -}}

{{- if $v.networkPolicy.enabled -}}
{{- if and $v.networkPolicy.egress (not $v.networkPolicy.restrictEgress) -}}
{{- fail "networkPolicy.egress has no effect without networkPolicy.restrictEgress=true" -}}
{{- end -}}
{{- if and $v.metrics.serviceMonitor.enabled (not $v.networkPolicy.management) -}}
{{- fail "the network policy would block Prometheus; admit it in networkPolicy.management" -}}
{{- end -}}
{{- end -}}

{{- if and $v.backup.url $v.backup.existingClaim -}}
{{- fail "set either backup.url or backup.existingClaim" -}}
{{- end -}}
{{- $restore := include "skep.restoreSource" . -}}
{{- if and $v.restore.backupId $v.restore.at -}}
{{- fail "set either restore.backupId or restore.at" -}}
{{- end -}}
{{- if and (or $v.backup.schedule $v.backup.retention $v.backup.continuous $restore) (not (or $v.backup.url $v.backup.existingClaim)) -}}
{{- fail "backup.schedule, backup.retention, backup.continuous and a restore need backup.url or backup.existingClaim" -}}
{{- end -}}
{{- if and $restore $state.running -}}
{{- fail (printf "a restore would stop the running brokers, and needs empty volumes. Restore into another release or namespace. %s" $fresh) -}}
{{- end -}}
{{- if and $state.restoring (not $restore) -}}
{{- range $id := until (int $state.initial.brokers) -}}
{{- $job := printf "%s-restore-%d" $name $id -}}
{{- if not (lookup "batch/v1" "Job" $.Release.Namespace $job | dig "status" "succeeded" 0) -}}
{{- fail (printf "the Job %s has not succeeded, and no broker may start until all are restored; see its log. If it is gone, start again. %s" $job $fresh) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- if and $v.zones.enabled (not $v.zones.podLabel) (semverCompare "<1.35.0-0" .Capabilities.KubeVersion.Version) -}}
{{- fail "zones.enabled needs the zone as a pod label, which Kubernetes sets from 1.35. If a feature gate or a webhook sets one, name it in zones.podLabel" -}}
{{- end -}}
