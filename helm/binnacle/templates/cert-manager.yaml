{{- include "binnacle.defaults" . }}
{{- $tls := .Values.tls }}
{{- $name := include "binnacle.fullname" . }}
{{- $ca := printf "%s-ca" $name }}
{{- $issuer := dict
      "name" $tls.certManager.issuerName
      "kind" $tls.certManager.issuerKind
      "group" $tls.certManager.issuerGroup }}
{{- if eq $tls.issuer "cert-manager" }}
{{- if not $tls.certManager.issuerName }}
{{- $issuer = dict "name" $ca "kind" "Issuer" "group" "cert-manager.io" }}
# A self-signed CA and an Issuer that signs with it.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "binnacle.metadata" (list . (printf "%s-selfsigned" $ca) "member") | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "binnacle.metadata" (list . $ca "member") | nindent 2 }}
spec:
  secretName: {{ $ca | quote }}
  commonName: {{ $name }} CA
  isCA: true
  usages: [cert sign, crl sign, digital signature]
  {{- /* Keep the key on renewal. For a new one, the reconciler deletes the Secret. */}}
  {{- include "binnacle.certificate" (list $ $tls.caLifetimeDays "Never") | nindent 2 }}
  issuerRef:
    name: {{ $ca }}-selfsigned
    kind: Issuer
    group: cert-manager.io
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "binnacle.metadata" (list . $ca "member") | nindent 2 }}
spec:
  ca:
    secretName: {{ $ca | quote }}
---
{{- end }}
{{- range list "server" "peer" "client" "probe" }}
{{- /* The probe has the server's subject, which the issuer's policy already allows. */}}
{{- $role := eq . "probe" | ternary "server" . }}
{{- $subject := include "binnacle.subject" (list $ $role) | fromYaml }}
---
{{- if eq . "probe" }}
# Reissued in each run of the reconciler, to show which CA the issuer signs with.
{{- else }}
# The reconciler copies it to the Secret that pods mount, once its CA is trusted.
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "binnacle.metadata" (list $ (printf "%s-%s-tls" $name .) "member") | nindent 2 }}
spec:
  secretName: {{ $name }}-{{ . }}-issued
  {{- toYaml $subject | nindent 2 }}
  {{- include "binnacle.certificate" (list $ $tls.certificateLifetimeDays "Always") | nindent 2 }}
  issuerRef:
    {{- toYaml $issuer | nindent 4 }}
{{- end }}
{{- range eq $tls.mode "mutual" | ternary (include "binnacle.clients" . | fromJsonArray) list }}
{{- $secret := printf "%s-client-%s-tls" $name .name }}
{{- $generation := int .credentialGeneration }}
---
# Issued here, where the issuer is. The reconciler copies it to the client's Secret.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "binnacle.metadata" (list $ $secret "member") | nindent 2 }}
spec:
  secretName: {{ $secret | quote }}
  commonName: {{ eq $generation 1 | ternary .name (printf "%s.%d" .name $generation) | quote }}
  usages: [digital signature, client auth]
  {{- include "binnacle.certificate" (list $ $tls.certificateLifetimeDays "Always") | nindent 2 }}
  issuerRef:
    {{- toYaml $issuer | nindent 4 }}
{{- end }}
{{- end }}
