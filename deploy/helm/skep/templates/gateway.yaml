{{- $component := list . "gateway" -}}
{{- $own := .Values.gateway -}}
{{- if $own.replicas -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "skep.metadata" $component | nindent 2 }}
    app.kubernetes.io/component: gateway
spec:
  replicas: {{ ternary (int $own.replicas) 0 (empty (include "skep.restoreSource" .)) }}
  minReadySeconds: {{ int $own.minReadySeconds }}
  strategy:
    type: RollingUpdate
    {{- if eq $own.spread.nodes "required" }}
    # An additional pod may find no free node.
    rollingUpdate: {maxUnavailable: 1, maxSurge: 0}
    {{- else }}
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
    {{- end }}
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
      {{- include "skep.spread" (list . "gateway" $own) | trim | nindent 6 }}
      containers:
        - {{ include "skep.container" . | indent 10 | trim }}
          args: [gateway, --config, /etc/skep/config/skep.yaml]
          env:
            - name: SKEP_BROKERS
              valueFrom:
                configMapKeyRef: {name: {{ include "skep.name" . }}-bootstrap, key: SKEP_BROKERS}
            {{- with $own.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $own.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: grpc, containerPort: 26500}
            - {name: rest, containerPort: 8080}
            - {name: management, containerPort: 9600}
          {{- include "skep.probes" (list . $own) | trim | nindent 10 }}
          {{- with $own.preStopSeconds }}
          lifecycle:
            preStop:
              sleep: {seconds: {{ int . }}}
          {{- end }}
          resources:
            {{- toYaml $own.resources | nindent 12 }}
          volumeMounts:
            {{- include "skep.nodeMounts" $component | nindent 12 }}
      volumes:
        {{- include "skep.nodeVolumes" $component | nindent 8 }}
{{- end }}
