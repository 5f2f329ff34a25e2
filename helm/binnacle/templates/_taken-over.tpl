{{- /*
A takeover sets auth.rbac.takenOver if the data has users. The chart creates none, so Bitnami's
values for authentication hold only for that data.
*/}}
{{- define "binnacle.isTakenOver" -}}
{{- if eq (((.Values.auth).rbac).takenOver | toString) "true" }}true{{ end }}
{{- end }}

{{- /* Bitnami's root password in base64, if the chart has to keep it. The live one is in use. */}}
{{- define "binnacle.rootPassword" -}}
{{- if and (include "binnacle.isTakenOver" .) (not .Values.auth.rbac.existingSecret) }}
{{- $live := lookup "v1" "Secret" .Release.Namespace (include "binnacle.fullname" .) }}
{{- $given := .Values.auth.rbac.rootPassword | default "" | toString | b64enc }}
{{- dig "data" "etcd-root-password" $given ($live | default dict) }}
{{- end }}
{{- end }}

{{- define "binnacle.checkTakenOver" -}}
{{- $found := list }}
{{- if include "binnacle.isTakenOver" . }}
{{- $name := include "binnacle.fullname" . }}
{{- $namespace := .Release.Namespace }}
{{- /* A running cluster lacks one claim while that volume is replaced. */}}
{{- $candidates := lookup "apps/v1" "StatefulSet" $namespace $name | empty | ternary 1 10 }}
{{- $hasData := false }}
{{- range until $candidates }}
{{- $claim := printf "data-%s-%d" $name . }}
{{- $hasData = or $hasData (lookup "v1" "PersistentVolumeClaim" $namespace $claim) }}
{{- end }}
{{- $isConnected := or $hasData (lookup "v1" "PersistentVolumeClaim" $namespace "") }}
{{- $users := .Values.auth.rbac }}
{{- if .Values.storage.ephemeral }}
{{- $found = append $found
      "auth.rbac.takenOver: needs persistent volumes, because an empty store has no users and is open to all clients; enable persistence, or unset it" }}
{{- else if and $isConnected (not $hasData) }}
{{- $found = append $found (printf
      "auth.rbac.takenOver: the claim data-%s-0 does not exist, and an empty store has no users and is open to all clients; for a new installation, unset it and use tls.mode: mutual"
      $name) }}
{{- else if and
      $isConnected
      (or $users.create $users.enabled)
      (not (or $users.existingSecret (include "binnacle.rootPassword" .))) }}
{{- $found = append $found (printf
      "auth.rbac.takenOver: Secret %s has no etcd-root-password, which the parent chart reads; set auth.rbac.rootPassword to the password of root"
      $name) }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}
