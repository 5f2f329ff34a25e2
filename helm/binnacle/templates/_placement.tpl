{{- /* `platform`, with auto replaced by what the API groups show. */}}
{{- define "binnacle.platform" -}}
{{- if ne .Values.platform "auto" }}{{ .Values.platform }}
{{- else if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}openshift
{{- else if .Capabilities.APIVersions.Has "auto.gke.io/v1" }}gke-autopilot
{{- else }}generic
{{- end }}
{{- end }}

{{- /*
The members' affinity and topology spread constraints. Mirrors infra/objects/placement.ts.
*/}}
{{- define "binnacle.memberPlacement" -}}
{{- $placement := .Values.placement }}
{{- $node := "kubernetes.io/hostname" }}
{{- $members := dict "matchLabels" (include "binnacle.selector" . | fromYaml) }}
{{- /* The temporary member of a volume replacement must not influence where the others go. */}}
{{- $notSpare := dict "key" "binnacle.dev/spare" "operator" "DoesNotExist" }}
{{- $usual := list }}
{{- $terms := list }}
{{- range list $placement.topologyKey "topology.kubernetes.io/zone" $node | uniq }}
{{- $constraint := dict "maxSkew" 1 "topologyKey" . "whenUnsatisfiable" "ScheduleAnyway" }}
{{- if and (eq . $placement.topologyKey) (eq $placement.whenUnsatisfiable "DoNotSchedule") }}
{{- /* With fewer domains than minDomains, each takes one member. */}}
{{- $constraint = mergeOverwrite $constraint (dict
      "whenUnsatisfiable" "DoNotSchedule"
      "minDomains" (eq . $node | ternary 9 3)) }}
{{- end }}
{{- $usual = append $usual $constraint }}
{{- $term := dict
      "topologyKey" .
      "labelSelector" (merge (dict "matchExpressions" (list $notSpare)) $members) }}
{{- $terms = append $terms (dict "weight" (eq . $node | ternary 10 100) "podAffinityTerm" $term) }}
{{- end }}
{{- $affinity := deepCopy $placement.affinity }}
{{- /*
Soft spread constraints have no effect on nodes without a zone label, so add anti-affinity, which
does. GKE Autopilot rejects anti-affinity in small pods.
*/}}
{{- if and
      (not $placement.topologySpreadConstraints)
      (ne (include "binnacle.platform" .) "gke-autopilot") }}
{{- $anti := $affinity.podAntiAffinity | default dict }}
{{- $preferred := "preferredDuringSchedulingIgnoredDuringExecution" }}
{{- $allTerms := concat (get $anti $preferred | default list) $terms }}
{{- $_ := set $affinity "podAntiAffinity" (set $anti $preferred $allTerms) }}
{{- end }}
{{- with $affinity }}
affinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
topologySpreadConstraints:
  {{- range $placement.topologySpreadConstraints | default $usual }}
  {{- $selector := .labelSelector | default $members | deepCopy }}
  {{- $ignored := append ($selector.matchExpressions | default list) $notSpare }}
  {{- if eq (toString .whenUnsatisfiable) "DoNotSchedule" }}
  {{- $notExempt := dict "key" "binnacle.dev/spread-exempt" "operator" "DoesNotExist" }}
  {{- $ignored = append $ignored $notExempt }}
  {{- end }}
  - {{- set (deepCopy .) "labelSelector" (set $selector "matchExpressions" $ignored)
          | toYaml | nindent 4 }}
  {{- end }}
{{- end }}
