{{- $secrets := include "skep.secrets" . | fromJson -}}
{{- range $purpose := $secrets.generated }}
{{- $data := (lookup "v1" "Secret" $.Release.Namespace (get $secrets $purpose)).data }}
{{- if not $data }}
{{- if eq $purpose "cluster-tls" }}
{{- /* The CA's key is discarded, so it issues no other certificate. */}}
{{- $ca := genCA "skep-cluster-ca" 3650 }}
{{- $node := genSignedCert "skep-node" nil (list ($.Values.clusterTls.name | default "skep-node")) 3650 $ca }}
{{- $data = dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $node.Cert) "tls.key" (b64enc $node.Key) }}
{{- else }}
{{- $data = dict (ternary "token" "password" (has $purpose (list "recovery" "chaos"))) (randAlphaNum 32 | b64enc) }}
{{- end }}
{{- end }}
---
# Kept on uninstall, because the retained volumes store the passwords' hashes. Immutable, so that a
# rendering without cluster access cannot replace it.
apiVersion: v1
kind: Secret
metadata:
  {{- include "skep.metadata" (list $ $purpose) | nindent 2 }}
  annotations:
    {{- include "skep.keep" $ | nindent 4 }}
type: {{ ternary "kubernetes.io/tls" "Opaque" (eq $purpose "cluster-tls") }}
immutable: true
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
