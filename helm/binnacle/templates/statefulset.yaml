{{- include "binnacle.defaults" . }}
{{- $name := include "binnacle.fullname" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- $annotations := include "binnacle.statefulSetAnnotations" . | fromYaml }}
  {{- include "binnacle.metadata" (list . $name "member" dict $annotations) | nindent 2 }}
spec:
  replicas: {{ ternary 0 .Values.members .Values.stopped }}
  serviceName: {{ include "binnacle.headless" . | quote }}
  podManagementPolicy: Parallel
  minReadySeconds: 2
  # This partition stops the controller from replacing pods. The reconciler replaces them, one at a
  # time, while the other members are healthy.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 1000
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      {{- include "binnacle.selector" . | nindent 6 }}
  # Nothing below depends on members, tls.mode, tls.caGeneration or backup: those change without a
  # restart.
  template:
    {{- include "binnacle.memberPod" . | nindent 4 }}
  {{- if not .Values.storage.ephemeral }}
  volumeClaimTemplates:
    - {{- include "binnacle.claimTemplate" . | nindent 6 }}
  {{- end }}
