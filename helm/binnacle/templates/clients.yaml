{{- include "binnacle.defaults" . }}
{{- $name := include "binnacle.fullname" . }}
{{- $clients := include "binnacle.clients" . | fromJsonArray }}
{{- range $clients }}
{{- if not (include "binnacle.lacksNamespace" (list $ .)) }}
{{- $role := printf "%s-client-%s:%s:%s" $name .name $.Release.Namespace .secret.name }}
{{- $metadata := include "binnacle.metadata" (list $ $role "clients") | fromYaml }}
{{- $_ := set $metadata "namespace" (.namespace | default $.Release.Namespace) }}
---
# Lets the reconciler write this client's Secret. The Role owns the Secret, which is deleted with
# it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  # `create` is restricted by name too, because the reconciler creates the Secret by server-side
  # apply.
  {{- $verbs := "get watch create update patch" }}
  {{- include "binnacle.rule" (list "" "secrets" $verbs .secret.name) | nindent 2 }}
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
