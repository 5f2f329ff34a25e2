{{- /* kit.json, the jobs' configuration file, as JSON with sorted keys and no whitespace. */}}
{{- define "binnacle.kit" -}}
{{- $tls := .Values.tls }}
{{- $kit := dict
      "name" (include "binnacle.fullname" .)
      "namespace" .Release.Namespace
      "clusterDomain" $tls.clusterDomain
      "members" .Values.members
      "tls" (dict
        "mode" $tls.mode
        "issuer" $tls.issuer
        "caGeneration" $tls.caGeneration
        "caLifetimeDays" $tls.caLifetimeDays
        "certificateLifetimeDays" $tls.certificateLifetimeDays
        "clientGraceSeconds" (int $tls.clientGraceSeconds)
        "extraSans" $tls.extraSans
        "serverSecret" (include "binnacle.tlsSecret" (list . "server"))
        "peerSecret" (include "binnacle.tlsSecret" (list . "peer"))
        "clientSecret" (include "binnacle.tlsSecret" (list . "client")))
      "storage" (dict "size" .Values.storage.size)
      "backup" (.Values.backup.enabled | ternary (include "binnacle.kitBackup" . | fromJson) nil) }}
{{- if .Values.stopped }}{{ $_ := set $kit "stopped" true }}{{ end }}
{{- with include "binnacle.commonMetadata" . }}{{ $_ := set $kit "common" (fromJson .) }}{{ end }}
{{- with .Values.storage }}
{{- if gt (int .generation) 1 }}{{ $_ := set $kit.storage "generation" (int .generation) }}{{ end }}
{{- range $key, $value := dict
      "class" (include "binnacle.storageClass" $)
      "labels" .labels
      "annotations" .annotations }}
{{- if $value }}{{ $_ := set $kit.storage $key $value }}{{ end }}
{{- end }}
{{- end }}
{{- if gt (int $tls.certificateGeneration) 1 }}
{{- $_ := set $kit.tls "certificateGeneration" (int $tls.certificateGeneration) }}
{{- end }}
{{- with int $tls.oldCaIdleMinutes }}{{ $_ := set $kit.tls "oldCaIdleMinutes" . }}{{ end }}
{{- if $tls.rotateInBackground }}{{ $_ := set $kit.tls "rotateInBackground" true }}{{ end }}
{{- $hasOwnIssuer := and (eq $tls.issuer "cert-manager") $tls.certManager.issuerName }}
{{- if kindIs "bool" $tls.pinIssuer | ternary $tls.pinIssuer $hasOwnIssuer }}
{{- $_ := set $kit.tls "pinIssuer" true }}
{{- end }}
{{- if eq $tls.issuer "cert-manager" }}
{{- $_ := set $kit.tls "certManager" (pick $tls.certManager "issuerName" "issuerKind") }}
{{- end }}
{{- if include "binnacle.hasProvidedSecrets" . }}
{{- $_ := set $kit.tls "provided" $tls.provided }}
{{- end }}
{{- if $tls.trustBundle.name }}{{ $_ := set $kit.tls "trustBundle" $tls.trustBundle }}{{ end }}
{{- if include "binnacle.hasSecondary" . }}
{{- $_ := set $kit "secondaryBackup" (include "binnacle.kitSecondary" . | fromJson) }}
{{- end }}
{{- if include "binnacle.hasBootstrap" . }}
{{- $_ := set $kit "bootstrap" (include "binnacle.kitBootstrap" . | fromJson) }}
{{- end }}
{{- with include "binnacle.clients" . | fromJsonArray }}{{ $_ := set $kit "clients" . }}{{ end }}
{{- toRawJson $kit }}
{{- end }}

{{- /* For the objects that are created at run time, as JSON. Empty if there is none. */}}
{{- define "binnacle.commonMetadata" -}}
{{- $common := dict }}
{{- with .Values.commonLabels }}{{ $_ := set $common "labels" . }}{{ end }}
{{- with .Values.commonAnnotations }}{{ $_ := set $common "annotations" . }}{{ end }}
{{- with $common }}{{ toRawJson . }}{{ end }}
{{- end }}

