{{- /*
Brokers are drained before the StatefulSet shrinks, and added after it has grown. A failed hook stops the
upgrade. A rollback runs the hooks of the revision that it returns to, so every revision has those.
*/ -}}
{{- $state := include "skep.state" . | fromJson -}}
{{- if $state.automatic -}}
{{- $v := .Values -}}
{{- $replicas := int $v.broker.replicas -}}
{{- $factor := printf "--replication-factor=%d" (int $v.cluster.replicationFactor) -}}
{{- $brokers := printf "--brokers=%d" $replicas -}}
{{- $isShrinking := and (lt $replicas (int $state.previous)) (not $v.scaling.drainedTo) -}}
{{- $jobs := dict "drain" (dict "hooks" (ternary "pre-upgrade,pre-rollback" "pre-rollback" $isShrinking) "args" (list (printf "--remove-from=%d" $replicas) $factor)) -}}
{{- /* Partitions cannot be rolled back. */ -}}
{{- $_ := set $jobs "scale-back" (dict "hooks" "post-rollback" "args" (list $brokers $factor)) -}}
{{- if $state.scaled -}}
{{- $_ = set $jobs "scale" (dict "hooks" "post-install,post-upgrade" "args" (list $brokers $factor (printf "--partitions=%d" (int $v.cluster.partitions)))) -}}
{{- end -}}

{{- $env := dict "SKEP_MANAGEMENT" (printf "%s://%s-management.%s.svc:9600" (ternary "http" "https" (empty $v.tls.existingSecret)) (include "skep.name" .) .Release.Namespace) -}}
{{- /* Folder under /etc/skep: (list SECRET KEY). */ -}}
{{- $files := dict -}}
{{- if $v.tls.existingSecret -}}
{{- $_ = set $env "SKEP_SERVER_NAME" (include "skep.serverName" .) -}}
{{- with $v.tls.caKey -}}
{{- $_ = set $env "SKEP_CA_CERT" (printf "/etc/skep/tls/%s" .) -}}
{{- $_ = set $files "tls" (list $v.tls.existingSecret .) -}}
{{- end -}}
{{- end -}}
{{- if eq $v.auth.method "basic" -}}
{{- $_ = merge $env (dict "SKEP_USERNAME" "skep-scaling" "SKEP_PASSWORD_FILE" "/etc/skep/login/password") -}}
{{- $_ = set $files "login" (list (include "skep.secrets" . | fromJson).scaling "password") -}}
{{- else if eq $v.auth.method "oidc" -}}
{{- with $v.auth.oidc.scalingClient -}}
{{- $_ = merge $env (dict "SKEP_CLIENT_ID" .clientId "SKEP_CLIENT_SECRET_FILE" "/etc/skep/login/client-secret" "SKEP_TOKEN_URL" .tokenUrl) -}}
{{- $_ = merge $env (dict "SKEP_TOKEN_AUDIENCE" (.audience | default (first $v.auth.oidc.audiences)) "SKEP_TOKEN_SCOPE" .scope) -}}
{{- $_ = set $files "login" (list .existingSecret "client-secret") -}}
{{- end -}}
{{- with $v.auth.oidc.caSecret -}}
{{- $_ = set $env "SSL_CERT_FILE" "/etc/skep/oidc-ca/ca.crt" -}}
{{- $_ = set $files "oidc-ca" (list . "ca.crt") -}}
{{- end -}}
{{- end -}}

{{- range $name, $job := $jobs }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "skep.metadata" (list $ $name) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $job.hooks }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  activeDeadlineSeconds: {{ int $v.scaling.timeoutSeconds }}
  backoffLimit: 5
  ttlSecondsAfterFinished: 86400
  podFailurePolicy:
    rules:
      # Wrong usage, an invalid request or rejected credentials: a retry would fail too.
      - action: FailJob
        onExitCodes: {operator: In, values: [2, 3]}
  template:
    metadata:
      labels:
        {{- merge (include "skep.componentSelector" (list $ "scaling") | fromYaml) $v.commonLabels | toYaml | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "skep.pod" (list $ $v.gateway) | nindent 6 }}
      containers:
        - {{ include "skep.container" $ | indent 10 | trim }}
          args: {{ concat (list "cluster" "scale" (printf "--timeout=%ds" (int $v.scaling.timeoutSeconds))) $job.args | toJson }}
          env:
            {{- range $key, $value := $env }}
            {{- if $value }}
            - {name: {{ $key }}, value: {{ replace "$" "$$" $value | quote }}}
            {{- end }}
            {{- end }}
          resources:
            {{- toYaml $v.scaling.resources | nindent 12 }}
          {{- with $files }}
          volumeMounts:
            {{- range $folder, $_ := . }}
            - {name: {{ $folder }}, mountPath: /etc/skep/{{ $folder }}, readOnly: true}
            {{- end }}
          {{- end }}
      {{- with $files }}
      volumes:
        {{- range $folder, $file := . }}
        - name: {{ $folder }}
          secret:
            secretName: {{ first $file | quote }}
            defaultMode: 288 # 0440
            items: [{key: {{ last $file | quote }}, path: {{ last $file | quote }}}]
        {{- end }}
      {{- end }}
{{- end }}
{{- end }}
