{{- include "binnacle.defaults" . }}
{{- $current := include "binnacle.rolloutGate" . }}
{{- $gates := list $current }}
{{- $revision := include "binnacle.revision" . | default "1" }}
{{- /*
Helm does not track objects from a failed upgrade. A leftover gate is adopted here, scaled to zero,
and deleted by the next upgrade.
*/}}
{{- range dig "items" list (lookup "apps/v1" "Deployment" .Release.Namespace "" | default dict) }}
{{- $isGate := hasKey (dig "spec" "selector" "matchLabels" dict .) "binnacle.dev/rollout-gate" }}
{{- $isOwn := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name }}
{{- $isOwn = and
      $isOwn
      (hasPrefix (printf "%s-rollout-" (include "binnacle.fullname" $)) .metadata.name) }}
{{- $isAdopted := eq (dig "metadata" "annotations" "binnacle.dev/revision" "" .) $revision }}
{{- if and $isGate $isOwn (or .spec.replicas $isAdopted) (ne .metadata.name $current) }}
{{- $gates = append $gates .metadata.name }}
{{- end }}
{{- end }}
{{- range $name := $gates }}
{{- $own := dict "binnacle.dev/rollout-gate" $name }}
{{- $annotations := eq $name $current | ternary dict (dict "binnacle.dev/revision" $revision) }}
---
# Makes Helm, Flux and Argo CD wait for the members' rollout. Its pod is never scheduled, so it is
# not ready until the reconciler scales it to zero.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "binnacle.metadata" (list $ $name "rollout" dict $annotations) | nindent 2 }}
spec:
  {{- if ne $name $current }}
  replicas: 0
  {{- end }}
  strategy:
    type: Recreate
  selector:
    matchLabels:
      {{- $selector := include "binnacle.selector" $ | fromYaml }}
      {{- merge (dict "app.kubernetes.io/component" "rollout") $own $selector
            | toYaml | nindent 6 }}
  template:
    metadata:
      {{- include "binnacle.podMetadata" (list $ "rollout" (deepCopy $own)) | nindent 6 }}
    # It never runs, but must pass admission like any other pod.
    spec:
      schedulingGates:
        - name: binnacle.dev/rollout
      {{- include "binnacle.podSpec" (list $ (include "binnacle.fullname" $)) | nindent 6 }}
      containers:
        - {{- include "binnacle.container" (list $ "gate") | nindent 10 }}
          args: [--version]
          env:
            {{- include "binnacle.podEnv" (list $) | nindent 12 }}
          {{- include "binnacle.resources" $.Values.reconcile.resources | nindent 10 }}
          volumeMounts:
            {{- include "binnacle.commonMounts" $ | nindent 12 }}
      volumes:
        {{- include "binnacle.commonVolumes" $ | nindent 8 }}
{{- end }}
