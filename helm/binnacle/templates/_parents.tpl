{{- /*
Charts such as APISIX's and Milvus's bring Bitnami's etcd along, and have keys of it in their section: their clients' address comes from
them. So these keys count where the user did not write the key that this chart has for the same; values.yaml leaves those open. Nothing is taken out
of the section: the parent reads it, too.
*/}}
{{- define "binnacle.takeFromParent" -}}
{{- $values := .Values }}
{{- $auth := $values.auth | default dict }}
{{- $persistence := $values.persistence | default dict }}
{{- $isEphemeral := eq (toString $persistence.enabled) "false" }}
{{- $taken := dict
      "members" $values.replicaCount
      "storage" (dict "size" $persistence.size "class" $persistence.storageClass "ephemeral" $isEphemeral) }}
{{- range $values.extraEnvVars }}
{{- if eq .name "ETCD_QUOTA_BACKEND_BYTES" }}{{ $_ := set $taken.storage "quota" (printf "%dMiB" (div .value 1048576)) }}{{ end }}
{{- end }}
{{- if and $values.autoCompactionMode (not ($values.autoCompaction).mode) }}
{{- $_ := set $taken "autoCompaction" (dict "mode" $values.autoCompactionMode "retention" $values.autoCompactionRetention) }}
{{- end }}
{{- if $auth }}
{{- $mode := "plain" }}
{{- if or ($auth.client).enableAuthentication ($auth.tls).enabled }}{{ $mode = "mutual" }}
{{- else if ($auth.client).secureTransport }}{{ $mode = "server" }}
{{- end }}
{{- $_ := set $taken "tls" (dict "mode" $mode) }}
{{- end }}
{{- $_ := merge $values $taken }}
{{- if hasSuffix "/etcd" (toString ($values.image).repository) }}
{{- $own := omit $values.image "repository" "tag" "digest" }}
{{- $_ := set $values "image" (eq (toString $own.registry) "docker.io" | ternary (omit $own "registry") $own) }}
{{- end }}
{{- end }}

{{- /* Keys that are taken: nothing is said of them. */}}
{{- define "binnacle.takenFromParent" -}}
["auth", "autoCompactionMode", "autoCompactionRetention", "persistence", "replicaCount", "service.port", "service.ports"]
{{- end }}

{{- /* What the parent counts on, and this chart does not have. */}}
{{- define "binnacle.missedByParent" -}}
{{- $found := list }}
{{- $users := ((.Values.auth).rbac) | default dict }}
{{- range list "create" "enabled" }}
{{- if get $users . }}
{{- $found = append $found (printf "auth.rbac.%s: this chart makes no users: write false; or install it as a release of its own, make them there, and name its address in externalEtcd" .) }}
{{- end }}
{{- end }}
{{- $port := (.Values.service).port | default ((.Values.service).ports).client | default 2379 }}
{{- if ne (int $port) 2379 }}
{{- $found = append $found (printf "service.port: must be 2379, where clients are served (it is %v)" $port) }}
{{- end }}
{{- toJson $found }}
{{- end }}
