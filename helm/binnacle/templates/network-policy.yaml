{{- include "binnacle.defaults" . }}
{{- $policy := .Values.networkPolicy }}
{{- if $policy.enabled }}
{{- $ownPods := dict "podSelector" (dict "matchLabels" (dict
      "app.kubernetes.io/name" "binnacle"
      "app.kubernetes.io/instance" (include "binnacle.fullname" .))) }}
{{- /*
The ports of DNS and the API server, which no pod selector can match. OpenShift's DNS pods listen on
5353.
*/}}
{{- $needed := list (dict "port" 53 "protocol" "UDP") (dict "port" 5353 "protocol" "UDP") }}
{{- range list 53 5353 443 6443 }}
{{- $needed = append $needed (dict "port" . "protocol" "TCP") }}
{{- end }}
{{- $egress := concat (list (dict "to" (list $ownPods)) (dict "ports" $needed)) $policy.egress }}
{{- /* The members of a standby read their source's object storage themselves. */}}
{{- $source := (include "binnacle.standbySource" . | fromJson).destination }}
{{- $readsSource := has $source.kind (list "s3" "azure" "gcs") }}
{{- $isClosed := or $policy.egress (and $policy.defaultDeny $readsSource) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "binnacle.metadata" (list . (include "binnacle.fullname" .) "member") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "binnacle.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if $isClosed }}, Egress{{ end }}]
  ingress:
    # Peers: members and Binnacle jobs.
    - from:
        {{- toYaml (list $ownPods) | nindent 8 }}
      ports:
        - port: 2380
          protocol: TCP
    # Clients.
    - ports:
        - port: 2379
          protocol: TCP
      {{- with $policy.clients }}
      from:
        {{- $declared := include "binnacle.clientPeers" $ | fromJsonArray }}
        {{- concat (list $ownPods) . $declared | toYaml | nindent 8 }}
      {{- end }}
    # Metrics and probes.
    - ports:
        - port: 2381
          protocol: TCP
  {{- if $isClosed }}
  egress:
    {{- toYaml $egress | nindent 4 }}
    {{- if $readsSource }}
    {{- include "binnacle.destinationRules" (list $source) | nindent 4 }}
    {{- end }}
  {{- end }}
{{- if $policy.defaultDeny }}
---
# The connections that every pod opens.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- $name := printf "%s-egress" (include "binnacle.fullname" .) }}
  {{- include "binnacle.metadata" (list . $name "member") | nindent 2 }}
spec:
  {{- toYaml $ownPods | nindent 2 }}
  policyTypes: [Egress]
  egress:
    {{- toYaml $egress | nindent 4 }}
{{- if or .Values.backup.enabled (include "binnacle.hasBootstrap" .) }}
{{- $kit := include "binnacle.kit" . | fromJson }}
{{- $backup := $kit.backup | default dict }}
{{- $destinations := list }}
{{- range list $backup $backup.secondary $kit.bootstrap.from }}
{{- $destinations = append $destinations (dig "destination" dict (. | default dict)) }}
{{- end }}
---
# The way to the backup destinations, which members do not need.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- $name := printf "%s-backup" (include "binnacle.fullname" .) }}
  {{- include "binnacle.metadata" (list . $name "backup") | nindent 2 }}
spec:
  {{- toYaml $ownPods | nindent 2 }}
    matchExpressions:
      - key: app.kubernetes.io/component
        operator: In
        values: [backup, archive, bootstrap, bootstrap-secondary]
  policyTypes: [Egress]
  egress:
    {{- include "binnacle.destinationRules" $destinations | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
