{{- $state := include "skep.state" . | fromJson -}}
{{- $secrets := include "skep.secrets" . | fromJson -}}
{{- $component := list . "broker" -}}
{{- $own := .Values.broker -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "skep.metadata" $component | nindent 2 }}
    app.kubernetes.io/component: broker
  {{- /* The guard admits a scale-down only together with a new value of this annotation. */}}
  {{- if $state.automatic }}
  annotations:
    skep/drained-to: {{ printf "%d/%d" (int $own.replicas) (int .Release.Revision) | quote }}
  {{- else if .Values.scaling.drainedTo }}
  annotations:
    skep/drained-to: {{ int .Values.scaling.drainedTo | quote }}
  {{- end }}
spec:
  replicas: {{ ternary (int $own.replicas) 0 (empty (include "skep.restoreSource" .)) }}
  serviceName: {{ include "skep.name" . }}-broker
  # No broker is ready before a quorum runs, and a new cluster needs all its brokers.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int $own.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "skep.componentSelector" $component | nindent 6 }}
  template:
    metadata:
      {{- include "skep.nodeMetadata" $component | nindent 6 }}
    spec:
      serviceAccountName: {{ include "skep.serviceAccount" . | quote }}
      terminationGracePeriodSeconds: {{ int $own.terminationGracePeriodSeconds }}
      {{- include "skep.pod" (list . $own) | nindent 6 }}
      {{- include "skep.spread" (list . "broker" $own) | trim | nindent 6 }}
      containers:
        - {{ include "skep.container" . | indent 10 | trim }}
          args: [serve, --config, /etc/skep/config/skep.yaml]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - {name: SKEP_NODE_ID, value: hostname}
            - {name: SKEP_AUTO_JOIN, value: "true"}
            - {name: SKEP_CLUSTER_ADVERTISE, value: "$(POD_NAME).{{ include "skep.brokerDomain" . }}:26502"}
            {{- include "skep.storageEnv" . | nindent 12 }}
            {{- if .Values.zones.enabled }}
            - name: SKEP_ZONE
              valueFrom:
                fieldRef: {fieldPath: {{ .Values.zones.podLabel | default "topology.kubernetes.io/zone" | printf "metadata.labels['%s']" | quote }}}
            {{- end }}
            {{- range $purpose, $name := pick $secrets "scaling" "metrics" }}
            - name: {{ upper $purpose }}_PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ quote $name }}, key: password}
            {{- end }}
            {{- with $own.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with include "skep.storageEnvFrom" . }}{{ trim . | nindent 10 }}{{ end }}
          ports:
            - {name: grpc, containerPort: 26500}
            - {name: rest, containerPort: 8080}
            - {name: management, containerPort: 9600}
            - {name: cluster, containerPort: 26502}
          {{- include "skep.probes" (list . $own) | trim | nindent 10 }}
          resources:
            {{- toYaml $own.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/skep}
            {{- if .Values.backup.existingClaim }}
            - {name: backups, mountPath: /var/lib/skep-backups}
            {{- end }}
            {{- include "skep.nodeMounts" $component | nindent 12 }}
      volumes:
        {{- with .Values.backup.existingClaim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- include "skep.nodeVolumes" $component | nindent 8 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        {{- include "skep.claim" . | nindent 8 }}
