{{- /*
Restores defaults for missing keys. Helm deletes a key that is set to null (`tls:` with all its keys
commented out), and `--reuse-values` omits keys that were added since. Every template calls this
first, because Helm does not guarantee a rendering order.
*/}}
{{- define "binnacle.defaults" -}}
{{- if not (hasKey .Values "binnacle.found") }}
{{- /* What is derived from the values and the cluster once, for all templates. */}}
{{- $_ := set .Values "binnacle.found" (dict "warnings" list) }}
{{- include "binnacle.checkShape" . }}
{{- $given := deepCopy (.Values.storage | default dict) }}
{{- include "binnacle.fill" (list .Values (.Files.Get "files/defaults.json" | fromJson)) }}
{{- if ne .Values.clusterDomain "cluster.local" }}
{{- $_ := set .Values.tls "clusterDomain" .Values.clusterDomain }}
{{- end }}
{{- include "binnacle.fitStorage" (list . $given) }}
{{- end }}
{{- end }}

{{- /* Adds a warning to the notes. (list $ TEXT) */}}
{{- define "binnacle.warn" -}}
{{- $found := index (first .).Values "binnacle.found" }}
{{- $_ := set $found "warnings" (append $found.warnings (last .)) }}
{{- end }}

{{- /*
Sets each missing value to its default. In resource maps, null removes the default instead.
(list VALUES DEFAULTS [IS-RESOURCE-MAP])
*/}}
{{- define "binnacle.fill" -}}
{{- $values := first . }}
{{- $areAmounts := and (gt (len .) 2) (last .) }}
{{- range $key, $default := index . 1 }}
{{- if kindIs "invalid" (index $values $key) }}
{{- $_ := set $values $key ($areAmounts | ternary "" $default) }}
{{- else if kindIs "map" $default }}
{{- $isResourceMap := has $key (list "requests" "limits") }}
{{- include "binnacle.fill" (list (index $values $key) $default $isResourceMap) }}
{{- end }}
{{- end }}
{{- end }}
