{{- /* The definition that every pod is built from. */}}

{{- /* A map without its null values, at any depth, as JSON. */}}
{{- define "binnacle.withoutNulls" -}}
{{- $kept := dict }}
{{- range $key, $value := . }}
{{- if kindIs "map" $value }}
{{- $_ := set $kept $key (include "binnacle.withoutNulls" $value | fromJson) }}
{{- else if not (kindIs "invalid" $value) }}
{{- $_ := set $kept $key $value }}
{{- end }}
{{- end }}
{{- toJson $kept }}
{{- end }}

{{- /* podSpec, with its securityContext merged over the restricted Pod Security profile. */}}
{{- define "binnacle.podFields" -}}
{{- $context := dict
      "runAsNonRoot" true
      "fsGroupChangePolicy" "OnRootMismatch"
      "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if and .Values.podSecurityContext.fixedUser (ne (include "binnacle.platform" .) "openshift") }}
{{- range list "runAsUser" "runAsGroup" "fsGroup" }}{{ $_ := set $context . 65532 }}{{ end }}
{{- end }}
{{- $fields := include "binnacle.withoutNulls" .Values.podSpec | fromJson }}
{{- /* binnacle.checkPodSpec reports any other type, but may run after this template. */}}
{{- if kindIs "map" $fields.securityContext }}
{{- range $field, $value := $fields.securityContext }}{{ $_ := set $context $field $value }}{{ end }}
{{- end }}
{{- set $fields "securityContext" $context | toYaml }}
{{- end }}

{{- /* A pod spec without its containers and volumes. (list $ SERVICEACCOUNT) */}}
{{- define "binnacle.podSpec" -}}
{{- $root := index . 0 }}
serviceAccountName: {{ index . 1 | quote }}
automountServiceAccountToken: true
enableServiceLinks: false
{{ include "binnacle.podFields" $root }}
{{- with include "binnacle.pullSecrets" $root | fromJsonArray }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $root.Values.placement.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- with $root.Values.placement.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $root.Values.placement.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /*
Tolerations, as JSON. By default, a pod on a failed node is replaced only after five minutes.
*/}}
{{- define "binnacle.leavingFailedNodes" -}}
{{- $tolerations := list }}
{{- range list "not-ready" "unreachable" }}
{{- $tolerations = append $tolerations (dict
      "key" (printf "node.kubernetes.io/%s" .)
      "operator" "Exists"
      "effect" "NoExecute"
      "tolerationSeconds" 10) }}
{{- end }}
{{- concat $tolerations .Values.placement.tolerations | toJson }}
{{- end }}

{{- /*
A container of a job or Deployment. Verifying a backup can keep the process busy for a while.
(list $ NAME)
*/}}
{{- define "binnacle.container" -}}
{{- include "binnacle.containerWithoutProbes" . }}
livenessProbe:
  httpGet: { path: /probe/live, port: 2381 }
  periodSeconds: 30
  failureThreshold: 20
  timeoutSeconds: 10
readinessProbe:
  httpGet: { path: /probe/ready, port: 2381 }
  periodSeconds: 5
  failureThreshold: 12
  timeoutSeconds: 5
{{- end }}

{{- /* The variables of such a container. (list $ NAME...), as for binnacle.commonEnv. */}}
{{- define "binnacle.podEnv" -}}
{{ include "binnacle.commonEnv" (append . "BINNACLE_PROBE_PORT") }}
- name: BINNACLE_PROBE_PORT
  value: "2381"
{{- end }}

{{- /* Fields common to all containers. (list $ NAME) */}}
{{- define "binnacle.containerWithoutProbes" -}}
{{- $root := index . 0 }}
name: {{ index . 1 | quote }}
image: {{ include "binnacle.image" $root | quote }}
imagePullPolicy: {{ $root.Values.image.pullPolicy | quote }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{- /*
extraEnv, followed by the pod's name and namespace. Drops duplicates, which server-side apply
rejects. (list $ NAME...), where NAME lists the other variables that the container sets.
*/}}
{{- define "binnacle.commonEnv" -}}
{{- $taken := concat (rest .) (list "POD_NAME" "POD_NAMESPACE") }}
{{- $own := list }}
{{- range reverse (first .).Values.extraEnv }}
{{- if not (has .name $taken) }}
{{- $own = prepend $own . }}
{{- $taken = append $taken .name }}
{{- end }}
{{- end }}
{{- with $own }}
{{- toYaml . }}
{{ end -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
{{- end }}

{{- /* Mounts and volumes appended to every pod. */}}
{{- define "binnacle.commonMounts" -}}
- name: tmp
  mountPath: /tmp
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "binnacle.commonVolumes" -}}
- name: tmp
  emptyDir: {}
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- /* (list $ COMPONENT [LABELS]) */}}
{{- define "binnacle.podMetadata" -}}
labels:
  {{- $extraLabels := slice . 2 | first | default dict }}
  {{- include "binnacle.podLabels" . | fromYaml | merge $extraLabels | toYaml | nindent 2 }}
