{{- /*
Validates each value against files/rules.json, with the same messages as for cluster.yaml. Helm's
own schema validation is not used, because it runs before the templates and can only print patterns.
A parent chart may put its own keys in this chart's section. In that case only likely typos are
rejected: _parents.tpl applies the keys it knows, and the notes list the rest.
*/}}
{{- define "binnacle.checkShape" -}}
{{- $out := dict "wrong" list "foreign" list "isRoot" .Chart.IsRoot
      "advice" (.Files.Get "files/other-charts.json" | fromJson)
      "parent" (.Files.Get "files/parent-values.json" | fromJson) }}
{{- if not .Chart.IsRoot }}
{{- $given := dict }}
{{- include "binnacle.flatten" (list $given "" (omit .Values "binnacle.found" "global")) }}
{{- include "binnacle.takeFromParent" . }}
{{- include "binnacle.takeNetworkPolicy" (list . $given) }}
{{- $_ := set $out "wrong" (concat
      (include "binnacle.lostProtections" (list . $given) | fromJsonArray)
      (include "binnacle.missedByParent" . | fromJsonArray)) }}
{{- end }}
{{- $rules := .Files.Get "files/rules.json" | fromJson }}
{{- include "binnacle.walk" (list $out "" (omit .Values "binnacle.found") $rules) }}
{{- with concat $out.wrong (include "binnacle.checkFields" . | fromJsonArray) }}
{{- fail (printf "invalid values:\n  %s\n%s\n" (join "\n  " .) ($out.guide | default "")) }}
{{- end }}
{{- range $out.foreign }}{{ include "binnacle.warn" (list $ .) }}{{ end }}
{{- end }}

{{- /* Validates a value recursively. null is treated as unset. (list OUT PATH VALUE RULE) */}}
{{- define "binnacle.walk" -}}
{{- $out := index . 0 }}
{{- $path := index . 1 }}
{{- $value := index . 2 }}
{{- $rule := index . 3 }}
{{- if kindIs "invalid" $value }}
{{- else if include "binnacle.misfit" (list $value $rule) }}
{{- $said := $rule.said | default dict }}
{{- $kind := kindIs "string" $value | ternary "text" "other" }}
{{- $sentence := get ($said.special | default dict) (toString $value)
      | default (get $said $kind) | default "is invalid" }}
{{- $shown := or (kindIs "map" $value) (kindIs "slice" $value)
      | ternary "" (printf " (got %s)" (toRawJson $value)) }}
{{- $_ := set $out "wrong" (append $out.wrong (printf "%s: %s%s" $path $sentence $shown)) }}
{{- else if kindIs "slice" $value }}
{{- range $index, $each := $value }}
{{- $itemPath := printf "%s.%d" $path $index }}
{{- include "binnacle.walk" (list $out $itemPath $each ($rule.items | default dict)) }}
{{- end }}
{{- else if and
      (kindIs "map" $value)
      (hasKey $rule "properties" | or (hasKey $rule "additionalProperties")) }}
{{- $known := $rule.properties | default dict }}
{{- range $key, $each := $value }}
{{- if and $rule.propertyNames (not (regexMatch $rule.propertyNames.pattern $key)) }}
{{- $message := printf "%s: %s (got %s)" $path $rule.propertyNames.said.text (toRawJson $key) }}
{{- $_ := set $out "wrong" (append $out.wrong $message) }}
{{- end }}
{{- $below := $path | empty | ternary $key (printf "%s.%s" $path $key) }}
{{- if hasKey $known $key }}
{{- include "binnacle.walk" (list $out $below $each (get $known $key)) }}
{{- else if eq $path "global" }}
{{- include "binnacle.listIgnored" (list $out $below $each) }}
{{- else if kindIs "map" $rule.additionalProperties }}
{{- include "binnacle.walk" (list $out $below $each $rule.additionalProperties) }}
{{- else if eq (toString $rule.additionalProperties) "false" }}
{{- include "binnacle.unknown" (list $out $below $key $each $known) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Reports an unknown key. (list OUT PATH KEY VALUE RULES-OF-KNOWN-KEYS) */}}
{{- define "binnacle.unknown" -}}
{{- $out := index . 0 }}
{{- $path := index . 1 }}
{{- $value := index . 3 }}
{{- $rules := index . 4 }}
{{- if and (not $out.isRoot) (include "binnacle.isParentValue" (list $out $path)) }}
{{- include "binnacle.listIgnored" (list $out $path $value) }}
{{- else }}
{{- $known := keys $rules | sortAlpha }}
{{- $nearest := include "binnacle.nearest" (list (index . 2) $known) }}
{{- $isWrong := $out.isRoot }}
{{- $advice := get $out.advice $path }}
{{- if $advice }}
{{- $advice = printf "is a key from another chart: %s" $advice }}
{{- $_ := set $out "guide"
      "To migrate data from the Bitnami chart, see docs/tasks/migrate-from-bitnami.md." }}
{{- else if $nearest }}
{{- $advice = printf "unknown key; did you mean %s?" $nearest }}
{{- $isWrong = or
      $isWrong
      (include "binnacle.isTypo" (list $out $value (get $rules $nearest)) | empty | not) }}
{{- else if and (not $out.isRoot) (eq $path (index . 2)) }}
{{- $advice = "unknown key; it has no effect unless the parent chart reads it" }}
{{- else }}
{{- $advice = printf "unknown key; remove it, or use one of %s" (join ", " $known) }}
{{- end }}
{{- $list := ternary "wrong" "foreign" $isWrong }}
{{- $_ := set $out $list (append (get $out $list) (printf "%s: %s" $path $advice)) }}
{{- end }}
{{- end }}

