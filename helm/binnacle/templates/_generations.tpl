{{- /*
The generation of SETTING that the reconciler has recorded, such as "2" or "2 reverted". See
node/src/operations/kubernetes/generations.ts.
(list $ SETTING)
*/}}
{{- define "binnacle.usedGeneration" -}}
{{- $map := lookup "v1" "ConfigMap" (first .).Release.Namespace
      (printf "%s-tls" (include "binnacle.fullname" (first .))) | default dict }}
{{- dig "metadata" "annotations" (printf "binnacle.dev/used-%s" (last .)) "1" $map }}
{{- end }}

{{- /* What the generations of this upgrade start, or why they start nothing. */}}
{{- define "binnacle.generationNotes" -}}
{{- $map := lookup "v1" "ConfigMap" .Release.Namespace
      (printf "%s-config" (include "binnacle.fullname" .)) | default dict }}
{{- $deployed := dig "data" "kit.json" "{}" $map | fromJson }}
{{- $operations := dict "storage.generation" "replace the volumes" }}
{{- if ne .Values.tls.issuer "provided" }}
{{- $_ := set $operations "tls.certificateGeneration" "reissue the certificates" }}
{{- end }}
{{- if include "binnacle.managesCa" . }}
{{- $_ := set $operations "tls.caGeneration" "rotate the CA" }}
{{- end }}
{{- range $setting, $operation := $operations }}
{{- $path := splitList "." $setting }}
{{- $wanted := index $.Values (first $path) (last $path) | int }}
{{- $before := dig (first $path) (last $path) 1 $deployed | int }}
{{- $record := include "binnacle.usedGeneration" (list $ $setting) | splitList " " }}
{{- $used := first $record | int }}
{{- if and
      (le $wanted $used)
      (or (lt $wanted $used) (and $deployed (lt $before $used)) (has "reverted" $record)) }}

{{ $setting }} {{ $used }} was already used, and setting it again has no effect; to {{ $operation }}, set it to {{ add1 $used }}.
{{- else if and
      $deployed
      (eq $setting "tls.caGeneration")
      (gt $wanted $before)
      (eq $.Values.tls.mode "mutual") }}

{{ with int $.Values.tls.oldCaIdleMinutes -}}
This is a routine rotation: the old CA stays trusted until no client has used it for {{ . }} minutes. After a leak, set tls.oldCaIdleMinutes to 0.
{{- else -}}
As after a leak, the old CA is retired after the grace period, which disconnects its clients. To wait for them, remove the setting tls.oldCaIdleMinutes.
{{- end }}
{{- end }}
{{- end }}
{{- end }}
