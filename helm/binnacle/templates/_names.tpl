{{- /* The prefix of all resource names. */}}
{{- define "binnacle.fullname" -}}
{{- $shared := .Values.name | default "" }}
{{- /*
With Bitnami-style values, a `name` equal to the chart name only names the dependency, as in the
Milvus chart.
*/}}
{{- if and (hasKey .Values "replicaCount") (eq $shared .Chart.Name) }}{{ $shared = "" }}{{ end }}
{{- $override := .Values.fullnameOverride | default $shared }}
{{- if $override }}{{ $override }}
{{- else }}
{{- $chart := .Values.nameOverride | default .Chart.Name }}
{{- if contains $chart .Release.Name }}{{ .Release.Name }}
{{- else }}{{ printf "%s-%s" .Release.Name $chart }}
{{- end }}
{{- end }}
{{- end }}

{{- define "binnacle.headless" -}}
{{ include "binnacle.fullname" . }}-headless
{{- end }}

{{- /* The selector of the Services and the StatefulSet. Must never change. */}}
{{- define "binnacle.selector" -}}
app.kubernetes.io/name: binnacle
app.kubernetes.io/instance: {{ include "binnacle.fullname" . | quote }}
app.kubernetes.io/component: member
{{- end }}

{{- /* Pod labels. Changing them restarts the members. (list $ COMPONENT) */}}
{{- define "binnacle.podLabels" -}}
{{- $root := index . 0 }}
{{- $labels := dict
      "app.kubernetes.io/name" "binnacle"
      "app.kubernetes.io/instance" (include "binnacle.fullname" $root)
      "app.kubernetes.io/component" (index . 1)
      "app.kubernetes.io/part-of" "binnacle" }}
{{- merge $labels $root.Values.commonLabels | toYaml }}
{{- end }}

{{- /* Metadata common to all objects. (list $ NAME COMPONENT [LABELS [ANNOTATIONS]]) */}}
{{- define "binnacle.metadata" -}}
{{- $root := index . 0 }}
{{- $labels := include "binnacle.podLabels" (list $root (index . 2)) | fromYaml }}
{{- $_ := set $labels "app.kubernetes.io/version" $root.Chart.AppVersion }}
{{- $_ := set $labels "app.kubernetes.io/managed-by" $root.Release.Service }}
{{- $chartVersion := $root.Chart.Version | replace "+" "_" }}
{{- $_ := set $labels "helm.sh/chart" (printf "%s-%s" $root.Chart.Name $chartVersion) }}
{{- $own := concat (slice . 3) (list dict dict) }}
{{- $labels = mergeOverwrite $labels (index $own 0) }}
name: {{ index . 1 | quote }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- toYaml $labels | nindent 2 }}
{{- with mergeOverwrite dict $root.Values.commonAnnotations (index $own 1) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /*
Annotations for objects that hold data. They carry the release's label, so Argo CD would otherwise
delete them when it prunes or when the Application is deleted.
*/}}
{{- define "binnacle.outlivesRelease" -}}
argocd.argoproj.io/sync-options: Prune=false,Delete=false
argocd.argoproj.io/compare-options: IgnoreExtraneous
{{- end }}

{{- define "binnacle.host" -}}
{{ include "binnacle.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.tls.clusterDomain }}
{{- end }}

{{- /*
The name of a TLS Secret that pods mount. The reconciler writes it, so it must not be the user's.
(list $ server|peer|client)
*/}}
{{- define "binnacle.tlsSecret" -}}
{{- $root := index . 0 }}
{{- $tls := $root.Values.tls }}
{{- $prefix := printf "%s-%s" (include "binnacle.fullname" $root) (index . 1) }}
{{- $isTaken := and
      (eq $tls.issuer "provided")
      (has (printf "%s-tls" $prefix) (include "binnacle.providedSecrets" $root | fromJsonArray)) }}
{{- printf "%s-%s" $prefix (ternary "active" "tls" $isTaken) }}
{{- end }}

{{- /* Renders an extraDeploy entry. Only strings are treated as templates. (list $ OBJECT) */}}
{{- define "binnacle.rendered" -}}
{{- $object := index . 1 }}
{{- if kindIs "string" $object }}{{ tpl $object (index . 0) }}
{{- else }}{{ toYaml $object }}
{{- end }}
{{- end }}
