{{- /*
Who creates and grows the backup volume: "reconciler", "chart", "both", or "" when there is none to
create. `helm rollback` applies an earlier manifest, and Kubernetes rejects a smaller size for a
claim, so the claim stays out of a release. It is in the manifest when there is no release (helm
template, Argo CD: lookups return nothing), or when the release already owns it.
*/}}
{{- define "binnacle.backupClaimOwner" -}}
{{- $destination := .Values.backup.destination }}
{{- if and
      .Values.backup.enabled
      (eq $destination.kind "volume")
      (not $destination.volume.existingClaim) }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace
      (printf "%s-backup" (include "binnacle.fullname" .)) | default dict }}
{{- $isOwned := eq
      (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $claim)
      .Release.Name }}
{{- $isConnected := lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" | empty | not }}
{{- and $isConnected (not $isOwned)
      | ternary "reconciler" (include "binnacle.hasJobs" . | empty | ternary "both" "chart") }}
{{- end }}
{{- end }}

{{- define "binnacle.backupClass" -}}
{{ .Values.backup.destination.volume.class
      | default .Values.global.defaultStorageClass
      | default .Values.global.storageClass
      | default "" }}
{{- end }}

{{- define "binnacle.hasBootstrap" -}}
{{- if ne .Values.bootstrap.from.destination.kind "none" }}true{{ end }}
{{- end }}

{{- /* The claim that backups are written to; empty for none. */}}
{{- define "binnacle.backupClaim" -}}
{{- $destination := .Values.backup.destination }}
{{- if and .Values.backup.enabled (eq $destination.kind "volume") }}
{{- $destination.volume.existingClaim
      | default (printf "%s-backup" (include "binnacle.fullname" .)) }}
{{- end }}
{{- end }}

{{- /*
The claim that only the bootstrap pod mounts; empty for none. A pod must not mount one claim as two
volumes.
*/}}
{{- define "binnacle.bootstrapClaim" -}}
{{- $claim := .Values.bootstrap.from.destination.volume.existingClaim }}
{{- if ne $claim (include "binnacle.backupClaim" .) }}{{ $claim }}{{ end }}
{{- end }}

{{- /*
The spec of a pod that reaches both the members and the backup destination.
(list $ backup|secondary|archive|bootstrap|bootstrap-secondary ARGS)
*/}}
{{- define "binnacle.backupPodSpec" -}}
{{- $root := index . 0 }}
{{- $isSecondary := hasSuffix "secondary" (index . 1) }}
{{- $component := index . 1 | trimSuffix "-secondary" | replace "secondary" "backup" }}
{{- $name := include "binnacle.fullname" $root }}
{{- $backup := $root.Values.backup }}
{{- $from := $root.Values.bootstrap.from }}
{{- /* The claim and the encryption key that the pod mounts for each destination. */}}
{{- $places := list }}
{{- if $isSecondary }}
{{- $key := (include "binnacle.secondaryEncryption" $root | fromJson).secret }}
{{- $places = append $places (dict
      "name" "backup"
      "path" "/secondary-backup"
      "keyDir" "secondary-key"
      "claim" $backup.secondary.destination.volume.existingClaim
      "key" $key) }}
{{- else if $backup.enabled }}
{{- $places = append $places (dict
      "name" "backup"
      "path" "/backup"
      "keyDir" "backup-key"
      "claim" (include "binnacle.backupClaim" $root)
      "key" $backup.encryption.secret) }}
{{- end }}
{{- if eq (index . 1) "bootstrap" }}
{{- $places = append $places (dict
      "name" "bootstrap"
      "path" "/bootstrap"
      "keyDir" "bootstrap-key"
      "claim" (include "binnacle.bootstrapClaim" $root)
      "key" $from.encryption.secret) }}
{{- end }}
{{- $credentials := include "binnacle.cloudCredentials" . | fromJson }}
{{- $taken := list $root "BINNACLE_KIT_FILE" "BINNACLE_TLS_DIR" }}
{{- range $credentials.env }}{{ $taken = append $taken .name }}{{ end }}
{{- $tls := include "binnacle.tlsVolume" (list $root "peer") | fromYaml }}
{{- /*
The Deployments start during the installation. The TLS policy is written last, so a pod that waits
for it starts with its certificates.
*/}}
{{- $_ := set (last $tls.projected.sources).configMap "optional" (eq $component "backup") }}
{{- include "binnacle.podSpec" (list $root (printf "%s-backup" $name)) }}
containers:
  - {{- include "binnacle.container" (list $root $component) | nindent 4 }}
    args: {{ toJson (index . 2) }}
    env:
      {{- include "binnacle.podEnv" $taken | nindent 6 }}
      - name: BINNACLE_KIT_FILE
        value: /etc/binnacle/kit/kit.json
      - name: BINNACLE_TLS_DIR
        value: /etc/binnacle/tls
      {{- with $credentials.env }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
    {{- with $credentials.envFrom }}
    envFrom:
      {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- include "binnacle.backupResources" . | nindent 4 }}
    volumeMounts:
      - name: kit
        mountPath: /etc/binnacle/kit
        readOnly: true
      - name: client
        mountPath: /etc/binnacle/client
        readOnly: true
      - name: tls
        mountPath: /etc/binnacle/tls
        readOnly: true
      {{- range $places }}
      {{- if .claim }}
      - name: {{ .name }}
        mountPath: {{ .path }}
        {{- if eq .name "bootstrap" }}
        readOnly: true
        {{- end }}
      {{- end }}
      {{- if .key }}
      - name: {{ .name }}-key
        mountPath: /etc/binnacle/{{ .keyDir }}
        readOnly: true
      {{- end }}
      {{- end }}
      {{- with $credentials.volumeMounts }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- include "binnacle.commonMounts" $root | nindent 6 }}
volumes:
  - name: kit
    configMap:
      name: {{ $name }}-config
  - name: client
    secret:
      secretName: {{ include "binnacle.tlsSecret" (list $root "client") | quote }}
      defaultMode: 288 # 0440: readable by the pod's fsGroup
      optional: true
  - {{- toYaml $tls | nindent 4 }}
  {{- range $places }}
  {{- if .claim }}
  - name: {{ .name }}
    persistentVolumeClaim:
      claimName: {{ .claim | quote }}
  {{- end }}
  {{- if .key }}
  - name: {{ .name }}-key
    secret:
      secretName: {{ .key | quote }}
      defaultMode: 288 # 0440: readable by the pod's fsGroup
  {{- end }}
  {{- end }}
  {{- with $credentials.volumes }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- include "binnacle.commonVolumes" $root | nindent 2 }}
{{- end }}

