{{- /*
As a subchart, the chart fails if Bitnami's values request a protection that it would not provide.
A note is not enough, because Helm hides those of a subchart. Binnacle's equivalent resolves each
error, because a takeover writes that while Bitnami's values stay. No message shows a value, which
may be secret.
*/}}

{{- /*
Adds each value below SECTION to TARGET under its dotted path, so that reading one cannot fail on a
missing section. (list TARGET PREFIX SECTION)
*/}}
{{- define "binnacle.flatten" -}}
{{- range $key, $value := last . }}
{{- $path := print (index $ 1) $key }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set (first $) $path $value }}{{ end }}
{{- if kindIs "map" $value }}
{{- include "binnacle.flatten" (list (first $) (print $path ".") $value) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The errors, as JSON. GIVEN has the flattened values before translation. (list $ GIVEN) */}}
{{- define "binnacle.lostProtections" -}}
{{- concat
      (include "binnacle.lostUsers" . | fromJsonArray)
      (include "binnacle.lostTls" . | fromJsonArray)
      (include "binnacle.lostBackups" . | fromJsonArray)
      (include "binnacle.lostSettings" . | fromJsonArray)
      (include "binnacle.lostNetworkRules" . | fromJsonArray) | toJson }}
{{- end }}

{{- define "binnacle.noUsers" -}}
this chart does not create users, so clients would need no password; keep the users of a running etcd with kubectl binnacle takeover, or unset it and use tls.mode: mutual
{{- end }}

{{- define "binnacle.lostUsers" -}}
{{- $root := first . }}
{{- $given := last . }}
{{- $found := list }}
{{- if not (include "binnacle.isTakenOver" $root) }}
{{- $keys := list }}
{{- range list "create" "enabled" "rootPassword" "existingSecret" }}
{{- if get $given (print "auth.rbac." .) }}{{ $keys = append $keys . }}{{ end }}
{{- end }}
{{- if eq (get $given "auth.rbac.allowNoneAuthentication" | toString) "false" }}
{{- $keys = append $keys "allowNoneAuthentication" }}
{{- end }}
{{- range $keys }}
{{- $advice := include "binnacle.noUsers" $root }}
{{- if has . (list "create" "enabled") }}
{{- $advice = replace "unset it" "set it to false" $advice }}
{{- end }}
{{- $found = append $found (printf "auth.rbac.%s: %s" . $advice) }}
{{- end }}
{{- $isDecided := or
      (hasKey $given "auth.rbac.create") (hasKey $given "auth.rbac.enabled") (get $given "tls.mode") }}
{{- if and (not $found) (not $isDecided) (has ($root.Values.tls).mode (list "plain" "server")) }}
{{- $found = append $found
      "auth.rbac.create: is true by default in Bitnami's chart, but this chart does not create users; set tls.mode: mutual, or set it to false for a store that is open to all clients" }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /* An explicit tls.mode is the user's decision about TLS and its certificates. */}}
{{- define "binnacle.lostTls" -}}
{{- $given := last . }}
{{- $found := list }}
{{- if not (get $given "tls.mode") }}
{{- $isPlain := eq (((first .).Values.tls).mode | toString) "plain" }}
{{- range list
      "auth.peer.enableAuthentication" "auth.peer.secureTransport"
      "client.secureTransport" "peer.secureTransport" }}
{{- if and $isPlain (get $given .) }}
{{- $found = append $found (printf
      "%s: this chart uses TLS on both ports or on neither, and clients have none; set tls.mode to server or mutual, or to plain to do without TLS"
      .) }}
{{- end }}
{{- end }}
{{- range list "auth.client.existingSecret" "auth.peer.existingSecret" "auth.tls.existingSecret" }}
{{- if and (get $given .) (ne (get $given "tls.issuer" | toString) "provided") }}
{{- $found = append $found (printf
      "%s: these certificates would not be used; set tls.issuer: provided and tls.provided, or set tls.mode to accept certificates from another CA"
      .) }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- define "binnacle.lostBackups" -}}
{{- $found := list }}
{{- if and (get (last .) "disasterRecovery.enabled") (not (get (last .) "backup.enabled")) }}
{{- $found = append $found
      "disasterRecovery.enabled: no snapshots would be taken; set backup.enabled: true, or set it to false" }}
{{- end }}
{{- toJson $found }}
{{- end }}
