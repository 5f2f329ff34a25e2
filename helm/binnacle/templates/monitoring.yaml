{{- include "binnacle.defaults" . }}
{{- $name := include "binnacle.fullname" . }}
{{- $monitoring := .Values.monitoring }}
{{- $monitor := $monitoring.serviceMonitor }}
{{- $isScraped := or $monitor.enabled $monitoring.scrapedOtherwise }}
{{- if $monitor.enabled }}
# Scrapes through the headless Service, which includes members that are not ready. The Service is
# matched by name, because Argo CD can overwrite the `instance` label with the Application name.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "binnacle.metadata" (list . $name "member" $monitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: binnacle
  endpoints:
    - port: metrics
      path: /metrics
      interval: {{ $monitor.interval | quote }}
      relabelings:
        - action: keep
          sourceLabels: [__meta_kubernetes_service_name]
          regex: {{ include "binnacle.headless" . | quote }}
        - targetLabel: job
          replacement: {{ $name | quote }}
{{- end }}
{{- with $monitoring.prometheusRule }}
{{- if and $isScraped .enabled }}
{{- $base := eq .runbookBase "infra/runbooks/" | ternary "docs/alerts/" .runbookBase }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "binnacle.metadata" (list $ $name "member" .labels) | nindent 2 }}
spec:
  groups:
    - name: {{ $.Release.Namespace }}-{{ $name }}
      rules:
        {{- range include "binnacle.alerts" $ | fromJsonArray }}
        - alert: {{ .alert | quote }}
          expr: {{ .expr | toRawJson }}
          for: {{ .for | quote }}
          labels:
            severity: {{ .severity | quote }}
          annotations:
            summary: {{ .summary | toRawJson }}
            {{- $runbook := printf "%s%s.md" $base .runbook }}
            {{ contains "://" $runbook | ternary "runbook_url" "runbook" }}: {{ $runbook | quote }}
        {{- end }}
{{- end }}
{{- end }}
{{- with $monitoring.dashboard }}
{{- if and $isScraped .enabled }}
{{- $place := printf "%s-%s" $.Release.Namespace $name }}
{{- $text := $.Files.Get "files/dashboard.json" | trim
      | replace "%UID%" (printf "binnacle-%s" (sha256sum $place | trunc 12))
      | replace "%NAMESPACE%" $.Release.Namespace
      | replace "%NAME%" $name }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $dashboard := printf "%s-dashboard" $name }}
  {{- $labels := dict "grafana_dashboard" "1" | merge dict .labels }}
  {{- include "binnacle.metadata" (list $ $dashboard "member" $labels) | nindent 2 }}
data:
  binnacle-{{ $place }}.json: {{ toRawJson $text }}
{{- end }}
{{- end }}
