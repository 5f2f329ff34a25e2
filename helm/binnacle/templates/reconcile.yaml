{{- include "binnacle.defaults" . }}
{{- $name := include "binnacle.fullname" . }}
{{- $pod := include "binnacle.reconcilePod" . }}
{{- $inputs := list
      (include "binnacle.kit" .)
      (include "binnacle.memberPod" . | fromYaml | toRawJson) }}
{{- $metadata := include "binnacle.podMetadata" (list . "reconciler") | fromYaml }}
{{- $reconciler := include "binnacle.reconcilePodSpec" (list . "reconcile" "--watch") | fromYaml }}
{{- $_ := set $reconciler "tolerations" (include "binnacle.leavingFailedNodes" . | fromJsonArray) }}
{{- $hasJobs := include "binnacle.hasJobs" . }}
{{- if not $hasJobs }}
{{- /*
The Deployment takes the Job's place: each change starts a new pod, which is ready once the change
is applied.
*/}}
{{- $checksum := append $inputs (int .Values.rollout.partition) | join "\n" | sha256sum | trunc 8 }}
{{- $_ := set $metadata.annotations "binnacle.dev/settings-checksum" $checksum }}
{{- $_ := set (first $reconciler.containers).readinessProbe.httpGet "path" "/probe/converged" }}
{{- end }}
# Applies the configuration, and publishes its status in ConfigMap {{ $name }}-status.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- $deployment := printf "%s-reconciler" $name }}
  {{- include "binnacle.metadata" (list . $deployment "reconciler") | nindent 2 }}
spec:
  replicas: 1
  {{- if not $hasJobs }}
  progressDeadlineSeconds: 2400
  {{- end }}
  # A template that cannot run must not take away the working pod.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      {{- $component := dict "app.kubernetes.io/component" "reconciler" }}
      {{- include "binnacle.selector" . | fromYaml | merge $component | toYaml | nindent 6 }}
  template:
    {{- dict "metadata" $metadata "spec" $reconciler | toYaml | nindent 4 }}
{{- if $hasJobs }}
---
# Completes when the configuration is applied.
{{- $spec := dict "backoffLimit" 20 "template" (fromYaml $pod) }}
{{- $job := printf "%s-reconcile" $name }}
{{ include "binnacle.job" (concat (list . $job "reconcile" $spec) $inputs) }}
{{- end }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "binnacle.metadata" (list . (printf "%s-reconcile" $name) "reconcile") | nindent 2 }}
spec:
  schedule: {{ .Values.tls.renewal.schedule | toJson }}
  timeZone: Etc/UTC
  concurrencyPolicy: Replace
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 20
      template:
        {{- $pod | nindent 8 }}
