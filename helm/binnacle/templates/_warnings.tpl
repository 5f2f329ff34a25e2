{{- /*
Warnings for valid but risky settings. Mirrors warningsOf in node/src/operations/cluster-config/checks.ts.
*/}}
{{- define "binnacle.warnings" -}}
{{- $urgent := list }}
{{- $others := list }}
{{- $pattern := (.Files.Get "files/parent-values.json" | fromJson).urgent }}
{{- range (index .Values "binnacle.found").warnings }}
{{- if regexMatch $pattern . }}
{{- $urgent = append $urgent . }}
{{- else }}
{{- $others = append $others . }}
{{- end }}
{{- end }}
{{- $found := concat $urgent $others | default list }}
{{- $members := int .Values.members }}
{{- if eq (mod $members 2) 0 }}
{{- $found = append $found (printf
      "members: %d members tolerate no more failures than %d; use %d or %d"
      $members (sub $members 1) (sub $members 1) (add $members 1)) }}
{{- end }}
{{- if gt $members 7 }}
{{- $found = append $found (printf
      "members: each write waits for %d of %d members; 5 members are usually enough"
      (add 1 (div $members 2)) $members) }}
{{- end }}
{{- $storage := .Values.storage }}
{{- $quotaBytes := include "binnacle.quotaBytes" $storage.quota | float64 }}
{{- if gt (mulf 2 $quotaBytes) (include "binnacle.quantity" $storage.size | float64) }}
{{- $found = append $found (printf
      "storage.size: %s is too small for a second copy of a %s database, which an in-place restore needs"
      $storage.size $storage.quota) }}
{{- end }}
{{- $first := lookup "v1" "PersistentVolumeClaim" .Release.Namespace
      (printf "data-%s-0" (include "binnacle.fullname" .)) | default dict }}
{{- $used := dig "spec" "storageClassName" "" $first }}
{{- $isKept := ge
      (dig "metadata" "annotations" "binnacle.dev/storage-generation" "1" $first | int)
      (int $storage.generation) }}
{{- if and $first $isKept $storage.class (ne $storage.class $used) }}
{{- $found = append $found (printf
      "storage.class: %s is ignored, because the member volumes use %s; raise storage.generation to replace them"
      $storage.class ($used | default "no class")) }}
{{- end }}
{{- $auto := include "binnacle.autoMemory" (include "binnacle.quotaSteps" (list . 4)) | fromJson }}
{{- range $kind, $usual := include "binnacle.autoMemory" 1 | fromJson }}
{{- if and
      (eq (toString (get $.Values.resources $kind).memory) $usual)
      (ne $usual (get $auto $kind)) }}
{{- $found = append $found (printf
      "resources.%s.memory: %s is used as set; a %s database gets %s with memory: auto"
      $kind $usual $storage.quota (get $auto $kind)) }}
{{- end }}
{{- end }}
{{- $found = concat $found (include "binnacle.diskWarnings" . | fromJsonArray) }}
{{- if and
      (include "binnacle.hasSecondary" .)
      (eq .Values.backup.secondary.destination.kind "directory") }}
{{- $found = append $found
      "backup.secondary.destination.kind: directory needs extraVolumes, which every pod mounts, so the members cannot start while that volume is unavailable; use kind: volume with volume.existingClaim" }}
{{- end }}
{{- $class := .Values.backup.destination.volume.class }}
{{- if and .Values.backup.enabled $class }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace
      (printf "%s-backup" (include "binnacle.fullname" .)) | default dict }}
{{- $is := dig "spec" "storageClassName" ($claim | empty | ternary $class "") $claim }}
{{- if ne $class $is }}
{{- $found = append $found (printf
      "backup.destination.volume.class: %s is ignored, because the backup volume uses %s and its class cannot be changed"
      $class ($is | default "the default class")) }}
{{- end }}
{{- end }}
{{- $tls := .Values.tls }}
{{- if gt (int $tls.certificateLifetimeDays) (int $tls.caLifetimeDays) }}
{{- $found = append $found (printf
      "tls.certificateLifetimeDays: %d days is capped at the CA lifetime of %d days"
      (int $tls.certificateLifetimeDays) (int $tls.caLifetimeDays)) }}
{{- end }}
{{- $isOutside := or (ne .Values.service.type "ClusterIP") .Values.memberServices.enabled }}
{{- if and (ne $tls.mode "plain") (ne $tls.issuer "provided") $isOutside (not $tls.extraSans) }}
{{- $found = append $found
      "tls.extraSans: is empty, so clients outside Kubernetes will reject the server certificate; add the name or address that they connect to" }}
{{- end }}
{{- if eq $tls.mode "plain" }}
{{- $found = append $found
      "tls.mode: plain allows any client that can reach the client port to read and write" }}
{{- end }}
{{- if and
      (eq $tls.issuer "cert-manager")
      $tls.certManager.issuerName
      (contains "Cluster" $tls.certManager.issuerKind) }}
{{- $found = append $found (printf
      "tls.certManager.issuerKind: anyone who can request a certificate from this %s, in any namespace, can request CN=root and gets full access; use an Issuer with a CA of its own"
      $tls.certManager.issuerKind) }}
{{- end }}
{{- $clients := include "binnacle.clients" . | fromJsonArray }}
{{- $compacts := ne .Values.autoCompaction.mode "none" }}
{{- range $clients }}{{ $compacts = or $compacts .compacts }}{{ end }}
{{- range $clients }}
{{- if and .limits.storedBytes (not $compacts) }}
{{- $found = append $found (printf
      "clients.%s.limits.storedBytes: counts history, and autoCompaction.mode is none, so a client that reaches it cannot write until you compact; set autoCompaction to {mode: periodic, retention: 1h}"
      .name) }}
{{- end }}
{{- if include "binnacle.lacksNamespace" (list $ .) }}
{{- $found = append $found (printf
      "clients.%s.namespace: the namespace %s does not exist, so the client gets no Secret; create it and upgrade again, or set enabled: false"
      .name .namespace) }}
{{- end }}
{{- end }}
{{- $found = concat $found (include "binnacle.noEffectWarnings" . | fromJsonArray) }}
{{- with include "binnacle.restartWarning" . }}{{ $found = append $found . }}{{ end }}
{{- if and .Values.disruptionBudget.enabled (eq (int .Values.disruptionBudget.maxUnavailable) 0) }}
{{- $found = append $found
      "disruptionBudget.maxUnavailable: 0 blocks draining any node that runs a member" }}
{{- end }}
{{- range $index, $variable := .Values.extraEnv }}
{{- if has $variable.name
      (list "POD_NAME" "POD_NAMESPACE" "BINNACLE_TLS_DIR" "BINNACLE_KIT_FILE" "BINNACLE_STANDBY_FROM") }}
{{- $found = append $found (printf
      "extraEnv.%d: %s is set by Binnacle; this entry has no effect"
      $index $variable.name) }}
{{- end }}
{{- end }}
{{- $tag := include "binnacle.tag" . }}
{{- if and (eq $tag "latest") (not .Values.image.digest) }}
{{- $found = append $found
      "image.tag: latest can point to a different image at any time; use a version or a digest" }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /* Mirrors noEffectWarnings in node/src/operations/cluster-config/no-effect.ts. */}}
{{- define "binnacle.noEffectWarnings" -}}
{{- $found := list }}
{{- $defaults := .Files.Get "files/defaults.json" | fromJson }}
{{- range $rule := .Files.Get "files/no-effect.json" | fromJsonArray }}
{{- $applies := true }}
{{- range $key, $values := $rule.when }}
{{- $applies = and
      $applies
      (has (include "binnacle.listedValue" (list $.Values $key) | fromJsonArray | first) $values) }}
{{- end }}
{{- range $rule.keys }}
{{- if and
      $applies
      (ne (include "binnacle.listedValue" (list $.Values .))
          (include "binnacle.listedValue" (list $defaults .))) }}
{{- $found = append $found (printf "%s: has no effect %s" . $rule.text) }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /* The value at a dotted path, as a JSON list of one. (list VALUES PATH) */}}
{{- define "binnacle.listedValue" -}}
{{- $value := first . }}
{{- range splitList "." (last .) }}{{ $value = index $value . }}{{ end }}
{{- list $value | toJson }}
{{- end }}

{{- /* Mirrors restartWarnings in node/src/operations/cluster-config/tls.ts. */}}
{{- define "binnacle.restartWarning" -}}
{{- $map := lookup "v1" "ConfigMap" .Release.Namespace
      (printf "%s-config" (include "binnacle.fullname" .)) | default dict }}
{{- $sources := list }}
{{- range list (dig "data" "kit.json" "{}" $map | fromJson) (include "binnacle.kit" . | fromJson) }}
{{- if ne (dig "tls" "mode" "plain" .) "plain" }}
{{- $issuer := dig "tls" "issuer" "" . }}
{{- $sources = append $sources (printf "%s/%s"
      (eq $issuer "cert-manager" | ternary (dig "tls" "certManager" "issuerName" "" .) "")
      (eq $issuer "provided" | ternary (dig "tls" "provided" "serverSecret" "" .) "")) }}
{{- end }}
{{- end }}
{{- if and (eq (len (uniq $sources)) 2) (ne (first $sources) "/") -}}
tls.issuer: if this changes the CA, applications that read ca.crt only at startup, such as kube-apiserver and other users of etcd's Go client, must restart during step 1 of the rotation, which lasts tls.clientGraceSeconds
{{- end }}
{{- end }}
