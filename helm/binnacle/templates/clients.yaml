{{- include "binnacle.defaults" . }}
{{- $name := include "binnacle.fullname" . }}
{{- $clients := include "binnacle.clients" . | fromJsonArray }}
{{- range $clients }}
{{- if not (include "binnacle.lacksNamespace" (list $ .)) }}
{{- $role := printf "%s-client-%s:%s:%s" $name .name $.Release.Namespace .secret.name }}
{{- $metadata := include "binnacle.metadata" (list $ $role "clients") | fromYaml }}
{{- $_ := set $metadata "namespace" (.namespace | default $.Release.Namespace) }}
---
# Lets the reconcile job write this client's Secret. The Role owns the Secret, which is deleted with it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  # `create` is restricted by name too, because the job creates the Secret by server-side apply.
  {{- include "binnacle.rule" (list "" "secrets" "get create update patch" .secret.name) | nindent 2 }}
  {{- include "binnacle.rule" (list "rbac.authorization.k8s.io" "roles" "get" $role) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $role | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-reconcile
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
{{- end }}
{{- if or $clients (include "binnacle.followsIssuer" .) (include "binnacle.hasStrictSpread" .) (gt (int .Values.storage.generation) 1) }}
---
# Corrects drift, copies renewed certificates and unblocks waiting members within seconds, where the daily job would be too late.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "binnacle.metadata" (list . (printf "%s-clients" $name) "clients") | nindent 2 }}
spec:
  replicas: 1
  selector:
    matchLabels:
      {{- include "binnacle.selector" . | fromYaml | merge (dict "app.kubernetes.io/component" "clients") | toYaml | nindent 6 }}
  template:
    metadata:
      {{- include "binnacle.podMetadata" (list . "clients") | nindent 6 }}
    spec:
      {{- include "binnacle.reconcilePodSpec" (list . "reconcile" "--watch-clients") | nindent 6 }}
{{- end }}
