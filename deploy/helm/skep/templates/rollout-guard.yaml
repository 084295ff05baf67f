{{- /*
With podManagementPolicy Parallel, a rolling update ignores unready pods of a lower ordinal
(kubernetes/kubernetes#96218). This policy denies the deletion, which the controller retries, so the update waits.

It outlives the release, and does nothing without the StatefulSet. Once the last policy with this paramKind is deleted,
the API server (1.34) no longer refreshes such parameters, so the policy of a reinstall would admit everything.
*/ -}}
{{- if .Values.scaling.guard -}}
{{- $name := printf "%s-rollout.%s" (include "skep.name" .) .Release.Namespace -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "skep.labels" . | nindent 4 }}
  annotations:
    {{- include "skep.keep" . | nindent 4 }}
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    objectSelector:
      matchLabels:
        {{- include "skep.componentSelector" (list . "broker") | nindent 8 }}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [pods]
  variables:
    - name: isServing
      expression: >-
        !has(oldObject.metadata.deletionTimestamp) &&
        oldObject.?status.?conditions.orValue([]).exists(it, it.type == 'Ready' && it.status == 'True')
    # False in a scale-down and an uninstall.
    - name: isWanted
      expression: >-
        !has(params.metadata.deletionTimestamp) &&
        oldObject.metadata.?ownerReferences.orValue([]).exists(it, it.uid == params.metadata.uid) &&
        int(oldObject.metadata.name.substring(size(params.metadata.name) + 1)) < params.spec.replicas
    # The controller deletes the first pod before it writes the new revision to the status.
    - name: isUpdate
      expression: >-
        request.userInfo.username == 'system:serviceaccount:kube-system:statefulset-controller' ||
        params.metadata.generation != params.status.?observedGeneration.orValue(0) ||
        oldObject.metadata.labels[?'controller-revision-hash'].orValue('') != params.status.?updateRevision.orValue('')
    - {name: ready, expression: "params.status.?readyReplicas.orValue(0)"}
  validations:
    - expression: >-
        !(variables.isServing && variables.isWanted && variables.isUpdate) ||
        (variables.ready >= params.spec.replicas && variables.ready >= params.status.replicas)
      message: >-
        another broker is not ready, and stopping this one could cost a quorum. The rolling update continues once all
        brokers are ready. If the unready broker needs the update, delete its pod
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "skep.labels" . | nindent 4 }}
  annotations:
    {{- include "skep.keep" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  paramRef:
    name: {{ include "skep.name" . }}-broker
    namespace: {{ quote .Release.Namespace }}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
{{- end }}
