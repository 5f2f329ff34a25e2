{{- include "binnacle.defaults" . }}
{{- $backup := .Values.backup }}
{{- if and $backup.enabled $backup.continuous }}
{{- $name := printf "%s-archive" (include "binnacle.fullname" .) }}
{{- $args := list
      "archive"
      (printf "--interval=%s" $backup.archive.interval)
      (printf "--window=%s" $backup.archive.recoveryWindow) }}
{{- with .Values.standby.stepDownFor }}
{{- $args = append $args (printf "--step-down-for=%s" .) }}
{{- end }}
{{- $pod := include "binnacle.backupPodSpec" (list . "archive" $args) | fromYaml }}
{{- $_ := set $pod "tolerations" (include "binnacle.leavingFailedNodes" . | fromJsonArray) }}
# Streams the log to the backup destination. Two archivers may overlap, so a rolling update leaves
# no pause.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "binnacle.metadata" (list . $name "archive") | nindent 2 }}
spec:
  replicas: {{ ternary 0 1 .Values.stopped }}
  {{- $settings := dict "backup" (include "binnacle.firstBackup" . | fromJson) }}
  {{- include "binnacle.recoveryPods" (list . "archive" $pod $settings) | nindent 2 }}
{{- end }}
