{{- /* A standby's source, as in node/src/operations/cluster-config/standby-source.ts. */}}
{{- define "binnacle.hasStandby" -}}
{{- if ne .Values.standby.from.destination.kind "none" }}true{{ end }}
{{- end }}

{{- /* The destination and encryption of the source, with what they inherit from backup, as JSON. */}}
{{- define "binnacle.standbySource" -}}
{{- $backup := .Values.backup }}
{{- $source := pick .Values.standby.from "destination" "encryption" }}
{{- if eq $source.destination.kind "backup" }}
{{- $_ := set $source "destination" $backup.destination }}
{{- end }}
{{- if and
      (or $backup.enabled $backup.continuous)
      (not (or $source.encryption.secret $source.encryption.keyFile)) }}
{{- $_ := set $source "encryption" $backup.encryption }}
{{- end }}
{{- toJson $source }}
{{- end }}

{{- /* The value of BINNACLE_STANDBY_FROM. */}}
{{- define "binnacle.standbyFrom" -}}
{{- $from := .Values.standby.from }}
{{- $source := include "binnacle.standbySource" . | fromJson }}
{{- $kind := $source.destination.kind }}
{{- $cluster := $from.cluster
      | default (printf "%s/%s" .Release.Namespace (include "binnacle.fullname" .)) }}
{{- $place := dict "kind" "volume" "path" ($source.destination.path | default "/standby") }}
{{- if has $kind (list "s3" "azure" "gcs") }}
{{- $place = omit (get $source.destination $kind) "credentialsSecret" }}
{{- $_ := set $place "kind" $kind }}
{{- $_ := set $place "prefix" ($place.prefix | default (printf "%s/" $cluster)) }}
{{- end }}
{{- if eq $kind "s3" }}
{{- $_ := set $place "serverSideEncryption" ($place.serverSideEncryption | default "none") }}
{{- $_ := set $place "kmsKeyId" ($place.kmsKeyId | default "") }}
{{- end }}
{{- $keyFile := $source.encryption.keyFile }}
{{- if $source.encryption.secret }}{{ $keyFile = "/etc/binnacle/standby-key/key" }}{{ end }}
{{- dict
      "destination" $place
      "cluster" (eq $from.destination.kind "backup" | ternary $cluster $from.cluster)
      "timeline" $from.timeline
      "encryptionKeyFile" $keyFile
      | toRawJson }}
{{- end }}

{{- /*
What the members of a standby need to read their source's archive, as in infra/objects/standby.ts.
The result is JSON with env, envFrom, volumes, volumeMounts and labels.
*/}}
{{- define "binnacle.sourceAccess" -}}
{{- if include "binnacle.hasStandby" . }}
{{- $source := include "binnacle.standbySource" . | fromJson }}
{{- $access := include "binnacle.cloudCredentials" (list . "standby") | fromJson }}
{{- $volumes := list }}
{{- $mounts := list }}
{{- with $source.destination.volume.existingClaim }}
{{- $volumes = append $volumes (dict "name" "standby" "persistentVolumeClaim" (dict "claimName" .)) }}
{{- $mounts = append $mounts (dict "name" "standby" "mountPath" "/standby" "readOnly" true) }}
{{- end }}
{{- with $source.encryption.secret }}
{{- $volumes = append $volumes (dict
      "name" "standby-key"
      "secret" (dict "secretName" . "defaultMode" 288)) }}
{{- $mounts = append $mounts (dict
      "name" "standby-key"
      "mountPath" "/etc/binnacle/standby-key"
      "readOnly" true) }}
{{- end }}
{{- $from := dict "name" "BINNACLE_STANDBY_FROM" "value" (include "binnacle.standbyFrom" .) }}
{{- $_ := set $access "env" (prepend $access.env $from) }}
{{- $_ := set $access "volumes" (concat $volumes $access.volumes) }}
{{- $_ := set $access "volumeMounts" (concat $mounts $access.volumeMounts) }}
{{- toJson $access }}
{{- else }}{}
{{- end }}
{{- end }}

{{- /* As standbyProblems and podBackupProblems in node/src/operations/cluster-config/backup-checks.ts. */}}
{{- define "binnacle.checkStandby" -}}
{{- $found := list }}
{{- $own := printf "%s/%s" .Release.Namespace (include "binnacle.fullname" .) }}
{{- if and (include "binnacle.hasStandby" .) (has .Values.standby.from.cluster (list $own "")) }}
{{- $written := list (include "binnacle.placeId" (list . .Values.backup.destination)) }}
{{- if include "binnacle.hasSecondary" . }}
{{- $secondary := .Values.backup.secondary.destination }}
{{- $written = append $written (include "binnacle.placeId" (list . $secondary)) }}
{{- end }}
{{- $source := include "binnacle.standbySource" . | fromJson }}
{{- if has (include "binnacle.placeId" (list . $source.destination)) $written }}
{{- $found = append $found
      "standby.from: names this cluster's own backups, which it would prune after a promotion; set standby.from.cluster to the source, or give each cluster its own prefix or path" }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}
