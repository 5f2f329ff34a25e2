{{- define "binnacle.memberContainer" -}}
{{- $source := include "binnacle.sourceAccess" . | fromJson }}
{{- $taken := list . "BINNACLE_TLS_DIR" }}
{{- range $source.env }}{{ $taken = append $taken .name }}{{ end }}
{{- include "binnacle.containerWithoutProbes" (list . "binnacle") }}
args:
  - --discovery-mode=kubernetes
  - --kubernetes-statefulset={{ include "binnacle.fullname" . }}
  - --kubernetes-service={{ include "binnacle.headless" . }}
  - --kubernetes-cluster-domain={{ .Values.tls.clusterDomain }}
  - --data-dir=/var/lib/binnacle/data
  - --tls-dir=/etc/binnacle/tls
  - --backup-status-file=/etc/binnacle/backup/status.json
  - --quota-backend-bytes={{ include "binnacle.quotaBytes" .Values.storage.quota }}
  {{- range list "mode" "retention" }}
  - --auto-compaction-{{ . }}={{ include (printf "binnacle.compaction.%s" .) $ }}
  {{- end }}
  {{- if not .Values.storage.autoDefragment }}
  - --auto-defragment=false
  {{- end }}
  {{- if not .Values.storage.dataCheck }}
  - --data-check=false
  {{- end }}
  {{- with .Values.audit }}
  {{- if .path }}
  - --audit-log-path={{ ternary "-" .path (eq .path "stdout") }}
  - --audit-log-mode={{ .mode }}
  {{- if ne .path "stdout" }}
  - --audit-log-maxbackup={{ int .maxFiles }}
  {{- end }}
  - --audit-policy-file=/etc/binnacle/audit/audit-policy.yaml
  {{- end }}
  {{- end }}
  {{- range .Values.extraFlags }}
  - {{ toJson . }}
  {{- end }}
env:
  {{- include "binnacle.commonEnv" $taken | nindent 2 }}
  - name: BINNACLE_TLS_DIR
    value: /etc/binnacle/tls
  {{- with $source.env }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with $source.envFrom }}
envFrom:
  {{- toYaml . | nindent 2 }}
{{- end }}
ports:
  - name: client
    containerPort: 2379
    protocol: TCP
  - name: peer
    containerPort: 2380
    protocol: TCP
  - name: metrics
    containerPort: 2381
    protocol: TCP
{{- if .Values.storage.ephemeral }}
{{- include "binnacle.resourcesWithDisk" (list . .Values.storage.size)
      | fromJson | include "binnacle.resources" }}
{{- else }}
{{- include "binnacle.memberResources" . | fromJson | include "binnacle.resources" }}
{{- end }}
# Allow 30 minutes per 4 GiB of quota to join or receive certificates. A restart would not help.
startupProbe:
  httpGet:
    path: /probe/startup
    port: 2381
  periodSeconds: 2
  failureThreshold: {{ include "binnacle.quotaSteps" (list . 4) | mul 900 }}
  timeoutSeconds: 2
livenessProbe:
  httpGet:
    path: /probe/live
    port: 2381
  periodSeconds: 10
  failureThreshold: 6
  timeoutSeconds: 5
readinessProbe:
  httpGet:
    path: /probe/ready
    port: 2381
  periodSeconds: 2
  failureThreshold: 2
  timeoutSeconds: 2
volumeMounts:
  - name: data
    mountPath: /var/lib/binnacle
  - name: tls
    mountPath: /etc/binnacle/tls
    readOnly: true
  - name: backup-status
    mountPath: /etc/binnacle/backup
    readOnly: true
  {{- if .Values.audit.path }}
  - name: audit
    mountPath: /etc/binnacle/audit
    readOnly: true
  {{- end }}
  {{- with $source.volumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- include "binnacle.commonMounts" . | nindent 2 }}
{{- end }}

{{- define "binnacle.storageClass" -}}
{{ .Values.storage.class
      | default .Values.global.defaultStorageClass
      | default .Values.global.storageClass
      | default "" }}
{{- end }}

{{- /*
The claim template is immutable, so an existing one is kept and the reconciler expands or replaces
the claims. Tools that render without cluster access (GitOps) set storage.templateSize and
storage.templateClass instead.
*/}}
{{- define "binnacle.claimTemplate" -}}
{{- $size := .Values.storage.templateSize | default .Values.storage.size }}
{{- $class := include "binnacle.storageClass" . }}
{{- if kindIs "string" .Values.storage.templateClass }}
{{- $class = .Values.storage.templateClass }}
{{- end }}
{{- $outlivesRelease := include "binnacle.outlivesRelease" . | fromYaml }}
{{- $annotations := merge $outlivesRelease .Values.storage.annotations }}
{{- $labels := merge (include "binnacle.selector" . | fromYaml) .Values.storage.labels }}
{{- $existing := lookup "apps/v1" "StatefulSet" .Release.Namespace
      (include "binnacle.fullname" .) }}
{{- range dig "spec" "volumeClaimTemplates" list ($existing | default dict) }}
{{- /* The API server stores 1.5Gi as 1536Mi, which `helm diff` would report. */}}
{{- $live := .spec.resources.requests.storage }}
{{- if ne (include "binnacle.quantity" $live) (include "binnacle.quantity" $size) }}
{{- $size = $live }}
{{- end }}
{{- $class = .spec.storageClassName | default "" }}
{{- $annotations = .metadata.annotations }}
{{- $labels = .metadata.labels }}
{{- end }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data
  labels:
    {{- toYaml $labels | nindent 4 }}
  {{- with $annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  accessModes: [ReadWriteOnce]
  volumeMode: Filesystem
  {{- with $class }}
  storageClassName: {{ . | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ $size | quote }}
{{- end }}