{{- /*
A parent chart's own key may resemble one of this chart. It is a typo only if it sets something that
would be valid under the similar key.
(list OUT VALUE RULE)
*/}}
{{- define "binnacle.isTypo" -}}
{{- $value := index . 1 }}
{{- $trial := merge
      (dict "wrong" list "foreign" list "isRoot" true)
      (pick (first .) "advice" "parent") }}
{{- include "binnacle.walk" (list $trial "similar" $value (last .)) }}
{{- if and (or $value (kindIs "bool" $value)) (not $trial.wrong) }}true{{ end }}
{{- end }}

{{- /*
The known key that differs by one letter, a transposition or case. Short keys may differ only by
case.
(list KEY KNOWN)
*/}}
{{- define "binnacle.nearest" -}}
{{- $key := first . }}
{{- $found := "" }}
{{- range $known := last . }}
{{- if eq (lower $key) (lower $known) }}{{ $found = $known }}{{ end }}
{{- if gt (len $known) 4 }}
{{- range $at := until (len $known) }}
{{- $before := substr 0 $at $known }}
{{- $after := trimPrefix (substr 0 (add1 $at | int) $known) $known }}
{{- $afterNext := trimPrefix (substr 0 (add $at 2 | int) $known) $known }}
{{- if regexMatch (printf "(?i)^%s(.{0,2}%s|..%s)$" $before $after $afterNext) $key }}
{{- $found = $known }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- $found }}
{{- end }}

{{- /* Non-empty if the value has the wrong type or is out of range. (list VALUE RULE) */}}
{{- define "binnacle.misfit" -}}
{{- $value := first . }}
{{- $rule := last . }}
{{- if hasKey $rule "anyOf" }}
{{- $fits := false }}
{{- range $rule.anyOf }}
{{- if not (include "binnacle.misfit" (list $value .)) }}{{ $fits = true }}{{ end }}
{{- end }}
{{- if not $fits }}no{{ end }}
{{- else if hasKey $rule "enum" }}
{{- if not (has $value $rule.enum) }}no{{ end }}
{{- else if eq ($rule.type | default "") "string" }}
{{- if not (kindIs "string" $value) }}no
{{- else if and $rule.pattern (not (regexMatch $rule.pattern $value)) }}no
{{- else if lt (len $value) (int $rule.minLength) }}no
{{- else if and $rule.maxLength (gt (len $value) (int $rule.maxLength)) }}no
{{- end }}
{{- else if eq ($rule.type | default "") "boolean" }}
{{- if not (kindIs "bool" $value) }}no{{ end }}
{{- else if eq ($rule.type | default "") "array" }}
{{- if not (kindIs "slice" $value) }}no{{ end }}
{{- else if eq ($rule.type | default "") "object" }}
{{- if not (kindIs "map" $value) }}no
{{- else }}
{{- range $rule.required }}{{ if not (hasKey $value .) }}no{{ end }}{{ end }}
{{- end }}
{{- else if has ($rule.type | default "") (list "integer" "number") }}
{{- if not (or (kindIs "float64" $value) (kindIs "int64" $value) (kindIs "int" $value)) }}no
{{- else if and (eq $rule.type "integer") (ne (float64 $value) (floor $value)) }}no
{{- else if and (hasKey $rule "minimum") (lt (float64 $value) (float64 $rule.minimum)) }}no
{{- else if and (hasKey $rule "maximum") (gt (float64 $value) (float64 $rule.maximum)) }}no
{{- else if and
      (hasKey $rule "exclusiveMinimum")
      (le (float64 $value) (float64 $rule.exclusiveMinimum)) }}no
{{- end }}
{{- end }}
{{- end }}
