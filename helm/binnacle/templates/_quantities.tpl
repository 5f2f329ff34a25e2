{{- /* Formats a quantity that may be a number. Go would print a large one as 1e+09. */}}
{{- define "binnacle.amount" -}}
{{ toJson . | trimAll "\"" }}
{{- end }}

{{- /* The numeric value of a Kubernetes quantity (bytes for sizes). */}}
{{- define "binnacle.quantity" -}}
{{- $factors := dict "" 1 "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
      "Ki" 1024 "Mi" 1048576 "Gi" 1073741824
      "Ti" 1099511627776 "Pi" 1125899906842624 "Ei" 1152921504606846976 }}
{{- $number := regexFind "^[0-9.]+([eE][+-]?[0-9]+)?" . }}
{{- printf "%f" (mulf ($number | float64) (index $factors (trimPrefix $number .) | float64)) }}
{{- end }}

{{- /* Not empty if both quantities are set, and the first is larger. (list A B) */}}
{{- define "binnacle.exceeds" -}}
{{- if and (first .) (last .) }}
{{- $a := first . | include "binnacle.amount" | include "binnacle.quantity" | float64 }}
{{- $b := last . | include "binnacle.amount" | include "binnacle.quantity" | float64 }}
{{- if gt $a $b }}true{{ end }}
{{- end }}
{{- end }}

{{- /* Converts a size such as 2GiB or 512MiB to bytes. */}}
{{- define "binnacle.quotaBytes" -}}
{{- regexReplaceAll "[ B]" . "" | include "binnacle.quantity" | float64 | printf "%.0f" }}
{{- end }}

{{- /* The autoCompaction settings as etcd flag values. */}}
{{- define "binnacle.compaction.mode" -}}
{{ .Values.autoCompaction.mode | replace "none" "periodic" }}
{{- end }}

{{- /* Go would print a large YAML number as 1e+07. */}}
{{- define "binnacle.retention" -}}
{{- $retention := .Values.autoCompaction.retention | default 0 }}
{{- kindIs "float64" $retention | ternary (printf "%.0f" $retention) (toString $retention) }}
{{- end }}

{{- /* etcd durations have no day unit. A bare number means hours, as in etcd. */}}
{{- define "binnacle.compaction.retention" -}}
{{- $retention := include "binnacle.retention" . }}
{{- $minutes := dict "" 60 "m" 1 "h" 60 "d" 1440 }}
{{- $number := regexFind "^[0-9]+" $retention }}
{{- if eq .Values.autoCompaction.mode "periodic" }}
{{- mul $number (index $minutes (trimPrefix $number $retention)) }}m
{{- else }}
{{- $number }}
{{- end }}
{{- end }}
