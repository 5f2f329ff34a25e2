{{- /*
The resources of backup pods, as in infra/objects/backup-resources.ts. They open a copy of the
database, so their limits are a member's, but they must fit alongside the members.
(list $ COMPONENT)
*/}}
{{- define "binnacle.backupResources" -}}
{{- $root := index . 0 }}
{{- $own := $root.Values.backup.resources }}
{{- $resources := include "binnacle.resourcesWithDisk" (list $root "") | fromJson }}
{{- $requests := $resources.requests }}
{{- $limits := $resources.limits }}
{{- range $name, $amount := $own.limits }}{{ $_ := set $limits $name $amount }}{{ end }}
{{- $ceilings := dict "cpu" "100m" }}
{{- /* The archiver needs a member's memory only while it verifies a base backup. */}}
{{- if eq (index . 1) "archive" }}
{{- $steps := include "binnacle.quotaSteps" (list $root 4) }}
{{- $_ := set $ceilings "memory" (include "binnacle.autoMemory" $steps | fromJson).requests }}
{{- end }}
{{- /* GKE Autopilot rejects a pod that requests more than 10Gi of ephemeral storage. */}}
{{- if not (hasKey $root.Values.resources.requests "ephemeral-storage") }}
{{- $_ := set $ceilings "ephemeral-storage" "10Gi" }}
{{- end }}
{{- range $name, $usual := $ceilings }}
{{- /* A namespace's minimum request is unknown, but the reconciler's request satisfies it. */}}
{{- $least := get $root.Values.reconcile.resources.requests $name }}
{{- $most := include "binnacle.exceeds" (list $least $usual) | empty | ternary $usual $least }}
{{- /* Without a request, Kubernetes reserves the limit. */}}
{{- $reserved := get $requests $name | default (get $limits $name) }}
{{- if include "binnacle.exceeds" (list $reserved $most) }}
{{- $_ := set $requests $name $most }}
{{- end }}
{{- end }}
{{- range $name, $amount := $own.requests }}{{ $_ := set $requests $name $amount }}{{ end }}
{{- range $name, $request := $requests }}
{{- if include "binnacle.exceeds" (list $request (get $limits $name)) }}
{{- if hasKey $own.requests $name }}{{ $_ := set $limits $name $request }}
{{- else }}{{ $_ := set $requests $name (get $limits $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- include "binnacle.resources" $resources }}
{{- end }}
