{{- /* The secondary backup destination, as in node/src/cluster-config/secondary.ts. */}}
{{- define "binnacle.hasSecondary" -}}
{{- if and
      .Values.backup.enabled
      (ne .Values.backup.secondary.destination.kind "none") }}true{{ end }}
{{- end }}

{{- /*
The encryption settings of secondary backups, as JSON. The key is inherited, so a secondary backup
is encrypted whenever the first destination's backups are.
*/}}
{{- define "binnacle.secondaryEncryption" -}}
{{- $own := .Values.backup.secondary.encryption }}
{{- or $own.secret $own.keyFile | empty | ternary .Values.backup.encryption $own | toJson }}
{{- end }}

{{- define "binnacle.kitSecondary" -}}
{{- $secondary := .Values.backup.secondary }}
{{- $encryption := include "binnacle.secondaryEncryption" . | fromJson }}
{{- $cluster := printf "%s/%s" .Release.Namespace (include "binnacle.fullname" .) }}
{{- $destination := include "binnacle.kitDestination"
      (list $secondary.destination $cluster "/secondary-backup") }}
{{- $keyFile := ne $encryption.secret ""
      | ternary "/etc/binnacle/secondary-key/key" $encryption.keyFile }}
{{- $kit := dict
      "destination" (fromJson $destination)
      "retention" $secondary.retention
      "encryptionKeyFile" $keyFile
      "verify" .Values.backup.verify
      "maxAgeHours" (int $secondary.maxAgeHours) }}
{{- $compression := eq $secondary.compression "inherit"
      | ternary .Values.backup.compression $secondary.compression }}
{{- if ne $compression "none" }}{{ $_ := set $kit "compression" $compression }}{{ end }}
{{- toRawJson $kit }}
{{- end }}
