{{- /*
Derives the size and the quota that the user did not set.
(list $ STORAGE-VALUES-WITHOUT-DEFAULTS)
*/}}
{{- define "binnacle.fitStorage" -}}
{{- $root := first . }}
{{- $given := last . }}
{{- if not $root.Values.storage.ephemeral }}
{{- include "binnacle.findClaims" $root }}
{{- include "binnacle.adoptSize" . }}
{{- include "binnacle.compareClaims" $root }}
{{- end }}
{{- if not $given.quota }}{{ include "binnacle.fitQuota" $root }}{{ end }}
{{- end }}

{{- /*
Records the sizes of the members' claims, which may be left from Bitnami's chart or an earlier
release.
*/}}
{{- define "binnacle.findClaims" -}}
{{- $found := index .Values "binnacle.found" }}
{{- $name := include "binnacle.fullname" . }}
{{- $_ := set $found "claims" dict }}
{{- range until (int .Values.members) }}
{{- $claim := printf "data-%s-%d" $name . }}
{{- with lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim
      | default dict | dig "spec" "resources" "requests" "storage" "" }}
{{- $_ := set $found.claims $claim . }}
{{- if or (not $found.smallestClaim) (include "binnacle.exceeds" (list $found.smallestClaim .)) }}
{{- $_ := set $found "smallestClaim" . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /*
A new cluster takes the size of its smallest claim, so that no volume is expanded unless the user
requests it. The StatefulSet's annotation keeps that size for upgrades.
(list $ STORAGE-VALUES-WITHOUT-DEFAULTS)
*/}}
{{- define "binnacle.adoptSize" -}}
{{- $root := first . }}
{{- $given := last . }}
{{- $found := index $root.Values "binnacle.found" }}
{{- $size := "" }}
{{- if not $given.size }}
{{- $live := lookup "apps/v1" "StatefulSet" $root.Release.Namespace
      (include "binnacle.fullname" $root) | default dict }}
{{- if eq (dig "metadata" "labels" "app.kubernetes.io/name" "" $live) "binnacle" }}
{{- $size = dig "metadata" "annotations" "binnacle.dev/adopted-size" "" $live }}
{{- else if and $found.smallestClaim (not $given.templateSize) }}
{{- $holdsQuota := include "binnacle.exceeds" (list
      $found.smallestClaim
      (include "binnacle.quotaBytes" ($given.quota | default "0MiB"))) }}
{{- if and $holdsQuota (not (include "binnacle.exceeds" (list "128Mi" $found.smallestClaim))) }}
{{- $size = $found.smallestClaim }}
{{- end }}
{{- end }}
{{- end }}
{{- if and $size (ne $size $root.Values.storage.size) }}
{{- $_ := set $root.Values.storage "size" $size }}
{{- $_ := set $found "adoptedSize" $size }}
{{- include "binnacle.warn" (list $root (printf
      "storage.size: is unset, so the size of the existing claims is used, %s; set it, so that tools without cluster access render the same"
      $size)) }}
{{- end }}
{{- end }}

{{- define "binnacle.compareClaims" -}}
{{- $found := index .Values "binnacle.found" }}
{{- $size := .Values.storage.size }}
{{- $smaller := list }}
{{- $larger := list }}
{{- range $claim, $has := $found.claims }}
{{- $text := printf "%s (%s)" $claim $has }}
{{- if include "binnacle.exceeds" (list $size $has) }}
{{- $smaller = append $smaller $text }}
{{- end }}
{{- if include "binnacle.exceeds" (list $has $size) }}{{ $larger = append $larger $text }}{{ end }}
{{- end }}
{{- /* After a raised generation, the reconciler replaces the claims instead. */}}
{{- if eq (int .Values.storage.generation) 1 }}
{{- with $smaller }}
{{- include "binnacle.warn" (list $ (printf
      "storage.size: is %s, so these claims will be expanded: %s; if their StorageClass does not allow that, set it to %s"
      $size (join ", " .) $found.smallestClaim)) }}
{{- end }}
{{- with $larger }}
{{- include "binnacle.warn" (list $ (printf
      "storage.size: is %s, but these claims are larger and cannot shrink: %s; set it to their size, or raise storage.generation to replace them"
      $size (join ", " .))) }}
{{- end }}
{{- end }}
{{- end }}

{{- /*
The default quota, or the one that a parent chart gives etcd, becomes half of a volume that it does
not fit. Mirrors defaultQuota in node/src/operations/cluster-config/store.ts.
*/}}
{{- define "binnacle.fitQuota" -}}
{{- $storage := .Values.storage }}
{{- $found := index .Values "binnacle.found" }}
{{- $quota := $found.parentQuota | default $storage.quota }}
{{- $_ := set $storage "quota" $quota }}
{{- $bytes := include "binnacle.quantity" $storage.size | float64 }}
{{- if ge (include "binnacle.quotaBytes" $quota | float64) $bytes }}
{{- /* A volume that is too small gets its own error. */}}
{{- $_ := set $storage "quota" (printf "%dMiB" (divf $bytes 2 1048576 | floor | int64 | max 16)) }}
{{- if or $found.claims (not .Chart.IsRoot) }}
{{- $source := $found.parentQuota | empty | ternary "the default" "ETCD_QUOTA_BACKEND_BYTES" }}
{{- include "binnacle.warn" (list . (printf
      "storage.quota: is %s, because %s (%s) does not fit on a volume of %s; if the database is larger, raise storage.size or set storage.quota"
      $storage.quota $source $quota $storage.size)) }}
{{- end }}
{{- end }}
{{- end }}
