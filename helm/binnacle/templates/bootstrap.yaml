{{- include "binnacle.defaults" . }}
{{- if or .Values.backup.enabled (include "binnacle.hasBootstrap" .) }}
{{- $pod := include "binnacle.backupPodSpec" (list . "bootstrap" (list "bootstrap")) | fromYaml }}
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
        "bootstrap" (include "binnacle.kit" . | fromJson).bootstrap }}
  {{- include "binnacle.recoveryPods" (list . "bootstrap" $pod $settings) | nindent 2 }}
{{- end }}
