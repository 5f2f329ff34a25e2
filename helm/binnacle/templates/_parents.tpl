{{- /*
Parent charts such as APISIX and Milvus depend on Bitnami's etcd chart and derive the client address
from its keys. Those keys apply unless the user sets this chart's equivalent, which values.yaml
leaves commented out for that reason.

Bitnami's keys stay in the values, because the parent chart reads them too. Translating a further
key would change running releases, such as their CA, placement or claim template, so the notes list
it instead (node/src/operations/cluster-config/other-charts.ts). A protection is never only listed: see
_protections.tpl.
*/}}
{{- define "binnacle.takeFromParent" -}}
{{- $replicas := .Values.replicaCount }}
{{- if regexMatch "^[0-9]+$" (toString $replicas) }}{{ $replicas = int $replicas }}{{ end }}
{{- $_ := merge .Values (dict "members" $replicas) }}
{{- include "binnacle.takeTls" . }}
{{- include "binnacle.takePersistence" . }}
{{- include "binnacle.takeVariables" . }}
{{- include "binnacle.takeCompaction" . }}
{{- include "binnacle.takeService" . }}
{{- include "binnacle.takeImage" . }}
{{- range list
      "commonAnnotations" "extraVolumeMounts" "extraVolumes" "initContainers" "podAnnotations"
      "service.annotations" "serviceAccount.annotations" "sidecars" }}
{{- $value := $.Values }}
{{- range splitList "." . }}{{ $value = and (kindIs "map" $value) (index $value .) }}{{ end }}
{{- if contains "{{" (toJson $value) }}
{{- include "binnacle.warn" (list $ (printf
      "%s: is used as written, without rendering {{ }}; if that is a Helm template, replace it with its result"
      .)) }}
{{- end }}
{{- end }}
{{- end }}

{{- define "binnacle.takeTls" -}}
{{- with .Values.auth }}
{{- $mode := "plain" }}
{{- if or (.client).enableAuthentication (.tls).enabled }}{{ $mode = "mutual" }}
{{- else if (.client).secureTransport }}{{ $mode = "server" }}
{{- end }}
{{- $_ := merge $.Values (dict "tls" (dict "mode" $mode)) }}
{{- else }}
{{- if and (or .Values.replicaCount .Values.persistence) (not (.Values.tls).mode) }}
{{- include "binnacle.warn" (list .
      "tls.mode: is mutual, because the parent chart has no auth values; if its clients connect without TLS, as they do to Bitnami's etcd by default, set it to plain") }}
{{- end }}
{{- end }}
{{- end }}

{{- define "binnacle.takePersistence" -}}
{{- $persistence := .Values.persistence | default dict }}
{{- $storage := dict "ephemeral" (eq (toString $persistence.enabled) "false") }}
{{- with $persistence.size }}{{ $_ := set $storage "size" (include "binnacle.amount" .) }}{{ end }}
{{- if eq (toString $persistence.storageClass) "-" }}
{{- include "binnacle.warn" (list .
      "persistence.storageClass: - is ignored, so new claims use storage.class or the default class; to use volumes without a class, create the claims first") }}
{{- else if $persistence.storageClass }}
{{- $_ := set $storage "class" $persistence.storageClass }}
{{- with (.Values.global).storageClass }}
{{- if ne . $persistence.storageClass }}
{{- include "binnacle.warn" (list $
      "persistence.storageClass: takes precedence over global.storageClass, unlike in Bitnami's chart; use storage.class to choose one") }}
{{- end }}
{{- end }}
{{- end }}
{{- $_ := merge .Values (dict "storage" $storage) }}
{{- end }}