{{- /* (list DESTINATION CLUSTER VOLUME-PATH); CLUSTER names the default prefix in a bucket. */}}
{{- define "binnacle.kitDestination" -}}
{{- $destination := index . 0 }}
{{- $s3 := $destination.s3 }}
{{- if eq $destination.kind "s3" }}
{{- dict
      "kind" "s3"
      "bucket" $s3.bucket
      "prefix" ($s3.prefix | default (printf "%s/" (index . 1)))
      "endpoint" $s3.endpoint
      "region" $s3.region
      "forcePathStyle" $s3.forcePathStyle
      "serverSideEncryption" ($s3.serverSideEncryption | default "none")
      "kmsKeyId" ($s3.kmsKeyId | default "") | toRawJson }}
{{- else if has $destination.kind (list "azure" "gcs") }}
{{- $place := get $destination $destination.kind }}
{{- $prefix := $place.prefix | default (printf "%s/" (index . 1)) }}
{{- $own := dict "kind" $destination.kind "prefix" $prefix }}
{{- merge $own (pick $place "account" "container" "bucket" "endpoint") | toRawJson }}
{{- else }}
{{- $path := eq $destination.kind "directory" | ternary $destination.path (index . 2) }}
{{- dict "kind" "volume" "path" $path | toRawJson }}
{{- end }}
{{- end }}

{{- define "binnacle.kitBootstrap" -}}
{{- $from := .Values.bootstrap.from }}
{{- $isOwn := eq $from.destination.kind "backup" }}
{{- $source := $from.cluster
      | default (printf "%s/%s" .Release.Namespace (include "binnacle.fullname" .)) }}
{{- $volumePath := include "binnacle.bootstrapClaim" . | empty | ternary "/backup" "/bootstrap" }}
{{- $place := ternary .Values.backup.destination $from.destination $isOwn }}
{{- $destination := include "binnacle.kitDestination" (list $place $source $volumePath) }}
{{- $keyFile := ne $from.encryption.secret ""
      | ternary "/etc/binnacle/bootstrap-key/key" $from.encryption.keyFile }}
{{- dict
      "destination" (fromJson $destination)
      "cluster" (ternary $source $from.cluster $isOwn)
      "name" $from.name
      "time" $from.time
      "revision" (int64 $from.revision)
      "timeline" $from.timeline
      "encryptionKeyFile" $keyFile
      "allowUnverified" (not .Values.backup.verify) | toRawJson }}
{{- end }}

{{- define "binnacle.kitBackup" -}}
{{- $backup := .Values.backup }}
{{- $cluster := printf "%s/%s" .Release.Namespace (include "binnacle.fullname" .) }}
{{- $destination := include "binnacle.kitDestination"
      (list $backup.destination $cluster "/backup") }}
{{- $keyFile := ne $backup.encryption.secret ""
      | ternary "/etc/binnacle/backup-key/key" $backup.encryption.keyFile }}
{{- $kit := dict
      "destination" (fromJson $destination)
      "retention" $backup.retention
      "encryptionKeyFile" $keyFile
      "verify" $backup.verify }}
{{- if ne $backup.compression "none" }}
{{- $_ := set $kit "compression" $backup.compression }}
{{- end }}
{{- if $backup.waitForRestore }}{{ $_ := set $kit "waitForRestore" true }}{{ end }}
{{- $claimOwner := include "binnacle.backupClaimOwner" . }}
{{- if $claimOwner }}{{ $_ := set $kit "pruneWhenFull" true }}{{ end }}
{{- if has $claimOwner (list "reconciler" "both") }}
{{- $_ := set $kit "claim" (dict
      "size" $backup.destination.volume.size
      "storageClass" (include "binnacle.backupClass" .)) }}
{{- end }}
{{- toRawJson $kit }}
{{- end }}
