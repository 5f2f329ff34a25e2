{{- include "binnacle.defaults" . }}
{{- include "binnacle.check" . }}
{{- $name := include "binnacle.fullname" . }}
{{- $service := .Values.service }}
# DNS names for members, including unready ones, which need them to become ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "binnacle.metadata" (list . (include "binnacle.headless" .) "member") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  # AKS Automatic denies a second Service with the same selector and port.
  selector:
    {{- omit (include "binnacle.selector" . | fromYaml) "app.kubernetes.io/name"
          | toYaml | nindent 4 }}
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
# A single client address that routes to ready members.
apiVersion: v1
kind: Service
metadata:
  {{- include "binnacle.metadata" (list . $name "member" dict $service.annotations) | nindent 2 }}
spec:
  type: {{ $service.type | quote }}
  {{- /*
  Copy the remaining known keys to the spec. A parent chart may add its own keys to this section.
  */}}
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
# One address per member, so that clients outside Kubernetes can fail over between members.
apiVersion: v1
kind: Service
metadata:
  {{- $annotations := dict }}
  {{- range $key, $value := $.Values.memberServices.annotations }}
  {{- $_ := set $annotations $key (replace "%POD%" $pod $value) }}
  {{- end }}
  {{- include "binnacle.metadata" (list $ $pod "member" dict $annotations) | nindent 2 }}
spec:
  type: {{ $.Values.memberServices.type | quote }}
  # Clients do their own load balancing, so an address must reach only its own member.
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
