{{- /* RBAC rules. Each ServiceAccount gets only the verbs it uses, restricted by resource name where Kubernetes allows it. */}}

{{- /* One rule. VERBS is a space-separated string. (list APIGROUP RESOURCE VERBS NAME...) */}}
{{- define "binnacle.rule" -}}
- apiGroups: [{{ index . 0 | quote }}]
  resources: [{{ index . 1 }}]
  {{- with slice . 3 }}
  resourceNames: {{ toJson . }}
  {{- end }}
  verbs: {{ splitList " " (index . 2) | toJson }}
{{- end }}

{{- define "binnacle.memberRules" -}}
{{- $name := include "binnacle.fullname" . -}}
{{- $pods := list }}
{{- range until 9 }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- end -}}
{{ include "binnacle.rule" (list "apps" "statefulsets" "get patch" $name) }}
{{ include "binnacle.rule" (list "apps" "deployments" "get patch" (include "binnacle.rolloutGate" .)) }}
{{ include "binnacle.rule" (concat (list "" "pods" "get delete") $pods) }}
{{ include "binnacle.rule" (list "" "configmaps" "create") }}
{{ include "binnacle.rule" (list "" "configmaps" "get update" (printf "%s-cluster" $name)) }}
{{ include "binnacle.rule" (list "" "events" "create patch") }}
{{- end }}

{{- define "binnacle.reconcileRules" -}}
{{- $name := include "binnacle.fullname" . -}}
{{- $secrets := list }}
{{- range list "server" "peer" "client" }}
{{- $secrets = append $secrets (include "binnacle.tlsSecret" (list $ .)) }}
{{- end }}
{{- $pods := list }}
{{- $claims := list }}
{{- range until 9 }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- $claims = append $claims (printf "data-%s-%d" $name .) }}
{{- end -}}
{{ include "binnacle.rule" (list "apps" "statefulsets" "get patch" $name) }}
{{ include "binnacle.rule" (concat (list "" "pods" "get patch delete") $pods) }}
{{ include "binnacle.rule" (concat (list "" "persistentvolumeclaims" "get patch") $claims) }}
{{- if eq (include "binnacle.backupClaimOwner" .) "job" }}
{{ include "binnacle.rule" (list "" "persistentvolumeclaims" "create") }}
{{ include "binnacle.rule" (list "" "persistentvolumeclaims" "get patch" (printf "%s-backup" $name)) }}
{{- end }}
{{- if eq .Values.tls.issuer "self" }}
{{ include "binnacle.rule" (list "" "secrets" "create") }}
{{ include "binnacle.rule" (concat (list "" "secrets" "get update" (printf "%s-ca" $name)) $secrets) }}
{{- else }}
{{ include "binnacle.rule" (concat (list "" "secrets" "get") $secrets) }}
{{- end }}
{{- $clients := include "binnacle.clients" . | fromJsonArray }}
{{- $read := list }}
{{- /* Without mutual TLS, the job needs the login to remove the last client. */}}
{{- if or $clients (ne .Values.tls.mode "mutual") }}{{ $read = append $read (printf "%s-login" $name) }}{{ end }}
{{- if $clients }}{{ $read = append $read (printf "%s-clients" $name) }}{{ end }}
{{- if eq .Values.tls.issuer "cert-manager" }}
{{- range $clients }}{{ $read = append $read (printf "%s-client-%s-tls" $name .name) }}{{ end }}
{{- end }}
{{- with $read }}
{{ include "binnacle.rule" (concat (list "" "secrets" "get") .) }}
{{- end }}
{{- if and $clients (ne .Values.tls.issuer "self") }}
{{ include "binnacle.rule" (list "" "secrets" "create") }}
{{- end }}
{{ include "binnacle.rule" (list "" "configmaps" "create") }}
{{ include "binnacle.rule" (list "" "configmaps" "get" (printf "%s-config" $name) (printf "%s-cluster" $name)) }}
{{ include "binnacle.rule" (list "" "configmaps" "get update" (printf "%s-tls" $name) (printf "%s-tls-copy" $name)) }}
{{ include "binnacle.rule" (list "" "events" "create patch") }}
{{- end }}

{{- define "binnacle.backupRules" -}}
{{- $name := include "binnacle.fullname" . -}}
{{ include "binnacle.rule" (list "apps" "statefulsets" "get" $name) }}
{{ include "binnacle.rule" (list "" "configmaps" "create") }}
{{ include "binnacle.rule" (list "" "configmaps" "get update" (printf "%s-cluster" $name)) }}
{{ include "binnacle.rule" (list "" "configmaps" "get patch" (printf "%s-backup-status" $name)) }}
{{ include "binnacle.rule" (list "" "events" "create patch") }}
{{- end }}
