{{- include "binnacle.defaults" . }}
{{- $name := printf "%s-config" (include "binnacle.fullname" .) }}
{{- $annotations := dict "binnacle.dev/template-checksum" (include "binnacle.templateChecksum" .) }}
{{- with include "binnacle.revision" . }}
{{- $_ := set $annotations "binnacle.dev/revision" . }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "binnacle.metadata" (list . $name "member" dict $annotations) | nindent 2 }}
data:
  {{- if .Values.audit.path }}
  audit-policy.yaml: {{ toRawJson .Values.audit.policy | toJson }}
  {{- end }}
  kit.json: {{ include "binnacle.kit" . | toJson }}
