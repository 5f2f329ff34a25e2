{{- /*
Reports all conflicts between keys at once, with the same messages as
node/src/operations/cluster-config/checks.ts.
*/}}
{{- define "binnacle.check" -}}
{{- include "binnacle.checkUpgrade" . }}
{{- $found := concat
      (include "binnacle.checkNames" . | fromJsonArray)
      (include "binnacle.checkExisting" . | fromJsonArray)
      (include "binnacle.checkTakenOver" . | fromJsonArray)
      (include "binnacle.checkSizes" . | fromJsonArray)
      (include "binnacle.checkCompaction" . | fromJsonArray)
      (include "binnacle.checkSchedules" . | fromJsonArray)
      (include "binnacle.checkConflicts" . | fromJsonArray)
      (include "binnacle.checkClients" . | fromJsonArray)
      (include "binnacle.checkArchive" . | fromJsonArray)
      (include "binnacle.checkSecondary" . | fromJsonArray)
      (include "binnacle.checkStandby" . | fromJsonArray)
      (include "binnacle.checkPods" . | fromJsonArray)
      (include "binnacle.checkMemory" . | fromJsonArray)
      (include "binnacle.checkPodSpec" . | fromJsonArray)
      (include "binnacle.checkAudit" . | fromJsonArray)
      (include "binnacle.checkAdditions" . | fromJsonArray) }}
{{- with $found }}
{{- fail (printf "conflicting values:\n  %s\n" (join "\n  " .)) }}
{{- end }}
{{- end }}

{{- /* Applies the table of node/src/operations/cluster-config/conflicts.ts. */}}
{{- define "binnacle.checkConflicts" -}}
{{- $found := list }}
{{- range $rule := .Files.Get "files/conflicts.json" | fromJsonArray }}
{{- $applies := true }}
{{- $message := $rule.message }}
{{- range $key, $condition := $rule.when }}
{{- $value := include "binnacle.listedValue" (list $.Values $key) | fromJsonArray | first }}
{{- $isEqual := has $value (values $condition) }}
{{- $applies = and $applies (eq $isEqual (hasKey $condition "is")) }}
{{- $message = replace (printf "{%s}" $key) (toString $value) $message }}
{{- end }}
{{- if $applies }}{{ $found = append $found (printf "%s: %s" $rule.key $message) }}{{ end }}
{{- end }}
{{- uniq $found | toJson }}
{{- end }}