annotations:
  {{- /* The cluster autoscaler does not remove a node whose pods have other emptyDir volumes. */}}
  {{- $evictable := dict "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "tmp" }}
  {{- mergeOverwrite $evictable (first .).Values.podAnnotations | toYaml | nindent 2 }}
{{- end }}

{{- /*
A container's resources, from `resources` or `reconcile.resources`. Empty quantities are omitted.
*/}}
{{- define "binnacle.resources" -}}
{{- $resources := dict }}
{{- range $kind, $amounts := . }}
{{- range $resource, $amount := $amounts }}
{{- if $amount }}
{{- $quantity := include "binnacle.amount" $amount }}
{{- $resources = merge $resources (dict $kind (dict $resource $quantity)) }}
{{- end }}
{{- end }}
{{- end }}
{{- with $resources }}
resources:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /*
The disk space for one copy of a full database, with its WAL and growth beyond the quota.
*/}}
{{- define "binnacle.databaseDisk" -}}
{{- $quotaBytes := include "binnacle.quotaBytes" .Values.storage.quota | float64 -}}
{{ divf $quotaBytes 1048576 | ceil | add 512 }}Mi
{{- end }}

{{- /*
Resources, as JSON, for a pod that stores a database on the node's disk. Some cloud providers give a
pod only the ephemeral storage that it requests. A limit that would evict the pod is raised, with a
warning.
(list $ MINIMUM-DEFAULT-LIMIT)
*/}}
{{- define "binnacle.resourcesWithDisk" -}}
{{- $least := include "binnacle.databaseDisk" (index . 0) }}
{{- $resources := include "binnacle.memberResources" (index . 0) | fromJson }}
{{- if not (hasKey $resources.requests "ephemeral-storage") }}
{{- $_ := set $resources.requests "ephemeral-storage" $least }}
{{- end }}
{{- /* Always set a limit, because a smaller LimitRange default would make the pod invalid. */}}
{{- if not (hasKey $resources.limits "ephemeral-storage") }}
{{- $limit := index . 1 | default $least }}
{{- $request := get $resources.requests "ephemeral-storage" }}
{{- $larger := include "binnacle.exceeds" (list $request $limit)
      | empty | ternary $limit $request }}
{{- $_ := set $resources.limits "ephemeral-storage" $larger }}
{{- end }}
{{- if include "binnacle.exceeds" (list $least (get $resources.limits "ephemeral-storage")) }}
{{- $_ := set $resources.limits "ephemeral-storage" $least }}
{{- end }}
{{- toJson $resources }}
{{- end }}

{{- /*
The volume at /etc/binnacle/tls. Sources are optional and appear once they exist.
(list $ server|peer...)
*/}}
{{- define "binnacle.tlsVolume" -}}
{{- $root := index . 0 }}
name: tls
projected:
  defaultMode: 288 # 0440: readable by the pod's fsGroup
  sources:
    {{- range rest . }}
    {{- $directory := . }}
    - secret:
        name: {{ include "binnacle.tlsSecret" (list $root .) | quote }}
        optional: true
        items:
          {{- range list "tls.crt" "tls.key" "ca.crt" }}
          - key: {{ . | quote }}
            path: {{ $directory }}/{{ . }}
          {{- end }}
    {{- end }}
    # Created by the user: credentials for Binnacle's tools, for when no client certificate
    # identifies them.
    - secret:
        name: {{ include "binnacle.fullname" $root }}-login
        optional: true
        items:
          {{- range list "username" "password" }}
          - key: {{ . }}
            path: login/{{ . }}
          {{- end }}
    {{- range list
          (list "tls" "clients" "clients")
          (list "tls-copy" "policy" "policy-copy")
          (list "tls" "policy" "policy") }}
    - configMap:
        name: {{ include "binnacle.fullname" $root }}-{{ index . 0 }}
        optional: true
        items:
          - key: {{ index . 1 }}.json
            path: {{ index . 2 }}.json
    {{- end }}
{{- end }}
