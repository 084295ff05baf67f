apiVersion: v2
name: skep
description: Skep, a distributed BPMN and DMN engine with the Zeebe gRPC and Camunda REST APIs
type: application
version: 0.1.4
appVersion: 0.1.4
# ValidatingAdmissionPolicy and the sleep action of preStop hooks.
kubeVersion: ">=1.30.0-0"
keywords: [bpmn, dmn, workflow]
annotations:
  licenses: Apache-2.0
