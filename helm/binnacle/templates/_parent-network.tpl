{{- /*
Translates the restrictions of Bitnami's NetworkPolicy, unless networkPolicy.clients or
networkPolicy.egress is set. Each template takes (list $ GIVEN), as in _protections.tpl.
*/}}
{{- define "binnacle.takeNetworkPolicy" -}}
{{- $root := first . }}
{{- $given := last . }}
{{- $policy := $root.Values.networkPolicy }}
{{- if not (include "binnacle.lostNetworkRules" . | fromJsonArray) }}
{{- if include "binnacle.isRestricted" (list $given "allowExternal" "clients") }}
{{- $_ := set $policy "clients" (include "binnacle.parentClients" . | fromJsonArray) }}
{{- end }}
{{- if include "binnacle.isRestricted" (list $given "allowExternalEgress" "egress") }}
{{- /* An empty list would allow everything. */}}
{{- $members := dict "matchLabels" (include "binnacle.selector" $root | fromYaml) }}
{{- $rules := $policy.extraEgress | default (list (dict "to" (list (dict "podSelector" $members)))) }}
{{- $_ := set $policy "egress" $rules }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Not empty if only Bitnami's key restricts a direction. (list GIVEN BITNAMI-KEY OWN-KEY) */}}
{{- define "binnacle.isRestricted" -}}
{{- $given := first . }}
{{- if and
      (ne (get $given "networkPolicy.enabled" | toString) "false")
      (eq (get $given (print "networkPolicy." (index . 1)) | toString) "false")
      (not (get $given (print "networkPolicy." (last .)))) }}true{{ end }}
{{- end }}

{{- /* Bitnami's chart renders the extra rules as templates, which may call its own helpers. */}}
{{- define "binnacle.lostNetworkRules" -}}
{{- $given := last . }}
{{- $found := list }}
{{- range list
      (list "allowExternal" "clients" "extraIngress")
      (list "allowExternalEgress" "egress" "extraEgress") }}
{{- $rules := get $given (print "networkPolicy." (last .)) | default list }}
{{- if and
      (include "binnacle.isRestricted" (prepend (initial .) $given))
      (or (not (kindIs "slice" $rules)) (contains "{{" (toJson $rules))) }}
{{- $found = append $found (printf
      "networkPolicy.%s: cannot be translated, because it is not a list or contains a template; set networkPolicy.%s"
      (last .) (index . 1)) }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /* The peers that may connect to the client port, as JSON. Empty if a rule allows all. */}}
{{- define "binnacle.parentClients" -}}
{{- $policy := (first .).Values.networkPolicy }}
{{- $label := printf "%s-client" (include "binnacle.fullname" (first .)) }}
{{- $peers := list (dict "podSelector" (dict "matchLabels" (dict $label "true"))) }}
{{- if $policy.ingressNSMatchLabels }}
{{- $peer := dict }}
{{- range $selector, $labels := dict
      "namespaceSelector" $policy.ingressNSMatchLabels
      "podSelector" $policy.ingressNSPodMatchLabels }}
{{- $texts := dict }}
{{- range $key, $value := $labels }}{{ $_ := set $texts $key (toString $value) }}{{ end }}
{{- with $texts }}{{ $_ := set $peer $selector (dict "matchLabels" .) }}{{ end }}
{{- end }}
{{- $peers = append $peers $peer }}
{{- end }}
{{- $isOpen := false }}
{{- range $policy.extraIngress }}
{{- $coversClientPort := not .ports }}
{{- range .ports }}
{{- $port := .port | default 2379 }}
{{- $isInRange := and (le (int $port) 2379) (ge (int (.endPort | default $port)) 2379) }}
{{- if and (eq (.protocol | default "TCP") "TCP") (or $isInRange (eq (toString $port) "client")) }}
{{- $coversClientPort = true }}
{{- end }}
{{- end }}
{{- if and $coversClientPort .from }}{{ $peers = concat $peers .from }}
{{- else if $coversClientPort }}{{ $isOpen = true }}
{{- end }}
{{- end }}
{{- ternary list $peers $isOpen | toJson }}
{{- end }}
