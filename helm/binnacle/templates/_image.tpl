{{- /*
The full image reference. A digest takes precedence over the tag. The first path segment is a
registry if it contains a dot or a port.
*/}}
{{- define "binnacle.image" -}}
{{- $image := .Values.image }}
{{- $registry := .Values.global.imageRegistry | default $image.registry }}
{{- if and
      (eq $registry "localhost")
      (regexMatch "^(localhost|[^/]*[.:][^/]*)/" $image.repository) }}
{{- $registry = "" }}
{{- end }}
{{- $registry | empty | ternary "" (printf "%s/" (trimSuffix "/" $registry)) }}
{{- $image.repository }}
{{- $image.digest | empty
      | ternary (printf ":%s" (include "binnacle.tag" .)) (printf "@%s" $image.digest) }}
{{- end }}

{{- define "binnacle.tag" -}}
{{ .Values.image.tag | default .Chart.AppVersion | include "binnacle.amount" }}
{{- end }}

{{- /* global.imagePullSecrets and image.pullSecrets, as a JSON list of {name} objects. */}}
{{- define "binnacle.pullSecrets" -}}
{{- $found := list }}
{{- range concat .Values.global.imagePullSecrets .Values.image.pullSecrets }}
{{- $found = append $found (kindIs "map" . | ternary . (dict "name" .)) }}
{{- end }}
{{- uniq $found | toJson }}
{{- end }}
