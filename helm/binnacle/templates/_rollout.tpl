{{- /* The members' pod template. */}}
{{- define "binnacle.memberPod" -}}
{{- $name := include "binnacle.fullname" . }}
{{- $source := include "binnacle.sourceAccess" . | fromJson }}
{{- $labels := mergeOverwrite (deepCopy .Values.podLabels) ($source.labels | default dict) -}}
metadata:
  {{- include "binnacle.podMetadata" (list . "member" $labels) | nindent 2 }}
spec:
  {{- include "binnacle.podSpec" (list . $name) | nindent 2 }}
  # Time for a member to leave the cluster or transfer leadership before it exits.
  terminationGracePeriodSeconds: 60
  {{- include "binnacle.memberPlacement" . | nindent 2 }}
  {{- with .Values.initContainers }}
  initContainers:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - {{- include "binnacle.memberContainer" . | nindent 6 }}
    {{- with .Values.sidecars }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  volumes:
    - {{- include "binnacle.tlsVolume" (list . "server" "peer" "client") | nindent 6 }}
    - name: backup-status
      configMap:
        name: {{ $name }}-backup-status
        optional: true
    {{- if .Values.audit.path }}
    - name: audit
      configMap:
        name: {{ $name }}-config
        items:
          - key: audit-policy.yaml
            path: audit-policy.yaml
    {{- end }}
    {{- if .Values.storage.ephemeral }}
    - name: data
      emptyDir:
        sizeLimit: {{ .Values.storage.size | quote }}
    {{- end }}
    {{- with $source.volumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- include "binnacle.commonVolumes" . | nindent 4 }}
{{- end }}

{{- /* Changes whenever other pods are due for an update. */}}
{{- define "binnacle.templateChecksum" -}}
{{- $inputs := list (include "binnacle.memberPod" . | fromYaml | toRawJson) }}
{{- with int .Values.rollout.partition }}
{{- $inputs = append $inputs (dict "partition" . | toRawJson) }}
{{- end }}
{{- join "\n" $inputs | sha256sum | trunc 8 }}
{{- end }}

{{- /*
The name of the rollout gate: each pod template and partition has its own, which is created unready.
One that is left from an earlier attempt may be scaled to zero already, so it is not used again.
A release without Jobs has one gate, so that nothing needs pruning.
*/}}
{{- define "binnacle.rolloutGate" -}}
{{- $name := include "binnacle.fullname" . }}
{{- $checksum := include "binnacle.templateChecksum" . }}
{{- $gate := printf "%s-rollout-%s" $name $checksum }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | default dict }}
{{- $inUse := dig "metadata" "annotations" "binnacle.dev/rollout-gate" "" $live }}
{{- if not (include "binnacle.hasJobs" .) }}{{ $name }}-rollout
{{- else if hasPrefix $gate $inUse }}{{ $inUse }}
{{- else if lookup "apps/v1" "Deployment" .Release.Namespace $gate }}
{{- $gate }}-{{ .Release.Revision }}
{{- else }}{{ $gate }}
{{- end }}
{{- end }}

{{- define "binnacle.statefulSetAnnotations" -}}
{{- $name := include "binnacle.fullname" . }}
{{- $secrets := list }}
{{- range list "server" "peer" "client" }}
{{- $secrets = append $secrets (include "binnacle.tlsSecret" (list $ .)) }}
{{- end }}
{{- $maps := list }}
{{- range list "config" "tls" "tls-copy" "backup-status" }}
{{- $maps = append $maps (printf "%s-%s" $name .) }}
{{- end }}
# Members reload these ConfigMaps and Secrets while they run.
configmaps.exclude.reloader.stakater.com/reload: {{ join "," $maps }}
secrets.exclude.reloader.stakater.com/reload: {{ join "," $secrets }},{{ $name }}-login
binnacle.dev/rollout-gate: {{ include "binnacle.rolloutGate" . | quote }}
binnacle.dev/template-checksum: {{ include "binnacle.templateChecksum" . | quote }}
{{- with .Values.rollout }}
{{- if ne (int .proofSeconds) 10 }}
binnacle.dev/proof-seconds: {{ int .proofSeconds | toString | quote }}
{{- end }}
{{- if ne (int .startTimeoutSeconds) 90 }}
binnacle.dev/start-timeout-seconds: {{ int .startTimeoutSeconds | toString | quote }}
{{- end }}
{{- if int .partition }}
binnacle.dev/partition: {{ int .partition | toString | quote }}
{{- end }}
{{- end }}
{{- $trial := include "binnacle.resources" .Values.reconcile.resources | fromYaml }}
binnacle.dev/trial-resources: {{ $trial.resources | default dict | toRawJson | toJson }}
{{- with include "binnacle.commonMetadata" . }}
binnacle.dev/common-metadata: {{ toJson . }}
{{- end }}
{{- with (index .Values "binnacle.found").adoptedSize }}
binnacle.dev/adopted-size: {{ quote . }}
{{- end }}
{{- with .Values.placement.leaderZones }}
binnacle.dev/leader-zones: {{ join "," . | quote }}
{{- end }}
{{- if gt (int .Values.storage.generation) 1 }}
binnacle.dev/storage-generation: {{ int .Values.storage.generation | toString | quote }}
{{- end }}
{{- if ne .Values.standby.promote "none" }}
binnacle.dev/promote: {{ .Values.standby.promote }}
{{- end }}
{{- with .Values.standby.discardSuccessor }}
binnacle.dev/discard-successor: {{ quote . }}
{{- end }}
{{- if and (include "binnacle.hasStandby" .) .Values.backup.enabled .Values.backup.continuous }}
binnacle.dev/archives: "true"
{{- end }}
{{- /* Members recognize by the revision that `helm rollback` repeats a request that was used. */}}
{{- if and (eq .Values.standby.promote "forced") (include "binnacle.revision" .) }}
binnacle.dev/promote-revision: {{ include "binnacle.revision" . | quote }}
{{- end }}
{{- if and .Values.backup.enabled (not .Values.backup.startEmpty) }}
binnacle.dev/checks-backups: "true"
{{- end }}
{{- if include "binnacle.hasBootstrap" . }}
binnacle.dev/bootstrap-members: {{ int .Values.members | toString | quote }}
{{- end }}
{{- end }}
