{{- /* Whether the kit creates the CA, itself or through cert-manager. */}}
{{- define "binnacle.managesCa" -}}
{{- $tls := .Values.tls }}
{{- if or
      (eq $tls.issuer "self")
      (and (eq $tls.issuer "cert-manager") (not $tls.certManager.issuerName)) }}true{{ end }}
{{- end }}

{{- /* Whether the user provides all three Secrets. Without TLS, their names are optional. */}}
{{- define "binnacle.hasProvidedSecrets" -}}
{{- if and
      (eq .Values.tls.issuer "provided")
      (not (has "" (include "binnacle.providedSecrets" . | fromJsonArray))) }}true{{ end }}
{{- end }}

{{- /* The names of the user's Secrets, one for each role, as JSON. */}}
{{- define "binnacle.providedSecrets" -}}
{{- with .Values.tls.provided }}{{ list .serverSecret .peerSecret .clientSecret | toJson }}{{ end }}
{{- end }}

{{- /*
Fields common to all certificates. They renew when a third of the lifetime remains.
(list $ DAYS ROTATIONPOLICY)
*/}}
{{- define "binnacle.certificate" -}}
duration: {{ mul 24 (index . 1) }}h
renewBefore: {{ mul 8 (index . 1) }}h
{{- $values := (first .).Values }}
{{- $labels := dict
      "app.kubernetes.io/name" "binnacle"
      "app.kubernetes.io/instance" (include "binnacle.fullname" (first .))
      "app.kubernetes.io/managed-by" "binnacle" }}
{{- $outlivesRelease := include "binnacle.outlivesRelease" . | fromYaml }}
{{- $annotations := merge $outlivesRelease $values.commonAnnotations }}
{{- /* cert-manager rejects its own annotations in a secretTemplate. */}}
{{- range keys $annotations }}
{{- if hasPrefix "cert-manager.io/" . }}{{ $_ := unset $annotations . }}{{ end }}
{{- end }}
secretTemplate:
  labels:
    {{- $commonLabels := omit $values.commonLabels "app.kubernetes.io/component" }}
    {{- merge $labels $commonLabels | toYaml | nindent 4 }}
  annotations:
    {{- toYaml $annotations | nindent 4 }}
{{- /* The CA keeps its key, and so its key type. */}}
{{- $algorithm := eq (last .) "Never" | ternary "ECDSA" $values.tls.certManager.keyAlgorithm }}
privateKey:
  algorithm: {{ $algorithm }}
  size: {{ eq $algorithm "RSA" | ternary 2048 256 }}
  rotationPolicy: {{ last . }}
{{- end }}

{{- /* A certificate's subject and usages. (list $ server|peer|client) */}}
{{- define "binnacle.subject" -}}
{{- if eq (index . 1) "client" }}
commonName: root
usages: [digital signature, client auth]
{{- else }}
{{- $names := include (printf "binnacle.%sNames" (index . 1)) (index . 0) | fromJsonArray }}
{{- $domains := list }}
{{- $addresses := list }}
{{- range $names }}
{{- if regexMatch "^[0-9.]+$|:" . }}
{{- $addresses = append $addresses . }}
{{- else }}
{{- $domains = append $domains . }}
{{- end }}
{{- end }}
commonName: {{ include "binnacle.fullname" (index . 0) }}-{{ index . 1 }}
usages: [digital signature, server auth, client auth]
dnsNames:
  {{- toYaml $domains | nindent 2 }}
{{- with $addresses }}
ipAddresses:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Service names, pod names and tls.extraSans. */}}
{{- define "binnacle.serverNames" -}}
{{- $name := include "binnacle.fullname" . }}
{{- $space := .Release.Namespace }}
{{- $domain := printf "%s.svc.%s" $space .Values.tls.clusterDomain }}
{{- $services := list
      $name
      (printf "%s.%s" $name $space)
      (printf "%s.%s.svc" $name $space)
      (printf "%s.%s" $name $domain)
      (printf "%s-headless.%s" $name $domain) }}
{{- $pods := include "binnacle.podNames" . | fromJsonArray }}
{{- concat (list "localhost" "127.0.0.1" "::1") $services $pods .Values.tls.extraSans | toJson }}
{{- end }}

{{- /*
The names in the peer certificate. Members check only the common name, but other tools may check
these.
*/}}
{{- define "binnacle.peerNames" -}}
{{- $name := include "binnacle.fullname" . }}
{{- $headless := include "binnacle.headless" . }}
{{- $domain := printf "%s.svc.%s" .Release.Namespace .Values.tls.clusterDomain }}
{{- $pods := list }}
{{- range until 9 }}
{{- $pods = append $pods (printf "%s-%d.%s.%s" $name . $headless $domain) }}
{{- end }}
{{- concat (list "localhost") (include "binnacle.podNames" . | fromJsonArray) $pods | toJson }}
{{- end }}

{{- /*
Short pod names are listed individually, because OpenSSL and Node.js reject a wildcard followed by a
single label.
*/}}
{{- define "binnacle.podNames" -}}
{{- $headless := include "binnacle.headless" . }}
{{- $any := printf "*.%s.%s" $headless .Release.Namespace }}
{{- $names := list }}
{{- range until 9 }}
{{- $names = append $names (printf "%s-%d.%s" (include "binnacle.fullname" $) . $headless) }}
{{- end }}
{{- $wildcards := list
      $any
      (printf "%s.svc" $any)
      (printf "%s.svc.%s" $any .Values.tls.clusterDomain) }}
{{- concat $names $wildcards | toJson }}
{{- end }}
