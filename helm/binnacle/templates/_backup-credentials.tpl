{{- /*
How a pod gets the credentials of its destinations, as in infra/objects/cloud-credentials.ts.
The result is JSON with env, envFrom, volumes, volumeMounts and labels.
(list $ backup|secondary|archive|bootstrap|bootstrap-secondary|standby)
*/}}
{{- define "binnacle.cloudCredentials" -}}
{{- $values := (index . 0).Values }}
{{- $destinations := dict }}
{{- if $values.backup.enabled }}
{{- $_ := set $destinations "backup" $values.backup.destination }}
{{- end }}
{{- if hasSuffix "secondary" (index . 1) }}
{{- $_ := set $destinations "backup" $values.backup.secondary.destination }}
{{- end }}
{{- if eq (index . 1) "bootstrap" }}
{{- $_ := set $destinations "bootstrap" $values.bootstrap.from.destination }}
{{- end }}
{{- if eq (index . 1) "standby" }}
{{- $source := include "binnacle.standbySource" (first .) | fromJson }}
{{- $destinations = dict "standby" $source.destination }}
{{- end }}
{{- $env := list }}
{{- $envFrom := list }}
{{- $volumes := list }}
{{- $mounts := list }}
{{- $labels := dict }}
{{- range $owner, $destination := $destinations }}
{{- /* `binnacle bootstrap` removes the prefix for the restore. */}}
{{- $prefix := eq $owner "bootstrap" | ternary "BOOTSTRAP_" "" }}
{{- $secret := dig $destination.kind "credentialsSecret" "" $destination }}
{{- if not $secret }}
{{- /* Azure's webhook injects the identity only into pods with this label. */}}
{{- if and (eq $destination.kind "azure") (not $envFrom) }}
{{- $_ := set $labels "azure.workload.identity/use" "true" }}
{{- end }}
{{- else if eq $destination.kind "s3" }}
{{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
{{- $reference := dict "secretKeyRef" (dict "name" $secret "key" .) }}
{{- $env = append $env (dict "name" (print $prefix .) "valueFrom" $reference) }}
{{- end }}
{{- else if eq $destination.kind "azure" }}
{{- /* Pass the whole Secret, because each kind of Azure credentials has different variables. */}}
{{- $source := dict "secretRef" (dict "name" $secret) }}
{{- with $prefix }}{{ $_ := set $source "prefix" . }}{{ end }}
{{- $envFrom = append $envFrom $source }}
{{- else }}
{{- $name := printf "%s-gcs" $owner }}
{{- $env = append $env (dict
      "name" (print $prefix "GOOGLE_APPLICATION_CREDENTIALS")
      "value" (printf "/etc/binnacle/%s/key.json" $name)) }}
{{- $volumes = append $volumes (dict
      "name" $name
      "secret" (dict "secretName" $secret "defaultMode" 288)) }}
{{- $mounts = append $mounts (dict
      "name" $name
      "mountPath" (printf "/etc/binnacle/%s" $name)
      "readOnly" true) }}
{{- end }}
{{- end }}
{{- dict "env" $env "envFrom" $envFrom "volumes" $volumes "volumeMounts" $mounts "labels" $labels
      | toJson }}
{{- end }}

{{- /* The egress rules that reach these destinations and their credentials. (list DESTINATION...) */}}
{{- define "binnacle.destinationRules" -}}
{{- $ports := list 443 }}
{{- range $destination := . }}
{{- with dig (toString $destination.kind) "endpoint" "" $destination }}
{{- $defaultPort := hasPrefix "http:" . | ternary 80 443 }}
{{- $port := regexFind ":[0-9]+$" (urlParse .).host | trimPrefix ":" | default $defaultPort }}
{{- $ports = append $ports (int $port) | uniq }}
{{- end }}
{{- end -}}
- ports:
    {{- range $ports }}
    - { port: {{ . }}, protocol: TCP }
    {{- end }}
# Where EKS and GKE give pods their cloud credentials. GKE redirects port 80 to 988.
- to:
    - ipBlock: { cidr: 169.254.0.0/16 }
    - ipBlock: { cidr: "fd00:ec2::23/128" }
  ports:
    - { port: 80, protocol: TCP }
    - { port: 988, protocol: TCP }
{{- end }}
