{{- /*
Mirrors node/src/operations/cluster-config/unknown-fields.ts. Returns the errors, and adds the warnings to the
notes. It runs before the defaults are filled in, so a section may be missing.
*/}}
{{- define "binnacle.checkFields" -}}
{{- $table := .Files.Get "files/kubernetes-fields.json" | fromJson }}
{{- $out := dict "types" $table.types "wrong" list "unknown" list }}
{{- range $key, $type := $table.keys }}
{{- $value := omit $.Values "binnacle.found" }}
{{- range splitList "." $key }}
{{- $value = get (kindIs "map" $value | ternary $value dict) . }}
{{- end }}
{{- include "binnacle.walkFields" (list $out $key $value $type) }}
{{- end }}
{{- range $out.unknown }}{{ include "binnacle.warn" (list $ .) }}{{ end }}
{{- toJson $out.wrong }}
{{- end }}

{{- /* (list OUT PATH VALUE TYPE) */}}
{{- define "binnacle.walkFields" -}}
{{- $out := index . 0 }}
{{- $path := index . 1 }}
{{- $value := index . 2 }}
{{- $type := index . 3 }}
{{- if not $type }}
{{- else if kindIs "slice" $value }}
{{- range $index, $each := $value }}
{{- include "binnacle.walkFields" (list $out (printf "%s.%d" $path $index) $each $type) }}
{{- end }}
{{- else if kindIs "map" $value }}
{{- $fields := get $out.types $type }}
{{- range $field, $each := $value }}
{{- $below := printf "%s.%s" $path $field }}
{{- if kindIs "invalid" $each }}
{{- else if hasKey $fields $field }}
{{- include "binnacle.walkFields" (list $out $below $each (get $fields $field)) }}
{{- else }}
{{- with include "binnacle.intendedField" (list $field (keys $fields)) }}
{{- $message := printf "%s: unknown field; did you mean %s?" $below . }}
{{- $_ := set $out "wrong" (append $out.wrong $message) }}
{{- else }}
{{- $message := printf
      "%s: is not a known field of %s; check its spelling and indentation, unless your version of Kubernetes has it"
      $below $type }}
{{- $_ := set $out "unknown" (append $out.unknown $message) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /*
The known field that differs in case, punctuation, and at most one letter or transposition.
(list FIELD KNOWN)
*/}}
{{- define "binnacle.intendedField" -}}
{{- $word := regexReplaceAll "[^a-z0-9]" (lower (first .)) "" }}
{{- $variants := list (printf "%s." $word) }}
{{- range $at := until (len $word) }}
{{- $before := substr 0 $at $word }}
{{- $letter := substr $at (add1 $at | int) $word }}
{{- $after := trimPrefix (print $before $letter) $word }}
{{- $next := trunc 1 $after }}
{{- $variants = append $variants (printf "%s(.?|.%s)%s" $before $letter $after) }}
{{- $variants = append $variants (print $before $next $letter (trimPrefix $next $after)) }}
{{- end }}
{{- $similar := printf "(?i)^(%s)$" (join "|" $variants) }}
{{- $found := "" }}
{{- range sortAlpha (last .) }}
{{- if and (not $found) (regexMatch $similar .) }}{{ $found = . }}{{ end }}
{{- end }}
{{- $found }}
{{- end }}
