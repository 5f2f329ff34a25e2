{{- define "binnacle.notes" -}}
{{- $name := include "binnacle.fullname" . }}
{{- $ns := .Release.Namespace }}
{{- $upgrade := printf "helm upgrade %s CHART -n %s --reset-then-reuse-values" .Release.Name $ns }}
{{- $scheme := eq .Values.tls.mode "plain" | ternary "http" "https" }}
{{- $spare := div (sub .Values.members 1) 2 }}
{{- $members := gt (int .Values.members) 1 | ternary "members" "member" }}
{{- $failures := ne (int $spare) 1 | ternary "failures" "failure" }}
The cluster has {{ .Values.members }} {{ $members }} and tolerates {{ $spare }} {{ $failures }}. Clients inside Kubernetes connect to:
  {{ $scheme }}://{{ include "binnacle.host" . }}:2379
{{- if .Values.stopped }}

The cluster is stopped, and keeps its data. To resume it:
  {{ $upgrade }} --set stopped=false
{{- end }}
{{- if hasPrefix "localhost/" (include "binnacle.image" .) }}

image.registry is localhost, so the image must be preloaded on each node. To pull it from a registry instead, push it
(npm run image -- --tag REGISTRY/binnacle:{{ include "binnacle.tag" . }} --push), then run:
  {{ $upgrade }} --set image.registry=REGISTRY
{{- end }}
{{- if include "binnacle.hasBootstrap" . }}

bootstrap.from is set: if no member has data, clients are served only after the restore. Follow it with:
  kubectl -n {{ $ns }} events --for statefulset/{{ $name }} --watch
{{- if and .Release.IsInstall (ne .Values.tls.mode "plain") }}
If the cluster has a new CA, then restart clients that read ca.crt only once, such as etcd's Go client.
{{- end }}
{{- else if and .Release.IsInstall .Values.backup.enabled (not .Values.backup.startEmpty) }}

If no volume has data and a destination has backups of this cluster, the members wait (Event BackupsFound).
Then run `kubectl binnacle restore -n {{ $ns }}`, or set backup.startEmpty.
{{- if include "binnacle.hasSecondary" . }}
If the Event names backup.secondary.destination, add --secondary to that command.
{{- end }}
{{- end }}
{{- if include "binnacle.hasStandby" . }}

standby.from is set: a standby serves no client until it is promoted (docs/tasks/standby.md). To see its role and lag:
  kubectl -n {{ $ns }} exec {{ $name }}-0 -- binnacle doctor
{{- end }}
{{- with .Values.standby.stepDownFor }}

standby.stepDownFor is set: if the token is current, the cluster stops serving clients permanently. Set standby.promote=planned on {{ splitList "@" . | first }}.
{{- end }}

Wait until the cluster serves with this configuration, then check its status:
  kubectl -n {{ $ns }} wait statefulset/{{ $name }} --timeout=10m \
    --for=jsonpath='{.metadata.annotations.binnacle\.dev/applied}'="$(kubectl -n {{ $ns }} get configmap/{{ $name }}-config -o jsonpath='{.metadata.resourceVersion}')"
  kubectl -n {{ $ns }} exec {{ $name }}-0 -- binnacle ctl endpoint status --cluster -w table
  kubectl -n {{ $ns }} exec {{ $name }}-0 -- binnacle ctl put greeting hello
To troubleshoot:
  kubectl -n {{ $ns }} exec {{ $name }}-0 -- binnacle doctor
{{- if ne .Values.tls.mode "plain" }}
{{- $secret := include "binnacle.tlsSecret" (list . "client") }}

{{ if eq .Values.tls.mode "mutual" -}}
Clients must present the certificate in Secret {{ $secret }} and trust its ca.crt:
{{- else -}}
Clients must trust the ca.crt in Secret {{ $secret }}:
{{- end }}
  kubectl -n {{ $ns }} get secret {{ $secret }} -o go-template='{{ "{{range $k, $v := .data}}{{$k}}: {{len $v}} bytes{{\"\\n\"}}{{end}}" }}'
  kubectl -n {{ $ns }} get secret {{ $secret }} -o go-template='{{ "{{index .data \"ca.crt\" | base64decode}}" }}' > ca.crt
{{- if include "binnacle.managesCa" . }}
{{- $next := include "binnacle.usedGeneration" (list . "tls.caGeneration")
      | splitList " " | first | max .Values.tls.caGeneration | add1 }}
To rotate the CA without downtime:
  {{ $upgrade }} --set tls.caGeneration={{ $next }}
After a leak, to disconnect the clients of the old CA instead of waiting for them:
  {{ $upgrade }} --set tls.caGeneration={{ $next }},tls.oldCaIdleMinutes=0
{{- end }}
{{- end }}
{{- if eq .Values.service.type "NodePort" }}

External clients connect to any node, on the node port of Service {{ $name }}:
  kubectl -n {{ $ns }} get service {{ $name }} -o jsonpath='{.spec.ports[0].nodePort}'
{{- else if eq .Values.service.type "LoadBalancer" }}

External clients connect to the load balancer address:
  kubectl -n {{ $ns }} get service {{ $name }} -o jsonpath='{.status.loadBalancer.ingress}'
{{- end }}

To scale without downtime:
  {{ $upgrade }} --set members={{ index (list 3 3 3 5 5 3 3 3 3 3) (int .Values.members) }}
{{- if .Values.backup.enabled }}

Backups run on the schedule {{ .Values.backup.schedule }} (UTC). To take one now and check its status:
  kubectl -n {{ $ns }} create job --from=cronjob/{{ $name }}-backup {{ $name }}-backup-$(date +%s)
  kubectl -n {{ $ns }} get configmap {{ $name }}-backup-status -o jsonpath='{.data.status\.json}'
{{- if include "binnacle.hasSecondary" . }}

Secondary backups run on the schedule {{ .Values.backup.secondary.schedule }} (UTC). To take one now:
  kubectl -n {{ $ns }} create job --from=cronjob/{{ $name }}-secondary {{ $name }}-secondary-$(date +%s)
{{- end }}
{{- else }}

Backups are disabled. To take a verified backup to a volume every six hours:
  {{ $upgrade }} --set backup.enabled=true
{{- end }}
{{- include "binnacle.generationNotes" . }}
{{- with include "binnacle.warnings" . | fromJsonArray }}

Warnings:
{{- range . }}
  - {{ . }}
{{- end }}
{{- end }}
{{- end }}
