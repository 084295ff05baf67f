{{- /*
One Job for each broker fills the claim that the StatefulSet adopts later. An init container would run
again on a broker that has lost its volume, and bring an old backup into a running cluster.
*/ -}}
{{- if include "skep.restoreSource" . -}}
{{- $own := .Values.broker -}}
{{- range $id := until (int (include "skep.state" . | fromJson).initial.brokers) }}
{{- $claim := printf "data-%s-broker-%d" (include "skep.name" $) $id }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "skep.componentSelector" (list $ "broker") | nindent 4 }}
  annotations:
    {{- include "skep.keep" $ | nindent 4 }}
    {{- /* The claim leaves the manifests after the restore. */}}
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec:
  {{- include "skep.claim" $ | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "skep.metadata" (list $ (printf "restore-%d" $id)) | nindent 2 }}
spec:
  backoffLimit: 2
  template:
    metadata:
      labels:
        {{- merge (include "skep.componentSelector" (list $ "restore") | fromYaml) $own.podLabels $.Values.commonLabels | toYaml | nindent 8 }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ include "skep.serviceAccount" $ | quote }}
      {{- include "skep.pod" (list $ $own) | nindent 6 }}
      {{- /* A volume is created in the zone of its first pod. */}}
      {{- include "skep.spread" (list $ "restore" $own) | trim | nindent 6 }}
      containers:
        - {{ include "skep.container" $ | indent 10 | trim }}
          args:
            - restore
            - {{ ternary "--backup-id" "--at" (empty $.Values.restore.at) }}
            - {{ include "skep.restoreSource" $ | quote }}
            {{- with $.Values.restore.lineage }}
            - --lineage
            - {{ quote . }}
            {{- end }}
            - --node-id
            - "{{ $id }}"
          env:
            - {name: SKEP_CLUSTER_ID, value: {{ replace "$" "$$" $.Values.cluster.name | quote }}}
            {{- include "skep.storageEnv" $ | nindent 12 }}
            {{- /* The brokers' file would need all their Secrets. */}}
            {{- range $key, $value := mergeOverwrite (deepCopy $.Values.config) (deepCopy $own.config) }}
            {{- if and (regexMatch "^(backup|documents)-" $key) (not (kindIs "invalid" $value)) }}
            - {name: SKEP_{{ upper $key | replace "-" "_" }}, value: {{ include "skep.settingText" $value | replace "$" "$$" | quote }}}
            {{- end }}
            {{- end }}
            {{- with $own.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with include "skep.storageEnvFrom" $ }}{{ trim . | nindent 10 }}{{ end }}
          resources:
            {{- toYaml $own.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/skep}
            - {name: tmp, mountPath: /tmp}
            {{- if $.Values.backup.existingClaim }}
            - {name: backups, mountPath: /var/lib/skep-backups, readOnly: true}
            {{- end }}
            {{- with $own.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: {{ $claim }}}
        - name: tmp
          emptyDir: {}
        {{- with $.Values.backup.existingClaim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- with $own.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- end }}
