{{- /*
RBAC rules. Each ServiceAccount gets only the verbs it uses, restricted by resource name where
Kubernetes allows it.
*/}}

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
{{- $claims := list }}
{{- /* Ordinal 9 is the temporary member of a volume replacement. */}}
{{- range until 10 }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- $claims = append $claims (printf "data-%s-%d" $name .) }}
{{- end -}}
{{ include "binnacle.rule" (list "apps" "statefulsets" "get" $name) }}
{{ include "binnacle.rule" (concat (list "" "pods" "get") $pods) }}
{{ include "binnacle.rule" (concat (list "" "persistentvolumeclaims" "get") $claims) }}
{{ include "binnacle.rule" (list "discovery.k8s.io" "endpointslices" "list") }}
{{ include "binnacle.rule" (list "" "configmaps" "create") }}
{{ include "binnacle.rule" (list "" "configmaps" "get update" (printf "%s-cluster" $name)) }}
{{ include "binnacle.rule" (list "" "configmaps" "get" (printf "%s-status" $name)) }}
{{ include "binnacle.rule" (list "" "secrets" "get update" (printf "%s-progress" $name)) }}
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
{{- range until 10 }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- $claims = append $claims (printf "data-%s-%d" $name .) }}
{{- end }}
{{- $pods = append $pods (printf "%s-trial" $name) -}}
{{ include "binnacle.rule" (list "apps" "statefulsets" "get watch patch" $name) }}
{{- $gate := include "binnacle.rolloutGate" . }}
{{ include "binnacle.rule" (list "apps" "deployments" "get watch patch"
      $gate (printf "%s-reconciler" $name) (printf "%s-archive" $name)) }}
{{- /* It ends the Jobs that a failed pod template leaves stuck, whose names are not fixed. */}}
{{ include "binnacle.rule" (list "batch" "jobs" "list patch") }}
{{ include "binnacle.rule" (list "coordination.k8s.io" "leases" "create") }}
{{- $lease := printf "%s-reconciler" $name }}
{{ include "binnacle.rule" (list "coordination.k8s.io" "leases" "get update" $lease) }}
{{ include "binnacle.rule" (concat (list "" "pods" "get patch delete") $pods) }}
{{- /* `create` is restricted by name too, because the reconciler uses server-side apply. */}}
{{ include "binnacle.rule" (concat (list "" "pods" "create") $pods) }}
{{ include "binnacle.rule" (list "" "services" "get" (include "binnacle.headless" .)) }}
{{- if .Values.backup.enabled }}
{{ include "binnacle.rule" (list "batch" "cronjobs" "get"
      (printf "%s-backup" $name) (printf "%s-secondary" $name)) }}
{{- /* After a failed rollout, it runs their backups with the members' previous settings. */}}
{{ include "binnacle.rule" (list "batch" "jobs" "create delete"
      (printf "%s-backup-fallback" $name) (printf "%s-secondary-fallback" $name)) }}
{{ include "binnacle.rule" (list "apps" "controllerrevisions" "get") }}
{{- end }}
{{ include "binnacle.rule" (concat (list "" "persistentvolumeclaims" "get patch delete") $claims) }}
{{ include "binnacle.rule" (list "" "persistentvolumeclaims" "create") }}
{{- if has (include "binnacle.backupClaimOwner" .) (list "reconciler" "both") }}
{{ include "binnacle.rule" (list "" "persistentvolumeclaims" "get patch"
      (printf "%s-backup" $name)) }}
{{- end }}
{{- if eq .Values.tls.issuer "self" }}
{{- $secrets = prepend $secrets (printf "%s-ca" $name) }}
{{- end }}
{{ include "binnacle.rule" (list "" "secrets" "create") }}
{{ include "binnacle.rule" (concat (list "" "secrets" "get watch update") $secrets) }}
{{ include "binnacle.rule" (list "" "secrets" "get watch update" (printf "%s-ca-copy" $name)) }}
{{- include "binnacle.issuerRules" . }}
{{- $clients := include "binnacle.clients" . | fromJsonArray }}
{{- $read := list }}
{{- /* Without mutual TLS, the reconciler needs the login to remove the last client. */}}
{{- if or $clients (ne .Values.tls.mode "mutual") }}
{{- $read = append $read (printf "%s-login" $name) }}
{{- end }}
{{- if $clients }}{{ $read = append $read (printf "%s-clients" $name) }}{{ end }}
{{- with $read }}
{{ include "binnacle.rule" (concat (list "" "secrets" "get watch") .) }}
{{- end }}
{{ include "binnacle.rule" (list "" "configmaps" "create") }}
{{ include "binnacle.rule" (list "" "configmaps" "get watch"
      (printf "%s-config" $name) (printf "%s-cluster" $name) (printf "%s-backup-status" $name)) }}
{{ include "binnacle.rule" (list "" "configmaps" "get watch update"
      (printf "%s-tls" $name) (printf "%s-tls-copy" $name) (printf "%s-status" $name)) }}
{{ include "binnacle.rule" (list "" "events" "create patch list") }}
{{- end }}

{{- /*
The reconciler reads what the issuer supplies. It deletes a Secret of cert-manager to have it
reissued.
*/}}
{{- define "binnacle.issuerRules" -}}
{{- $name := include "binnacle.fullname" . }}
{{- $tls := .Values.tls }}
{{- with $tls.trustBundle.name }}
{{ include "binnacle.rule" (list "" (printf "%ss" (lower $tls.trustBundle.kind)) "get watch" .) }}
{{- end }}
{{- if include "binnacle.hasProvidedSecrets" . }}
{{ include "binnacle.rule" (list "" "secrets" "get watch"
      $tls.provided.serverSecret $tls.provided.peerSecret $tls.provided.clientSecret) }}
{{- end }}
{{- if eq $tls.issuer "cert-manager" }}
{{- $own := include "binnacle.managesCa" . | empty | ternary list (list (printf "%s-ca" $name)) }}
{{- range list "server" "peer" "client" "probe" }}
{{- $own = append $own (printf "%s-%s-issued" $name .) }}
{{- end }}
{{- $deployed := list }}
{{- $copies := list }}
{{- range include "binnacle.clients" . | fromJsonArray }}
{{- $deployed = append $deployed (printf "%s-client-%s-tls" $name .name) }}
{{- $copies = append $copies (printf "%s-client-%s-reissued" $name .name) }}
{{- end }}
{{ include "binnacle.rule" (concat (list "" "secrets" "get watch delete") $own $deployed $copies) }}
{{- if $deployed }}
{{ include "binnacle.rule" (concat (list "cert-manager.io" "certificates" "get") $deployed) }}
{{- /* `create` is restricted by name too, because the reconciler uses server-side apply. */}}
{{ include "binnacle.rule"
      (concat (list "cert-manager.io" "certificates" "get create patch") $copies) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "binnacle.backupRules" -}}
{{- $name := include "binnacle.fullname" . -}}
{{ include "binnacle.rule" (list "apps" "statefulsets" "get" $name) }}
{{ include "binnacle.rule" (list "" "configmaps" "create") }}
{{ include "binnacle.rule" (list "" "configmaps" "get update" (printf "%s-cluster" $name)) }}
{{ include "binnacle.rule" (list "" "configmaps" "get patch" (printf "%s-backup-status" $name)) }}
{{ include "binnacle.rule" (list "" "secrets" "get" (printf "%s-progress" $name)) }}
{{ include "binnacle.rule" (list "" "events" "create patch") }}
{{- end }}
