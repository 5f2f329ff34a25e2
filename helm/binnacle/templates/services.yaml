{{- include "binnacle.defaults" . }}
{{- include "binnacle.check" . }}
{{- $name := include "binnacle.fullname" . }}
{{- $service := .Values.service }}
# Names for the members, also while they are not ready: they need them to become so.
apiVersion: v1
kind: Service
metadata:
  {{- include "binnacle.metadata" (list . (include "binnacle.headless" .) "member") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "binnacle.selector" . | nindent 4 }}
  ports:
    - name: client
      port: 2379
      protocol: TCP
      targetPort: client
      {{- with $service.appProtocol }}
      appProtocol: {{ . | quote }}
      {{- end }}
    - name: peer
      port: 2380
      protocol: TCP
      targetPort: peer
    - name: metrics
      port: 2381
      protocol: TCP
      targetPort: metrics
---
# One address for clients, behind which are the members that are ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "binnacle.metadata" (list . $name "member") | nindent 2 }}
  {{- with $service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type | quote }}
  {{- /* Further keys are those of the spec. Charts that have this one as a dependency may have more in the section. */}}
  {{- $known := (.Files.Get "files/rules.json" | fromJson).properties.service.properties }}
  {{- range $key, $value := omit $service "type" "annotations" "nodePort" "appProtocol" }}
  {{- if and $value (hasKey $known $key) }}
  {{- dict $key $value | toYaml | nindent 2 }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "binnacle.selector" . | nindent 4 }}
  ports:
    - name: client
      port: 2379
      protocol: TCP
      targetPort: client
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
      {{- with $service.appProtocol }}
      appProtocol: {{ . | quote }}
      {{- end }}
{{- with .Values.memberServices }}
{{- if .enabled }}
{{- range $index := until (int $.Values.members) }}
{{- $pod := printf "%s-%d" $name $index }}
---
# An address a member, for clients outside Kubernetes: they know all members, and go on when one is away.
apiVersion: v1
kind: Service
metadata:
  {{- include "binnacle.metadata" (list $ $pod "member") | nindent 2 }}
  {{- with $.Values.memberServices.annotations }}
  annotations:
    {{- range $key, $value := . }}
    {{ $key | quote }}: {{ $value | replace "%POD%" $pod | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $.Values.memberServices.type | quote }}
  # Clients spread by themselves: an address has to lead to its member, or to no pod.
  externalTrafficPolicy: Local
  selector:
    {{- include "binnacle.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $pod | quote }}
  ports:
    - name: client
      port: 2379
      protocol: TCP
      targetPort: client
      {{- with $service.appProtocol }}
      appProtocol: {{ . | quote }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