{{- define "binnacle.checkNames" -}}
{{- $found := list }}
{{- $name := include "binnacle.fullname" . }}
{{- $shared := .Values.name | default "" }}
{{- if and .Chart.IsRoot $shared .Values.fullnameOverride (ne $shared .Values.fullnameOverride) }}
{{- $found = append $found (printf
      "fullnameOverride: is %s, but its alias name is %s; remove one of them"
      .Values.fullnameOverride $shared) }}
{{- end }}
{{- if gt (len $name) 40 }}
{{- $found = append $found (printf
      "the name %s must be at most 40 characters; set fullnameOverride"
      $name) }}
{{- end }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]*[a-z0-9])?$" $name) }}
{{- $found = append $found (printf
      "the name %s must contain only lowercase letters, digits and dashes, such as binnacle; set fullnameOverride"
      $name) }}
{{- end }}
{{- range list "component" "instance" "name" }}
{{- if hasKey $.Values.podLabels (printf "app.kubernetes.io/%s" .) }}
{{- $found = append $found (printf
      "podLabels: app.kubernetes.io/%s is in the selector of the StatefulSet and the Services, and cannot be changed; remove it"
      .) }}
{{- end }}
{{- end }}
{{- $spare := div (sub .Values.members 1) 2 | max 1 }}
{{- $budget := .Values.disruptionBudget }}
{{- if and $budget.enabled (gt (int $budget.maxUnavailable) (int $spare)) }}
{{- $found = append $found (printf
      "disruptionBudget.maxUnavailable: would allow loss of quorum: %v members tolerate %v unavailable; set it to %v or less"
      .Values.members (div (sub .Values.members 1) 2) $spare) }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /*
A different name would make Helm delete the existing cluster and create an empty one. StatefulSets
are listed only if none has this name, so a normal upgrade does not need the list permission.
*/}}
{{- define "binnacle.checkExisting" -}}
{{- $found := list }}
{{- $name := include "binnacle.fullname" . }}
{{- if and .Release.IsUpgrade (not (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $isOurs := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name }}
{{- $alias := regexReplaceAll "-v?[0-9]+[.].*" (dig "metadata" "labels" "helm.sh/chart" "" .) "" }}
{{- if and
      $isOurs
      (eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "binnacle")
      (not (include "binnacle.hasSibling" (list $ $alias))) }}
{{- $there := .metadata.name }}
{{- $found = append $found (printf
      "name, fullnameOverride, nameOverride: these values would rename the cluster from %s to %s, which deletes it and creates an empty one. To keep it, set fullnameOverride=%s and unset name. For a second cluster, install another release"
      $there $name $there) }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- define "binnacle.checkSizes" -}}
{{- $found := list }}
{{- $storage := .Values.storage }}
{{- $bytes := include "binnacle.quantity" $storage.size | float64 }}
{{- $quota := include "binnacle.quotaBytes" $storage.quota | float64 }}
{{- $volume := .Values.backup.destination.volume.size }}
{{- range $key, $size := dict
      "storage.size" $storage.size
      "storage.templateSize" ($storage.templateSize | default "8Gi")
      "backup.destination.volume.size" $volume }}
{{- if lt (include "binnacle.quantity" $size | float64) 134217728.0 }}
{{- $found = append $found (printf
      "%s: must be at least 128Mi, such as %s"
      $key (hasPrefix "backup" $key | ternary "10Gi" "8Gi")) }}
{{- end }}
{{- end }}
{{- if lt $quota 16777216.0 }}
{{- $found = append $found
      "storage.quota: must be a size of at least 16MiB, such as 512MiB or 2GiB" }}
{{- end }}
{{- if ge $quota $bytes }}
{{- $found = append $found (printf
      "storage.quota: does not fit on a volume of %s; lower it to half of storage.size, or increase storage.size"
      $storage.size) }}
{{- end }}
{{- $isFirstGeneration := eq (int $storage.generation) 1 }}
{{- with $storage.templateSize }}
{{- if and $isFirstGeneration (gt (include "binnacle.quantity" . | float64) $bytes) }}
{{- $found = append $found (printf
      "storage.templateSize: exceeds storage.size (%s); set it to the size used at first installation"
      $storage.size) }}
{{- end }}
{{- end }}
{{- $existing := lookup "apps/v1" "StatefulSet" .Release.Namespace
      (include "binnacle.fullname" .) | default dict }}
{{- $hasVolumes := dig "spec" "volumeClaimTemplates" list $existing | empty | not }}
{{- if and $storage.ephemeral $hasVolumes }}
{{- $found = append $found
      "storage.ephemeral: is true, but the members have persistent volumes, which cannot be removed from a StatefulSet; set it to false, or install another release without volumes" }}
{{- else if and $existing (not $storage.ephemeral) (not $hasVolumes) }}
{{- $found = append $found
      "storage.ephemeral: is false, but the members were created without persistent volumes, which cannot be added to a StatefulSet; set it to true, or restore a backup into a new release" }}
{{- end }}
{{- range dig "spec" "volumeClaimTemplates" list $existing }}
{{- $first := .spec.resources.requests.storage }}
{{- /* Claims that existed before the StatefulSet can be smaller than its template. */}}
{{- $smallest := (index $.Values "binnacle.found").smallestClaim | default $first }}
{{- if include "binnacle.exceeds" (list $smallest $first) }}{{ $smallest = $first }}{{ end }}
{{- if and $isFirstGeneration (include "binnacle.exceeds" (list $smallest $storage.size)) }}
{{- $found = append $found (printf
      "storage.size: %s is less than the original size of the member volumes (%s); volumes cannot shrink, so raise storage.generation to replace them"
      $storage.size $smallest) }}
{{- end }}
{{- $class := .spec.storageClassName | default "" }}
{{- if and (kindIs "string" $storage.templateClass) (ne (toString $storage.templateClass) $class) }}
{{- $found = append $found (printf
      "storage.templateClass: must be %q, the class that the StatefulSet was created with"
      $class) }}
{{- end }}
{{- with $storage.templateSize }}
{{- if ne (include "binnacle.quantity" .) (include "binnacle.quantity" $first) }}
{{- $found = append $found (printf
      "storage.templateSize: must be %s, the size that the StatefulSet was created with"
      $first) }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- define "binnacle.checkCompaction" -}}
{{- $found := list }}
{{- $mode := .Values.autoCompaction.mode }}
{{- $retention := .Values.autoCompaction.retention }}
{{- if and
      (eq $mode "periodic")
      (not (regexMatch "^([0-9]+[mhd]|[1-9][0-9]*)$" (include "binnacle.retention" .))) }}
{{- $found = append $found
      "autoCompaction.retention: must be a duration in m, h or d with mode: periodic, such as 1h, or a number of hours" }}
{{- else if and
      (eq $mode "revision")
      (not (regexMatch "^[1-9][0-9]*$" (include "binnacle.retention" .))) }}
{{- $found = append $found
      "autoCompaction.retention: must be a number of revisions with mode: revision, such as 1000" }}
{{- else if and (eq $mode "none") (not (kindIs "invalid" $retention)) }}
{{- $found = append $found
      "autoCompaction.retention: has no effect with mode: none; remove it, or set mode to periodic or revision" }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- define "binnacle.checkSchedules" -}}
{{- $found := list }}
{{- range $key, $schedule := dict
      "tls.renewal.schedule" .Values.tls.renewal.schedule
      "backup.schedule" .Values.backup.schedule
      "backup.secondary.schedule" .Values.backup.secondary.schedule }}
{{- with include "binnacle.scheduleProblem" $schedule }}
{{- $found = append $found (printf "%s: %s" $key .) }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- define "binnacle.checkPods" -}}
{{- $found := list }}
{{- $service := .Values.service }}
{{- range $key, $rule := (.Files.Get "files/rules.json" | fromJson).properties.service.properties }}
{{- $types := $rule.forTypes | default (list $service.type) }}
{{- if and (get $service $key) (not (has $service.type $types)) }}
{{- $why := len $types | eq 1 | ternary
      (printf "unless type is %s" (first $types))
      (printf "with type: %s" $service.type) }}
{{- $found = append $found (printf "service.%s: has no effect %s" $key $why) }}
{{- end }}
{{- end }}
{{- range $path, $resources := dict
      "resources" (include "binnacle.memberResources" . | fromJson)
      "reconcile.resources" .Values.reconcile.resources
      "backup.resources" .Values.backup.resources }}
{{- range $kind, $amounts := $resources }}
{{- range $resource, $amount := $amounts }}
{{- if and
      $amount
      (le (include "binnacle.amount" $amount | include "binnacle.quantity" | float64) 0.0) }}
{{- $found = append $found (printf
      "%s.%s.%s: must be a Kubernetes quantity greater than zero"
      $path $kind $resource) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $key, $value := $resources.requests }}
{{- $limit := get $resources.limits $key | default $value | include "binnacle.amount" }}
{{- $value = include "binnacle.amount" $value }}
{{- if and
      $value
      (gt (include "binnacle.quantity" $value | float64)
          (include "binnacle.quantity" $limit | float64)) }}
{{- $found = append $found (printf
      "%s.requests.%s: %s exceeds the limit of %s"
      $path $key $value $limit) }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /*
Mirrors auditPathProblem in node/src/operations/cluster-config/audit.ts: the innermost mount must be writable.
*/}}
{{- define "binnacle.checkAudit" -}}
{{- $found := list }}
{{- if hasPrefix "/" .Values.audit.path }}
{{- $file := printf "%s/" (clean .Values.audit.path) }}
{{- $readOnly := list }}
{{- range .Values.extraVolumes }}
{{- if or .configMap .secret .projected .downwardAPI .image }}
{{- $readOnly = append $readOnly .name }}
{{- end }}
{{- end }}
{{- $innermost := "" }}
{{- $isWritable := false }}
{{- $builtIn := list
      (dict "mountPath" "/var/lib/binnacle")
      (dict "mountPath" "/tmp")
      (dict "mountPath" "/dev") }}
{{- range concat $builtIn .Values.extraVolumeMounts }}
{{- $directory := printf "%s/" (toString .mountPath | clean) }}
{{- if and (hasPrefix $directory $file) (gt (len $directory) (len $innermost)) }}
{{- $innermost = $directory }}
{{- $isWritable = not (or .readOnly (has .name $readOnly)) }}
{{- end }}
{{- end }}
{{- if not $isWritable }}
{{- $found = append $found (printf
      "audit.path: %s is on a read-only file system in the members' pods; use stdout, a file under /var/lib/binnacle/audit, or a writable volume in extraVolumeMounts"
      .Values.audit.path) }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- define "binnacle.checkAdditions" -}}
{{- $own := splitList "\n" (.Files.Get "files/own-flags.txt" | trim) }}
{{- $found := list }}
{{- range $index, $volume := .Values.extraVolumes }}
{{- if has $volume.name (list "backup-status" "kit" "tls" "tmp") }}
{{- $found = append $found (printf
      "extraVolumes.%d: the volume name %s is reserved; choose another name"
      $index $volume.name) }}
{{- end }}
{{- end }}
{{- range $index, $each := .Values.extraFlags }}
{{- $flag := regexFind "^[^=]*" (trimPrefix "--" $each) }}
{{- $taken := has $flag $own }}
{{- range $own }}
{{- if and (hasSuffix "*" .) (hasPrefix (trimSuffix "*" .) $flag) }}{{ $taken = true }}{{ end }}
{{- end }}
{{- if $taken }}
{{- $found = append $found (printf
      "extraFlags.%d: --%s is managed by Binnacle and cannot be overridden; remove it"
      $index $flag) }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}
