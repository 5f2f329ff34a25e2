{{- /* The number of steps that it takes to cover storage.quota. (list $ STEP-IN-GIB) */}}
{{- define "binnacle.quotaSteps" -}}
{{- $bytes := include "binnacle.quotaBytes" (index . 0).Values.storage.quota | float64 }}
{{- divf $bytes 1073741824 (index . 1) | ceil | int }}
{{- end }}

{{- /* What `memory: auto` means, by requests and limits. (STEPS) */}}
{{- define "binnacle.autoMemory" -}}
{{- dict "requests" (printf "%dMi" (mul 256 .)) "limits" (printf "%dGi" (mul 2 .)) | toJson }}
{{- end }}

{{- /* `resources` as JSON, with `memory: auto` resolved. */}}
{{- define "binnacle.memberResources" -}}
{{- $resources := deepCopy .Values.resources }}
{{- $auto := include "binnacle.autoMemory" (include "binnacle.quotaSteps" (list . 4)) | fromJson }}
{{- range $kind := list "limits" "requests" }}
{{- $amounts := get $resources $kind }}
{{- if eq (toString $amounts.memory) "auto" }}
{{- $memory := get $auto $kind }}
{{- with and (eq $kind "requests") $resources.limits.memory }}
{{- $limitBytes := include "binnacle.amount" . | include "binnacle.quantity" | float64 }}
{{- if gt (include "binnacle.quantity" $memory | float64) $limitBytes }}{{ $memory = . }}{{ end }}
{{- end }}
{{- $_ := set $amounts "memory" $memory }}
{{- end }}
{{- end }}
{{- toJson $resources }}
{{- end }}

{{- /* Mirrors tooLittleMemory in node/src/operations/cluster-config/sizing.ts. */}}
{{- define "binnacle.checkMemory" -}}
{{- $found := list }}
{{- range $path, $resources := dict
      "resources" (include "binnacle.memberResources" . | fromJson)
      "reconcile.resources" .Values.reconcile.resources
      "backup.resources" .Values.backup.resources }}
{{- $least := eq $path "resources" | ternary "192Mi" "96Mi" }}
{{- if include "binnacle.exceeds" (list $least $resources.limits.memory) }}
{{- $limit := include "binnacle.amount" $resources.limits.memory }}
{{- $unit := hasSuffix "m" $limit
      | ternary ". The suffix m means thousandths of a byte, and Mi mebibytes" "" }}
{{- $found = append $found (printf
      "%s.limits.memory: %s is too little memory for the pods to run; set %s or more%s"
      $path $limit $least $unit) }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}
