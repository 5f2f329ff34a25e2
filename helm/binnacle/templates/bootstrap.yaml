{{- include "binnacle.defaults" . }}
{{- if or .Values.backup.enabled (include "binnacle.hasBootstrap" .) }}
{{- $pod := include "binnacle.backupPodSpec" (list . "bootstrap" (list "bootstrap")) | fromYaml }}
{{- $kit := include "binnacle.kit" . | fromJson }}
{{- $hasSecondaryCheck := include "binnacle.hasSecondaryCheck" . }}
{{- $name := printf "%s-bootstrap" (include "binnacle.fullname" .) }}
# When no member has data, restores bootstrap.from or looks for backups. It scales itself to zero, and
# members scale it up when they need it. The manifest has no replicas, so neither is drift.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "binnacle.metadata" (list . $name "bootstrap") | nindent 2 }}
spec:
  strategy:
    type: Recreate
  {{- $settings := dict
        "backup" (include "binnacle.firstBackup" . | fromJson)
        "bootstrap" $kit.bootstrap }}
  {{- /* Its check ends the hold only if there is no second destination to check. */}}
  {{- if $hasSecondaryCheck }}{{ $_ := set $settings "backup" $kit.backup }}{{ end }}
  {{- include "binnacle.recoveryPods" (list . "bootstrap" $pod $settings) | nindent 2 }}
{{- if $hasSecondaryCheck }}
{{- $component := "bootstrap-secondary" }}
{{- $pod = include "binnacle.backupPodSpec" (list . $component (list "bootstrap" "--secondary"))
      | fromYaml }}
---
# Looks for backups at the second destination, with only its Secrets and claim. The pod above scales
# it up, and it scales itself to zero.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "binnacle.metadata" (list . (printf "%s-secondary" $name) $component) | nindent 2 }}
spec:
  strategy:
    type: Recreate
  {{- include "binnacle.recoveryPods" (list . $component $pod (dict "backup" $kit.backup))
        | nindent 2 }}
{{- end }}
{{- end }}
