# The rights for a target in another namespace than faultline's:
#   kubectl apply --namespace NAMESPACE -f target.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: faultline-target}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get]}
  - {apiGroups: [""], resources: [pods, pods/log], verbs: [get]}
  - {apiGroups: [""], resources: [pods], verbs: [delete]} # for pod:delete
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]} # for drain
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: faultline-target}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: faultline-target}
subjects: [{kind: ServiceAccount, name: faultline, namespace: faultline}]
