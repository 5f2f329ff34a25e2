{{- /* The secondary backup destination, as in node/src/operations/cluster-config/secondary.ts. */}}
{{- define "binnacle.hasSecondary" -}}
{{- if and
      .Values.backup.enabled
      (ne .Values.backup.secondary.destination.kind "none") }}true{{ end }}
{{- end }}

{{- /* Whether a new cluster waits until a pod has checked backup.secondary for its backups. */}}
{{- define "binnacle.hasSecondaryCheck" -}}
{{- if and
      (include "binnacle.hasSecondary" .)
      (not .Values.backup.startEmpty)
      (not (include "binnacle.hasBootstrap" .)) }}true{{ end }}
{{- end }}

{{- /*
The encryption settings of secondary backups, as JSON. The key is inherited, so a secondary backup
is encrypted whenever the first destination's backups are.
*/}}
{{- define "binnacle.secondaryEncryption" -}}
{{- $own := .Values.backup.secondary.encryption }}
{{- or $own.secret $own.keyFile | empty | ternary .Values.backup.encryption $own | toJson }}
{{- end }}