{{- /*
Applies the extraEnvVars that have a key in this chart, and lists the others by name only, because
their values may be secret.
*/}}
{{- define "binnacle.takeVariables" -}}
{{- $found := index .Values "binnacle.found" }}
{{- $variables := .Values.extraEnvVars | default list }}
{{- if not (kindIs "slice" $variables) }}{{ $variables = list }}{{ end }}
{{- $own := .Files.Get "files/own-flags.txt"
      | trim | replace "\n" "|" | replace "*" ".*" | replace "-" "_" | upper }}
{{- range $variables }}
{{- $name := toString .name }}
{{- $value := kindIs "invalid" .value | ternary "" (include "binnacle.amount" .value) }}
{{- $advice := "" }}
{{- if eq $name "ETCD_QUOTA_BACKEND_BYTES" }}
{{- if not $.Values.storage.quota }}{{ $_ := unset $.Values.storage "quota" }}{{ end }}
{{- if ge (int64 .value) 16777216 }}
{{- $_ := set $found "parentQuota" (printf "%dMiB" (div .value 1048576)) }}
{{- else }}
{{- $advice = "use storage.quota" }}
{{- end }}
{{- else if hasPrefix "ETCD_AUTO_COMPACTION_" $name }}
{{- if and $value (regexMatch "_(MODE|RETENTION)$" $name) }}{{ $_ := set $found $name $value }}
{{- else }}{{ $advice = "use autoCompaction" }}
{{- end }}
{{- else if regexMatch "^(ETCD_ROOT_PASSWORD|ALLOW_NONE_AUTHENTICATION)" $name }}
{{- $ignored := ($.Files.Get "files/parent-values.json" | fromJson).ignored }}
{{- $advice = get $ignored "auth.rbac.rootPassword" }}
{{- else if regexMatch (printf "^ETCD_(%s)$" $own) $name }}
{{- $advice = regexMatch "TLS|CERT|KEY|CA_|CRL" $name
      | ternary "use tls" "remove it; Binnacle manages this setting" }}
{{- else }}{{ $advice = "use extraEnv" }}
{{- end }}
{{- with $advice }}
{{- include "binnacle.warn" (list $ (printf "extraEnvVars: %s is ignored: %s" $name .)) }}
{{- end }}
{{- end }}
{{- end }}

{{- /*
As in etcd, the default mode is periodic, and a retention that is 0 or unset disables compaction.
*/}}
{{- define "binnacle.takeCompaction" -}}
{{- $found := index .Values "binnacle.found" }}
{{- $own := .Values.autoCompaction | default dict }}
{{- $given := $found.ETCD_AUTO_COMPACTION_MODE | default .Values.autoCompactionMode }}
{{- $mode := $given | default "periodic" | toString }}
{{- $written := $found.ETCD_AUTO_COMPACTION_RETENTION
      | default .Values.autoCompactionRetention | default "0" | include "binnacle.amount" }}
{{- $retention := "" }}
{{- if eq $mode "revision" }}{{ $retention = regexFind "^[1-9][0-9]*$" $written }}
{{- else if eq $mode "periodic" }}{{ $retention = include "binnacle.periodicRetention" $written }}
{{- end }}
{{- if $own.mode }}
{{- else if and $own.retention (or $given $retention) }}
{{- $parentMode := .Values.autoCompactionMode | default $mode }}
{{- $_ := merge .Values (dict "autoCompaction" (dict "mode" $parentMode)) }}
{{- else if regexMatch "^(0+[a-z]*)+$" $written }}
{{- else if $retention }}
{{- $_ := merge .Values (dict "autoCompaction" (dict "mode" $mode "retention" $retention)) }}
{{- else }}
{{- include "binnacle.warn" (list . (printf
      "autoCompactionRetention: %s is not valid with the mode %s, so the history is not compacted and grows to the quota; use autoCompaction.mode and autoCompaction.retention"
      $written $mode)) }}
{{- end }}
{{- end }}

{{- /*
A retention in etcd's syntax, such as 1h30m, as autoCompaction.retention. Rounds up to minutes.
Empty if it is invalid.
*/}}
{{- define "binnacle.periodicRetention" -}}
{{- $part := `([0-9]+\.?[0-9]*|\.[0-9]+)(ms|s|m|h)` }}
{{- if regexMatch "^0*[1-9][0-9]*$" . }}{{ atoi . }}h
{{- else if regexMatch "^[0-9]+[mhd]$" . }}{{ . }}
{{- else if regexMatch (printf "^(%s)+$" $part) . }}
{{- $seconds := 0.0 }}
{{- range regexFindAll $part . -1 }}
{{- $unit := regexFind "[a-z]+" . }}
{{- $unitSeconds := get (dict "ms" 0.001 "s" 1 "m" 60 "h" 3600) $unit }}
{{- $seconds = mulf (trimSuffix $unit . | float64) $unitSeconds | addf $seconds }}
{{- end }}
{{- divf $seconds 60 | ceil | int }}m
{{- end }}
{{- end }}

