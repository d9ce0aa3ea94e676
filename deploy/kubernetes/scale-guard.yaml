# Generated from the Helm chart by deploy/helm/generate.
# Rejects scaling down a StatefulSet named actorbroker, in any namespace, before its brokers are drained.
# This file is optional. It needs Kubernetes 1.30 or later, and permission to create cluster-scoped objects.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: actorbroker
  labels:
    app.kubernetes.io/name: actorbroker
spec:
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [actorbroker]
  validations:
    # Scaling to zero stops the whole cluster, and loses nothing.
    - expression: >-
        object.spec.?replicas.orValue(0) == 0 || object.spec.replicas >= oldObject.spec.?replicas.orValue(0) ||
        object.metadata.?annotations['actorbroker/drained-to'].orValue('') == string(object.spec.replicas)
      message: >-
        The brokers that would stop may hold replicas. With Helm, lower brokers.replicas with helm upgrade, which drains them.
        Otherwise run actorbroker cluster --decommission, and set the StatefulSet's annotation actorbroker/drained-to together
        with spec.replicas.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: actorbroker
  labels:
    app.kubernetes.io/name: actorbroker
spec:
  policyName: actorbroker
  validationActions: [Deny]
