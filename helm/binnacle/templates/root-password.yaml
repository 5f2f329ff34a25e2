{{- include "binnacle.defaults" . }}
{{- with include "binnacle.rootPassword" . }}
# Bitnami's Secret, from which the parent chart's pods read the password.
apiVersion: v1
kind: Secret
metadata:
  {{- /* Without cluster access, the Secret may not be rendered, and must not be pruned. */}}
  {{- $annotations := include "binnacle.outlivesRelease" $ | fromYaml }}
  {{- $name := include "binnacle.fullname" $ }}
  {{- include "binnacle.metadata" (list $ $name "member" dict $annotations) | nindent 2 }}
type: Opaque
data:
  etcd-root-password: {{ . | quote }}
{{- end }}