{{- /*
Both CronJobs have the component label "backup", by which the NetworkPolicies select their pods.
(list $ backup|secondary)
*/}}
{{- define "binnacle.backupCronJob" -}}
{{- $root := index . 0 }}
{{- $which := index . 1 }}
{{- $backup := $root.Values.backup }}
{{- $args := list "backup" "run" }}
{{- if eq $which "secondary" }}
{{- $backup = $backup.secondary }}
{{- $args = append $args "--secondary" }}
{{- end -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- $name := printf "%s-%s" (include "binnacle.fullname" $root) $which }}
  {{- include "binnacle.metadata" (list $root $name "backup") | nindent 2 }}
spec:
  schedule: {{ $backup.schedule | toJson }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  {{- if $root.Values.stopped }}
  suspend: true
  {{- end }}
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 3
      # A backup that runs longer than six hours per 16 GiB of quota is considered stuck.
      activeDeadlineSeconds: {{ include "binnacle.quotaSteps" (list $root 16) | mul 21600 }}
      template:
        metadata:
          {{- $labels := (include "binnacle.cloudCredentials" . | fromJson).labels }}
          {{- include "binnacle.podMetadata" (list $root "backup" $labels) | nindent 10 }}
        spec:
          restartPolicy: OnFailure
          {{- include "binnacle.backupPodSpec" (list $root $which $args) | nindent 10 }}
{{- end }}

{{- /*
Selector and template of a Deployment whose pod restarts when its SETTINGS in kit.json change.
(list $ COMPONENT SPEC SETTINGS)
*/}}
{{- define "binnacle.recoveryPods" -}}
{{- $root := index . 0 }}
{{- $checksum := index . 3 | toRawJson | sha256sum | trunc 8 }}
selector:
  matchLabels:
    {{- $component := dict "app.kubernetes.io/component" (index . 1) }}
    {{- include "binnacle.selector" $root | fromYaml | merge $component | toYaml | nindent 4 }}
template:
  metadata:
    {{- $own := dict "annotations" (dict "binnacle.dev/settings-checksum" $checksum) }}
    {{- $labels := (include "binnacle.cloudCredentials" . | fromJson).labels }}
    {{- $metadata := include "binnacle.podMetadata" (list $root (index . 1) $labels) | fromYaml }}
    {{- /* toYaml does not quote a checksum such as 3e544700, which other parsers read as a number. */}}
    {{- merge $own $metadata | toJson | nindent 4 }}
  spec:
    {{- index . 2 | toYaml | nindent 4 }}
{{- end }}

{{- define "binnacle.bindingPod" -}}
{{- $name := printf "%s-backup" (include "binnacle.fullname" .) }}
metadata:
  {{- include "binnacle.podMetadata" (list . "backup") | nindent 2 }}
spec:
  {{- include "binnacle.podSpec" (list . $name) | nindent 2 }}
  restartPolicy: OnFailure
  containers:
    - {{- include "binnacle.container" (list . "bind") | nindent 6 }}
      args: [--version]
      env:
        {{- include "binnacle.podEnv" (list .) | nindent 8 }}
      {{- include "binnacle.resources" .Values.reconcile.resources | nindent 6 }}
      volumeMounts:
        - name: backup
          mountPath: /backup
          readOnly: true
        {{- include "binnacle.commonMounts" . | nindent 8 }}
  volumes:
    - name: backup
      persistentVolumeClaim:
        claimName: {{ $name | quote }}
    {{- include "binnacle.commonVolumes" . | nindent 4 }}
{{- end }}
