{{- /* The alerts of infra/objects/alerts.ts that apply to this configuration, as a JSON list. */}}
{{- define "binnacle.alerts" -}}
{{- $hours := int .Values.backup.maxAgeHours }}
{{- $secondaryHours := int .Values.backup.secondary.maxAgeHours }}
{{- $lifetimeDays := min 84 .Values.tls.certificateLifetimeDays .Values.tls.caLifetimeDays }}
{{- $text := .Files.Get "files/alerts.json"
      | replace "%NAMESPACE%" .Release.Namespace
      | replace "%NAME%" (include "binnacle.fullname" .)
      | replace "%MEMBERS%" (int .Values.members | toString)
      | replace "%BACKUP_HOURS%" (toString $hours)
      | replace "%BACKUP_SECONDS%" (mul 3600 $hours | toString)
      | replace "%SECONDARY_HOURS%" (toString $secondaryHours)
      | replace "%SECONDARY_SECONDS%" (mul 3600 $secondaryHours | toString)
      | replace "%CERTIFICATE_SECONDS%" (div (mul 24 3600 $lifetimeDays) 12 | toString) }}
{{- $off := list }}
{{- if eq .Values.tls.mode "plain" }}{{ $off = append $off "tls" }}{{ end }}
{{- if not (and .Values.backup.enabled .Values.backup.verify) }}
{{- $off = append $off "backup" }}
{{- end }}
{{- if not (and (include "binnacle.hasSecondary" .) .Values.backup.verify) }}
{{- $off = append $off "secondary" }}
{{- end }}
{{- if not .Values.backup.continuous }}{{ $off = append $off "archive" }}{{ end }}
{{- if not (include "binnacle.hasStandby" .) }}{{ $off = append $off "standby" }}{{ end }}
{{- $found := list }}
{{- range fromJsonArray $text }}
{{- if not (has .needs $off) }}{{ $found = append $found . }}{{ end }}
{{- end }}
{{- toJson $found }}
{{- end }}
