{{- $state := include "skep.state" . | fromJson -}}
{{- $addresses := list -}}
{{- $peers := list -}}
{{- range $id := until (int $state.initial.brokers) -}}
{{- $address := printf "%s-broker-%d.%s:26502" (include "skep.name" $) $id (include "skep.brokerDomain" $) -}}
{{- $addresses = append $addresses $address -}}
{{- $peers = append $peers (printf "%d=%s" $id $address) -}}
{{- end -}}
# The cluster's first configuration. A broker on an empty volume must start from the same one as the
# others did, so it never changes, and it outlives the release as the volumes do.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "skep.metadata" (list . "bootstrap") | nindent 2 }}
  annotations:
    {{- include "skep.keep" $ | nindent 4 }}
    skep/brokers: {{ int .Values.broker.replicas | quote }}
    skep/scaled: {{ quote $state.scaled }}
    skep/restoring: {{ not (empty (include "skep.restoreSource" .)) | quote }}
immutable: true
data:
  SKEP_CLUSTER_ID: {{ quote .Values.cluster.name }}
  SKEP_PEERS: {{ join "," $peers | quote }}
  SKEP_BROKERS: {{ join "," $addresses | quote }}
  SKEP_PARTITIONS: {{ int $state.initial.partitions | quote }}
  SKEP_REPLICATION_FACTOR: {{ int $state.initial.replicationFactor | quote }}
