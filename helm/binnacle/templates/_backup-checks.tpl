{{- /*
Checks of backup settings that need a lookup, or compare paths, places or sizes, as in
node/src/operations/cluster-config/backup-checks.ts.
*/}}
{{- define "binnacle.checkArchive" -}}
{{- $found := list }}
{{- $backup := .Values.backup }}
{{- $destination := $backup.destination }}
{{- if and $backup.enabled $backup.continuous (eq $destination.kind "volume") }}
{{- with $destination.volume.existingClaim }}
{{- $modes := lookup "v1" "PersistentVolumeClaim" $.Release.Namespace .
      | default dict | dig "spec" "accessModes" (list "ReadWriteMany") }}
{{- if not (has "ReadWriteMany" $modes) }}
{{- $found = append $found (printf
      "backup.continuous: cannot use claim %s, which is %s: the archiver and the backup Jobs may run on different nodes. Set backup.destination.kind: s3, azure or gcs, or name a ReadWriteMany claim"
      . (join ", " $modes)) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $name, $section := dict
      "backup" $backup
      "backup.secondary" $backup.secondary
      "bootstrap.from" .Values.bootstrap.from
      "standby.from" .Values.standby.from }}
{{- range $key, $path := dict
      "destination.path" $section.destination.path
      "encryption.keyFile" $section.encryption.keyFile }}
{{- $isMounted := false }}
{{- range $.Values.extraVolumeMounts }}
{{- $directory := printf "%s/" (regexReplaceAll "/+$" (toString .mountPath) "") }}
{{- if hasPrefix $directory (printf "%s/" $path) }}{{ $isMounted = true }}{{ end }}
{{- end }}
{{- if and $path (not $isMounted) }}
{{- $found = append $found (printf
      "%s.%s: %s is not on a volume in the pods; mount it with extraVolumes and extraVolumeMounts"
      $name $key $path) }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- define "binnacle.checkSecondary" -}}
{{- $found := list }}
{{- $destination := .Values.backup.secondary.destination }}
{{- if and
      (include "binnacle.hasSecondary" .)
      (eq (include "binnacle.placeId" (list . $destination))
          (include "binnacle.placeId" (list . .Values.backup.destination))) }}
{{- $found = append $found
      "backup.secondary.destination: is the same place as backup.destination, so each retention would delete the other's backups; use another bucket, prefix, claim or path" }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /*
An ID that is equal for two destinations that store their backups in the same place.
(list $ DESTINATION)
*/}}
{{- define "binnacle.placeId" -}}
{{- $root := index . 0 }}
{{- $destination := index . 1 }}
{{- $name := include "binnacle.fullname" $root }}
{{- if eq $destination.kind "volume" }}
{{- printf "claim %s" ($destination.volume.existingClaim | default (printf "%s-backup" $name)) }}
{{- else if eq $destination.kind "directory" }}
{{- printf "directory %s" (clean $destination.path) }}
{{- else }}
{{- $cluster := printf "%s/%s" $root.Release.Namespace $name }}
{{- $place := get $destination $destination.kind | default dict }}
{{- $endpoint := regexReplaceAll "/+$" (lower ($place.endpoint | default "")) "" }}
{{- $prefix := $place.prefix | default $cluster | trimAll "/" }}
{{- list $destination.kind $endpoint $place.account $place.container $place.bucket $prefix | toJson }}
{{- end }}
{{- end }}

{{- /* Warnings about disks that are too small for a database at its quota. */}}
{{- define "binnacle.diskWarnings" -}}
{{- $found := list }}
{{- $backup := .Values.backup }}
{{- $storage := .Values.storage }}
{{- $needed := include "binnacle.databaseDisk" . }}
{{- $hasPods := or $backup.enabled (include "binnacle.hasBootstrap" .) }}
{{- range $kind := list "limits" "requests" }}
{{- $amount := get (get $.Values.resources $kind) "ephemeral-storage" }}
{{- $isUsed := or
      $storage.ephemeral
      (and $hasPods (not (hasKey (get $backup.resources $kind) "ephemeral-storage"))) }}
{{- if and $isUsed (include "binnacle.exceeds" (list $needed $amount)) }}
{{- $effect := printf
      "is raised to %s in pods that store a %s database on their node"
      $needed $storage.quota }}
{{- if eq $kind "requests" }}
{{- $effect = printf
      "is used as set, but pods that store a %s database on their node need %s"
      $storage.quota $needed }}
{{- end }}
{{- $found = append $found (printf
      "resources.%s.ephemeral-storage: %s %s; backup.resources sets it for backup pods only"
      $kind (include "binnacle.amount" $amount) $effect) }}
{{- end }}
{{- end }}
{{- $size := $backup.destination.volume.size }}
{{- if and
      (include "binnacle.backupClaimOwner" .)
      (lt (include "binnacle.quantity" $size | float64)
          (include "binnacle.quotaBytes" $storage.quota | float64 | mulf 2.2)) }}
{{- $found = append $found (printf
      "backup.destination.volume.size: %s is too small for two backups of a %s database, so backups would stop before the quota is reached; raise it, or back up to object storage"
      $size $storage.quota) }}
{{- end }}
{{- toJson $found }}
{{- end }}
