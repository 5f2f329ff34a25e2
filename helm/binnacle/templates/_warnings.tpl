{{- /* What is allowed and rarely meant, as warningsOf in infra/config/checks.ts says it. */}}
{{- define "binnacle.warnings" -}}
{{- $found := index .Values "binnacle.foreign" }}
{{- $members := int .Values.members }}
{{- if eq (mod $members 2) 0 }}
{{- $found = append $found (printf "members: %d members survive the loss of %d, no more than %d do; use %d or %d" $members (div (sub $members 1) 2) (sub $members 1) (sub $members 1) (add $members 1)) }}
{{- end }}
{{- if gt $members 7 }}
{{- $found = append $found (printf "members: each write waits for %d of %d; 5 are enough for most" (add 1 (div $members 2)) $members) }}
{{- end }}
{{- $storage := .Values.storage }}
{{- if gt (include "binnacle.quotaBytes" $storage.quota | float64 | mulf 2) (include "binnacle.quantity" $storage.size | float64) }}
{{- $found = append $found (printf "storage.size: %s has no room for a second copy of a database of %s, which a restore in place needs" $storage.size $storage.quota) }}
{{- end }}
{{- $class := .Values.backup.destination.volume.class }}
{{- if and .Values.backup.enabled $class }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "%s-backup" (include "binnacle.fullname" .)) | default dict }}
{{- $is := dig "spec" "storageClassName" ($claim | empty | ternary $class "") $claim }}
{{- if ne $class $is }}
{{- $found = append $found (printf "backup.destination.volume.class: %s is ignored: the volume for backups is of %s, and Kubernetes never changes that" $class ($is | default "the default class")) }}
{{- end }}
{{- end }}
{{- $tls := .Values.tls }}
{{- if gt (int $tls.certificateLifetimeDays) (int $tls.caLifetimeDays) }}
{{- $found = append $found (printf "tls.certificateLifetimeDays: %d days are cut to the %d of the CA" (int $tls.certificateLifetimeDays) (int $tls.caLifetimeDays)) }}
{{- end }}
{{- $isOutside := or (ne .Values.service.type "ClusterIP") .Values.memberServices.enabled }}
{{- if and (ne $tls.mode "plain") (ne $tls.issuer "provided") $isOutside (not $tls.extraSans) }}
{{- $found = append $found "tls.extraSans: names no address outside Kubernetes, so clients there refuse the certificate: add the name or the address that they use" }}
{{- end }}
{{- if eq $tls.mode "plain" }}
{{- $found = append $found "tls.mode: plain lets every client read and write that reaches the client port" }}
{{- end }}
{{- if and .Values.disruptionBudget.enabled (eq (int .Values.disruptionBudget.maxUnavailable) 0) }}
{{- $found = append $found "disruptionBudget.maxUnavailable: 0 lets no node with a member on it be drained" }}
{{- end }}
{{- range $index, $variable := .Values.extraEnv }}
{{- if has $variable.name (list "POD_NAME" "POD_NAMESPACE" "BINNACLE_TLS_DIR" "BINNACLE_KIT_FILE") }}
{{- $found = append $found (printf "extraEnv.%d: %s is set by the kit itself; this one has no effect" $index $variable.name) }}
{{- end }}
{{- end }}
{{- $tag := include "binnacle.tag" . }}
{{- if and (eq $tag "latest") (not .Values.image.digest) }}
{{- $found = append $found "image.tag: latest names another image each day; name a version, or a digest" }}
{{- end }}
{{- /* The first chart named its image in values.yaml, which --reuse-values brings along. */}}
{{- if and (eq $tag "0.1.0") (ne .Chart.AppVersion "0.1.0") (not .Values.image.digest) }}
{{- $found = append $found (printf "image.tag: 0.1.0 stays under the chart of %s, which has an image of its own: unless that is meant, add --set image.tag=" .Chart.AppVersion) }}
{{- end }}
{{- toJson $found }}
{{- end }}
