{{- /* The number of steps that it takes to cover storage.quota. (list $ STEP-IN-GIB) */}}
{{- define "binnacle.quotaSteps" -}}
{{- $bytes := include "binnacle.quotaBytes" (index . 0).Values.storage.quota | float64 }}
{{- divf $bytes 1073741824 (index . 1) | ceil | int }}
{{- end }}

{{- /* What `memory: auto` means, by requests and limits. (STEPS) */}}
{{- define "binnacle.autoMemory" -}}
{{- dict "requests" (printf "%dMi" (mul 256 .)) "limits" (printf "%dGi" (mul 2 .)) | toJson }}
{{- end }}

{{- /*
Memory that running members keep, by requests and limits. Charts up to 0.3 raised 256Mi and 2Gi with
the quota even if they were set explicitly or by --reuse-values, and an upgrade must not take that
memory away. The StatefulSet's annotation lists what was kept.
*/}}
{{- define "binnacle.keptMemory" -}}
{{- $kept := dict }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace
      (include "binnacle.fullname" .) | default dict }}
{{- $mark := dig "metadata" "annotations" "binnacle.dev/kept-memory" "" $live }}
{{- range $container := dig "spec" "template" "spec" "containers" list $live }}
{{- if eq $container.name "binnacle" }}
{{- $quota := join " " $container.args
      | regexFind "--quota-backend-bytes=[0-9]+" | regexFind "[0-9]+" | float64 }}
{{- $raised := include "binnacle.autoMemory" (divf $quota 4294967296 | ceil | int) | fromJson }}
{{- range $kind, $usual := include "binnacle.autoMemory" 1 | fromJson }}
{{- $has := dig "resources" $kind "memory" "" $container | toString }}
{{- /* The API server stores 1024Mi as 1Gi. */}}
{{- $wasRaised := and
      (not $mark)
      $has
      (ne $has $usual)
      (eq (include "binnacle.quantity" $has) (include "binnacle.quantity" (get $raised $kind))) }}
{{- if and
      (eq (toString (get $.Values.resources $kind).memory) $usual)
      (or $wasRaised (contains $kind $mark)) }}
{{- $_ := set $kept $kind $has }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $kept }}
{{- end }}

{{- /* `resources` as JSON, with `memory: auto` resolved. */}}
{{- define "binnacle.memberResources" -}}
{{- $resources := deepCopy .Values.resources }}
{{- $auto := include "binnacle.autoMemory" (include "binnacle.quotaSteps" (list . 4)) | fromJson }}
{{- $kept := include "binnacle.keptMemory" . | fromJson }}
{{- range $kind := list "limits" "requests" }}
{{- $amounts := get $resources $kind }}
{{- with eq (toString $amounts.memory) "auto" | ternary $auto $kept | dig $kind "" }}
{{- $memory := . }}
{{- with and (eq $kind "requests") $resources.limits.memory }}
{{- $limitBytes := include "binnacle.amount" . | include "binnacle.quantity" | float64 }}
{{- if gt (include "binnacle.quantity" $memory | float64) $limitBytes }}{{ $memory = . }}{{ end }}
{{- end }}
{{- $_ := set $amounts "memory" $memory }}
{{- end }}
{{- end }}
{{- toJson $resources }}
{{- end }}
