# The namespace and the rights that faultline needs; see docs/kubernetes.md.
apiVersion: v1
kind: Namespace
metadata:
  name: faultline
  labels:
    pod-security.kubernetes.io/enforce: privileged # agents need NET_ADMIN
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: faultline, namespace: faultline}
---
# The rights of the harness. They also suffice for the user who starts it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: faultline, namespace: faultline}
rules:
  - {apiGroups: [""], resources: [pods, services], verbs: [create, get, list, delete]}
  - {apiGroups: [""], resources: [pods/attach], verbs: [create, get]}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  # To start the harness from outside the cluster:
  - {apiGroups: [batch], resources: [jobs], verbs: [create, patch, delete]}
  # For --target:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: faultline, namespace: faultline}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: faultline}
subjects: [{kind: ServiceAccount, name: faultline, namespace: faultline}]
