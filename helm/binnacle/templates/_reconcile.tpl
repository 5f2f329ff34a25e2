{{- /* (list $ ARG...) */}}
{{- define "binnacle.reconcilePodSpec" -}}
{{- $root := first . }}
{{- $name := include "binnacle.fullname" $root }}
{{- include "binnacle.podSpec" (list $root (printf "%s-reconcile" $name)) }}
containers:
  - {{- include "binnacle.container" (list $root "reconcile") | nindent 4 }}
    args: {{ rest . | toJson }}
    env:
      {{- include "binnacle.podEnv" (list $root "BINNACLE_KIT_FILE") | nindent 6 }}
      - name: BINNACLE_KIT_FILE
        value: /etc/binnacle/kit/kit.json
    {{- include "binnacle.resources" $root.Values.reconcile.resources | nindent 4 }}
    volumeMounts:
      - name: kit
        mountPath: /etc/binnacle/kit
        readOnly: true
      {{- include "binnacle.commonMounts" $root | nindent 6 }}
volumes:
  - name: kit
    configMap:
      name: {{ $name }}-config
  {{- include "binnacle.commonVolumes" $root | nindent 2 }}
{{- end }}

{{- define "binnacle.reconcilePod" -}}
metadata:
  {{- include "binnacle.podMetadata" (list . "reconcile") | nindent 2 }}
spec:
  restartPolicy: OnFailure
  {{- include "binnacle.reconcilePodSpec" (list . "reconcile") | nindent 2 }}
{{- end }}

{{- /*
Not empty if the release includes Jobs. Without cluster access, there is no revision to name them
after, and a tool that changes their image afterwards would be rejected.
*/}}
{{- define "binnacle.hasJobs" -}}
{{- if or .Values.renderJobs (lookup "apps/v1" "Deployment" .Release.Namespace "") }}true{{ end }}
{{- end }}

{{- /*
The release's revision, or empty for the first. `helm diff` renders an upgrade at revision 1, and
gets the deployed revision instead. The ConfigMap records it, because finished Jobs may be deleted,
and a rollback reuses the manifest of an earlier revision.
*/}}
{{- define "binnacle.revision" -}}
{{- if gt .Release.Revision 1 }}{{ .Release.Revision }}
{{- else if .Release.IsUpgrade }}
{{- $live := lookup "v1" "ConfigMap" .Release.Namespace
      (printf "%s-config" (include "binnacle.fullname" .)) | default dict }}
{{- dig "metadata" "annotations" "binnacle.dev/revision" "" $live }}
{{- end }}
{{- end }}

{{- /*
Helm forgets the Jobs of a failed upgrade at the next one, so Kubernetes must delete them with the
release. The first revision has no owner to look up.
*/}}
{{- define "binnacle.jobOwner" -}}
{{- $name := printf "%s-config" (include "binnacle.fullname" .) }}
{{- $live := lookup "v1" "ConfigMap" .Release.Namespace $name | default dict }}
{{- with and (include "binnacle.revision" .) (dig "metadata" "uid" "" $live) }}
  ownerReferences:
    - apiVersion: v1
      kind: ConfigMap
      name: {{ $name }}
      uid: {{ quote . }}
{{- end }}
{{- end }}

{{- /*
A Job, whose name ends with a hash of its spec, INPUT and the revision, because Jobs are immutable
and run once. It has its own selector: `helm upgrade --force` replaces the object, which would
remove a generated one.
(list $ NAME COMPONENT SPEC INPUT...)
*/}}
{{- define "binnacle.job" -}}
{{- $spec := set (index . 3) "manualSelector" true }}
{{- $inputs := prepend (slice . 4) (toRawJson $spec) }}
{{- with include "binnacle.revision" (first .) }}{{ $inputs = append $inputs . }}{{ end }}
{{- $name := printf "%s-%s" (index . 1) (join "\n" $inputs | sha256sum | trunc 8) }}
{{- $own := dict "batch.kubernetes.io/job-name" $name "job-name" $name }}
{{- $_ := set $spec "selector" (dict "matchLabels" $own) }}
{{- $_ := mergeOverwrite $spec.template.metadata.labels $own -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "binnacle.metadata" (list (first .) $name (index . 2)) | nindent 2 }}
  {{- include "binnacle.jobOwner" (first .) }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
