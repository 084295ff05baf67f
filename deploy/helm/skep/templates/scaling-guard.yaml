{{- if .Values.scaling.guard -}}
{{- $name := printf "%s-broker.%s" (include "skep.name" .) .Release.Namespace -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "skep.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ include "skep.name" . }}-broker]
  variables:
    - {name: replicas, expression: "object.?spec.?replicas.orValue(0)"}
    - {name: oldReplicas, expression: "oldObject.?spec.?replicas.orValue(0)"}
    - {name: drained, expression: "object.metadata.?annotations[?'skep/drained-to'].orValue('')"}
    - {name: oldDrained, expression: "oldObject.metadata.?annotations[?'skep/drained-to'].orValue('')"}
  validations:
    # Zero stops the whole cluster, and keeps its membership and volumes.
    - expression: >-
        variables.replicas >= variables.oldReplicas || variables.replicas == 0 ||
        (variables.drained != variables.oldDrained && variables.drained.split('/')[0] == string(variables.replicas))
      message: >-
        these brokers may still hold partition replicas. Scale down with `helm upgrade --set broker.replicas=N`,
        which drains them. Or run `skep cluster scale --remove-from N`, then set spec.replicas and the annotation
        skep/drained-to (the value scaling.drainedTo) to N in one update
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "skep.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
