{{- /*
kit.json, the jobs' configuration file, as JSON with sorted keys and no whitespace. Mirrors
jobSettingsOf in node/src/operations/cluster-config/job-settings.ts.
*/}}
{{- define "binnacle.kit" -}}
{{- $kit := dict }}
{{- include "binnacle.select" (list $kit .Values (.Files.Get "files/job-keys.json" | fromJson)) }}
{{- $usualKeys := dict "certificate" "tls.crt" "key" "tls.key" "ca" "ca.crt" }}
{{- range $key, $value := $kit.tls.provided }}
{{- if deepEqual $value $usualKeys }}{{ $_ := unset $kit.tls.provided $key }}{{ end }}
{{- end }}
{{- $installer := dict
      "name" (include "binnacle.fullname" .)
      "namespace" .Release.Namespace
      "storageClass" (include "binnacle.storageClass" .) }}
{{- if has (include "binnacle.backupClaimOwner" .) (list "reconciler" "both") }}
{{- $_ := set $installer "backupClaim" (dict
      "size" .Values.backup.destination.volume.size
      "storageClass" (include "binnacle.backupClass" .)) }}
{{- end }}
{{- if not $kit.backup.enabled }}
{{- $_ := set $kit "backup" (pick $kit.backup "enabled" "verify") }}
{{- if not (include "binnacle.hasBootstrap" .) }}{{ $_ := unset $kit "backup" }}{{ end }}
{{- end }}
{{- set $kit "installer" $installer | toRawJson }}
{{- end }}

{{- /*
Copies the keys of TREE from VALUES to TARGET, with defaults, and without disabled entries and the
settings of another `kind`. Mirrors select in node/src/operations/cluster-config/job-settings.ts.
(list TARGET VALUES TREE)
*/}}
{{- define "binnacle.select" -}}
{{- $target := first . }}
{{- $values := index . 1 }}
{{- $keys := get (last .) "keys" }}
{{- range $key, $tree := $keys }}
{{- $value := index $values $key }}
{{- if kindIs "invalid" $value }}{{ $value = $tree.default }}{{ end }}
{{- $isSection := hasKey $tree "keys" }}
{{- if kindIs "invalid" $value }}
{{- else if and $isSection (hasKey $keys "kind") (ne $key (toString $values.kind)) }}
{{- else if $isSection }}
{{- $_ := set $target $key dict }}
{{- include "binnacle.select" (list (get $target $key) $value $tree) }}
{{- else if $tree.each }}
{{- $isList := kindIs "slice" $value }}
{{- $entries := ternary list dict $isList }}
{{- range $name, $entry := $value }}
{{- if and (kindIs "map" $entry) (ne (toString $entry.enabled) "false") }}
{{- $copy := dict }}
{{- include "binnacle.select" (list $copy $entry $tree.each) }}
{{- if $isList }}{{ $entries = append $entries $copy }}
{{- else }}{{ $_ := set $entries $name $copy }}
{{- end }}
{{- end }}
{{- end }}
{{- $_ := set $target $key $entries }}
{{- else }}
{{- $_ := set $target $key $value }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The backup settings in kit.json without the secondary destination, as JSON. */}}
{{- define "binnacle.firstBackup" -}}
{{- omit (include "binnacle.kit" . | fromJson).backup "secondary" | toRawJson }}
{{- end }}

{{- /* For the objects that are created at run time, as JSON. Empty if there is none. */}}
{{- define "binnacle.commonMetadata" -}}
{{- $common := dict }}
{{- with .Values.commonLabels }}{{ $_ := set $common "labels" . }}{{ end }}
{{- with .Values.commonAnnotations }}{{ $_ := set $common "annotations" . }}{{ end }}
{{- with $common }}{{ toRawJson . }}{{ end }}
{{- end }}
