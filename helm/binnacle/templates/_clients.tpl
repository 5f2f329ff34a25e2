{{- /*
The declared clients as a list, with defaults applied. Mirrors kitClientsOf in
node/src/operations/cluster-config/clients.ts.
*/}}
{{- define "binnacle.clients" -}}
{{- $clients := list }}
{{- range $name, $client := .Values.clients }}
{{- if and (kindIs "map" $client) (ne (toString $client.enabled) "false") }}
{{- $permissions := list }}
{{- range $client.permissions }}
{{- $permission := dict "access" "read" }}
{{- range $key, $value := . }}
{{- if kindIs "string" $value }}{{ $_ := set $permission $key $value }}{{ end }}
{{- end }}
{{- $permissions = append $permissions $permission }}
{{- end }}
{{- $isApiServer := kindIs "map" $client.kubernetesApiServer }}
{{- if $isApiServer }}
{{- $prefix := $client.kubernetesApiServer.prefix
      | default "/registry" | trimSuffix "/" | printf "%s/" }}
{{- $permissions = append $permissions (dict "access" "readwrite" "prefix" $prefix) }}
{{- end }}
{{- $limits := dict }}
{{- range $key, $amount := $client.limits }}
{{- if $amount }}
{{- $quantity := include "binnacle.amount" $amount | trimSuffix "B" }}
{{- $_ := set $limits $key (include "binnacle.quantity" $quantity | float64 | int64) }}
{{- end }}
{{- end }}
{{- $secret := $client.secret | default dict }}
{{- $keys := dict
      "ca" "ca.crt"
      "certificate" "tls.crt"
      "key" "tls.key"
      "endpoints" "endpoints"
      "username" "username"
      "password" "password" }}
{{- range $item, $key := $secret.keys }}
{{- if $key }}{{ $_ := set $keys $item $key }}{{ end }}
{{- end }}
{{- $clients = append $clients (dict
      "name" $name
      "namespace" ($client.namespace | default "")
      "commonName" ($client.commonName | default "")
      "credentialGeneration" ($client.credentialGeneration | default 1 | int)
      "permissions" $permissions
      "limits" $limits
      "compacts" $isApiServer
      "secret" (dict
        "name" ($secret.name | default (printf "%s-%s" (include "binnacle.fullname" $) $name))
        "mountPath" ($secret.mountPath | default "/etc/binnacle")
        "keys" $keys)) }}
{{- end }}
{{- end }}
{{- toRawJson $clients }}
{{- end }}

{{- /* NetworkPolicy peers that select the clients' pods. */}}
{{- define "binnacle.clientPeers" -}}
{{- $peers := list }}
{{- range include "binnacle.clients" . | fromJsonArray }}
{{- $labels := dict "kubernetes.io/metadata.name" (.namespace | default $.Release.Namespace) }}
{{- $peer := dict "namespaceSelector" (dict "matchLabels" $labels) }}
{{- with (get $.Values.clients .name).podLabels }}
{{- $_ := set $peer "podSelector" (dict "matchLabels" .) }}
{{- end }}
{{- $peers = append $peers $peer }}
{{- end }}
{{- toJson $peers }}
{{- end }}

{{- /*
Non-empty if the client's namespace is missing or being deleted. Without cluster access, no
namespace is found at all.
(list $ CLIENT)
*/}}
{{- define "binnacle.lacksNamespace" -}}
{{- $namespace := (last .).namespace }}
{{- if and $namespace (ne $namespace (first .).Release.Namespace) }}
{{- $found := lookup "v1" "Namespace" "" $namespace }}
{{- if $found }}{{ dig "metadata" "deletionTimestamp" "" $found }}
{{- else if lookup "v1" "Namespace" "" "kube-system" }}true
{{- end }}
{{- end }}
{{- end }}
