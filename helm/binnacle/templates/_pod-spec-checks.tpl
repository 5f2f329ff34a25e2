{{- /* Mirrors podSpecProblems in node/src/operations/cluster-config/pod-spec.ts. */}}
{{- define "binnacle.checkPodSpec" -}}
{{- $found := list }}
{{- $fields := include "binnacle.withoutNulls" .Values.podSpec | fromJson }}
{{- range $field, $advice := .Files.Get "files/own-pod-fields.json" | fromJson }}
{{- if hasKey $fields $field }}
{{- $found = append $found (printf "podSpec.%s: is managed by Binnacle: %s" $field $advice) }}
{{- end }}
{{- end }}
{{- $context := dig "securityContext" dict $fields }}
{{- if not (kindIs "map" $context) }}
{{- $found = append $found "podSpec.securityContext: must be a mapping, such as {runAsUser: 1001}" }}
{{- else }}
{{- $id := dict "type" "integer" "minimum" 0 "maximum" 2147483647 }}
{{- range $field, $value := pick $context "fsGroup" "runAsGroup" "runAsUser" }}
{{- if include "binnacle.misfit" (list $value $id) }}
{{- $found = append $found (printf
      "podSpec.securityContext.%s: must be a numeric ID without quotes, such as 1001"
      $field) }}
{{- end }}
{{- end }}
{{- if and (eq (toJson $context.runAsUser) "0") (ne (toJson $context.runAsNonRoot) "false") }}
{{- $found = append $found
      "podSpec.securityContext.runAsUser: is 0, which keeps pods from starting; choose another user, or also set runAsNonRoot: false" }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}
