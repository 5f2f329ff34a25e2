{{- include "binnacle.defaults" . }}
{{- $name := include "binnacle.fullname" . }}
{{- $accounts := dict "member" $name "reconcile" (printf "%s-reconcile" $name) }}
{{- if or .Values.backup.enabled (include "binnacle.hasBootstrap" .) }}
{{- $_ := set $accounts "backup" (printf "%s-backup" $name) }}
{{- end }}
{{- range $component, $account := $accounts }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $own := get $.Values.serviceAccount (printf "%sAnnotations" $component) }}
  {{- $annotations := mergeOverwrite dict $.Values.serviceAccount.annotations $own }}
  {{- include "binnacle.metadata" (list $ $account $component dict $annotations) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "binnacle.metadata" (list $ $account $component) | nindent 2 }}
rules:
  {{- include (printf "binnacle.%sRules" $component) $ | nindent 2 }}
  {{- if and (ne $component "reconcile") $accounts.backup }}
  {{- $bootstrap := printf "%s-bootstrap" $name }}
  {{- include "binnacle.rule" (list "apps" "deployments/scale" "patch" $bootstrap) | nindent 2 }}
  {{- end }}
  {{- if and (eq $component "backup") (include "binnacle.hasSecondaryCheck" $) }}
  {{- $check := printf "%s-bootstrap-secondary" $name }}
  {{- include "binnacle.rule" (list "apps" "deployments/scale" "patch" $check) | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "binnacle.metadata" (list $ $account $component) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $account | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ $account | quote }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}
