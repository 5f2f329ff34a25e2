{{- include "binnacle.defaults" . }}
{{- $backup := .Values.backup }}
{{- $volume := $backup.destination.volume }}
{{- $name := printf "%s-backup" (include "binnacle.fullname" .) }}
{{- if $backup.enabled }}
{{ include "binnacle.backupCronJob" (list . "backup") }}
{{- if include "binnacle.hasSecondary" . }}
---
{{ include "binnacle.backupCronJob" (list . "secondary") }}
{{- end }}
{{- $owner := include "binnacle.backupClaimOwner" . }}
{{- if has $owner (list "chart" "both") }}
{{- $class := include "binnacle.backupClass" . }}
{{- $size := $volume.size }}
{{- $bound := "" }}
{{- /*
A claim cannot shrink, or change its class or volume. --force would remove a field that is not in
the manifest.
*/}}
{{- with lookup "v1" "PersistentVolumeClaim" .Release.Namespace $name }}
{{- $class = .spec.storageClassName | default "" }}
{{- $bound = .spec.volumeName | default "" }}
{{- $live := .spec.resources.requests.storage }}
{{- if gt
      (include "binnacle.quantity" $live | float64)
      (include "binnacle.quantity" $size | float64) }}
{{- $size = $live }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- $annotations := include "binnacle.outlivesRelease" . | fromYaml
        | merge (dict "helm.sh/resource-policy" "keep") }}
  {{- /*
  Argo CD leaves the claim to the reconciler, because Replace=true would fail on a bound claim.
  */}}
  {{- if eq $owner "both" }}{{ $_ := set $annotations "argocd.argoproj.io/hook" "Skip" }}{{ end }}
  {{- include "binnacle.metadata" (list . $name "backup" dict $annotations) | nindent 2 }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with $class }}
  storageClassName: {{ . | quote }}
  {{- end }}
  {{- with $bound }}
  volumeName: {{ . | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ $size | quote }}
{{- end }}
{{- if and $owner (include "binnacle.hasJobs" .) }}
---
{{- $pod := include "binnacle.bindingPod" . }}
{{- $job := printf "%s-backup-bind" (include "binnacle.fullname" .) }}
# Mounts the backup volume and exits. Most StorageClasses bind a volume only for its first consumer,
# which would otherwise be the first backup, hours later. `helm --wait`, Flux and Argo CD would time
# out waiting for it.
{{ include "binnacle.job" (list . $job "backup" (dict "template" (fromYaml $pod))) }}
{{- end }}
{{- end }}