{{- /*
Removes the Service keys that are empty or unused. Bitnami's chart has defaults for them, and skips
them for Service types that they do not apply to.
*/}}
{{- define "binnacle.takeService" -}}
{{- $service := .Values.service | default dict }}
{{- $type := $service.type | default "ClusterIP" }}
{{- $rules := (.Files.Get "files/rules.json" | fromJson).properties.service.properties }}
{{- range list
      "externalTrafficPolicy" "loadBalancerClass" "loadBalancerIP" "loadBalancerSourceRanges" }}
{{- $isUnused := not (has $type (get $rules .).forTypes) }}
{{- if and (get $service .) $isUnused }}
{{- include "binnacle.warn" (list $ (printf "service.%s: has no effect with type: %s" . $type)) }}
{{- end }}
{{- if or (not (get $service .)) $isUnused }}{{ $_ := unset $service . }}{{ end }}
{{- end }}
{{- with ($service.ports).client }}
{{- if ne (int .) 2379 }}
{{- include "binnacle.warn" (list $ "service.ports.client: is ignored; the client port is 2379") }}
{{- end }}
{{- end }}
{{- end }}

{{- /*
Drops image values that name an image of etcd, which cannot run the members. Bitnami's tag often
remains from the parent's defaults after the user has chosen a repository or a digest, so that tag
alone does not discard them.
*/}}
{{- define "binnacle.takeImage" -}}
{{- $image := .Values.image | default dict }}
{{- $repository := $image.repository | default "binnacle" | toString }}
{{- $hasEtcdTag := regexMatch `^3\.[0-9.]+-debian-` (toString $image.tag) }}
{{- $isMirror := and
      $hasEtcdTag (hasSuffix "etcd" $repository) (not (contains "binnacle" (base $repository))) }}
{{- $own := $image }}
{{- if or (hasSuffix "/etcd" $repository) $isMirror }}
{{- $own = omit $image "repository" "tag" "digest" }}
{{- include "binnacle.warn" (list .
      "image.repository, image.tag, image.digest: are ignored, because they name an image of etcd; use image.registry, or set all of them for an image of Binnacle") }}
{{- else if $hasEtcdTag }}
{{- $own = omit $image "tag" }}
{{- if not $image.digest }}
{{- include "binnacle.warn" (list .
      "image.tag: is ignored, because it is a tag of Bitnami's etcd; the chart's version is used, unless you set another tag or image.digest") }}
{{- end }}
{{- end }}
{{- if ne (len $own) (len $image) }}
{{- /* The parent's docker.io is etcd's registry, unless the user chose a repository. */}}
{{- $isDefault := eq (toString ($own.repository | default "binnacle")) "binnacle" }}
{{- if and $isDefault (eq (toString $own.registry) "docker.io") }}
{{- $own = omit $own "registry" }}
{{- end }}
{{- $_ := set .Values "image" $own }}
{{- end }}
{{- end }}

{{- /* Not empty if files/parent-values.json has this key, or one below it. (list OUT PATH) */}}
{{- define "binnacle.isParentValue" -}}
{{- $prefix := printf "%s." (last .) }}
{{- range concat (first .).parent.honored (keys (first .).parent.ignored) }}
{{- if hasPrefix $prefix (printf "%s." .) }}true{{ end }}
{{- end }}
{{- end }}

{{- /*
Lists the keys at and below PATH that request something and are not honored. Unknown globals are for
other charts.
(list OUT PATH VALUE)
*/}}
{{- define "binnacle.listIgnored" -}}
{{- $out := index . 0 }}
{{- $path := index . 1 }}
{{- $value := index . 2 }}
{{- $advice := get $out.parent.ignored $path }}
{{- /* allowNoneAuthentication is the only key where false requests something. */}}
{{- $isRequest := or
      $value
      (and (eq $path "auth.rbac.allowNoneAuthentication") (kindIs "bool" $value)) }}
{{- if or (not $isRequest) (has $path $out.parent.honored) }}
{{- else if and
      (kindIs "map" $value)
      (not $advice)
      (include "binnacle.isParentValue" (list $out $path)) }}
{{- range $key, $each := $value }}
{{- include "binnacle.listIgnored" (list $out (printf "%s.%s" $path $key) $each) }}
{{- end }}
{{- else if or $advice (not (hasPrefix "global." $path)) }}
{{- $text := printf "%s: is ignored: %s" $path ($advice | default "this chart has no such key") }}
{{- $_ := set $out "foreign" (append $out.foreign $text) }}
{{- end }}
{{- end }}

{{- /* Features that the parent chart expects but this chart does not provide. */}}
{{- define "binnacle.missedByParent" -}}
{{- $found := list }}
{{- $port := (.Values.service).port | default ((.Values.service).ports).client | default 2379 }}
{{- if ne (int $port) 2379 }}
{{- $found = append $found (printf "service.port: must be 2379, the client port (got %v)" $port) }}
{{- end }}
{{- toJson $found }}
{{- end }}
