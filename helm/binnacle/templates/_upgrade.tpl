{{- /*
Rejects a rolling update from a release before 0.10.0, as infra/components/upgrade-guard.ts does.
Pods are read by name, because the user who deploys may be unable to list them.
*/}}
{{- define "binnacle.checkUpgrade" -}}
{{- $unsupported := "^0[.][1-9][.]0\\b" }}
{{- $name := include "binnacle.fullname" . }}
{{- with $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $installer := dig "metadata" "labels" "app.kubernetes.io/version" "" $set }}
{{- $version := regexFind $unsupported $installer }}
{{- $deployed := "" }}
{{- range dig "spec" "template" "spec" "containers" list $set }}
{{- if eq .name "binnacle" }}{{ $deployed = .image }}{{ end }}
{{- end }}
{{- $isRunning := gt (dig "spec" "replicas" 0 $set | int) 0 }}
{{- range until 10 }}
{{- range lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .)
      | default dict | dig "spec" "containers" list }}
{{- if eq .name "binnacle" }}
{{- $isRunning = true }}
{{- /* Users choose their own tags, so one counts only in an unfinished upgrade to 0.10.0. */}}
{{- if and (eq $installer "0.10.0") (ne .image $deployed) }}
{{- $tag := splitList "@" .image | first | splitList ":" | last }}
{{- $version = regexFind $unsupported $tag | default $version }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if and $version (or $isRunning (not $.Values.stopped)) }}
{{- $orStop := printf
      " Or stop all members for the upgrade: run `kubectl scale statefulset/%s -n %s --replicas=0`, wait until their pods are gone, upgrade with stopped: true, and then set stopped: false."
      $name $.Release.Namespace }}
{{- fail (printf
      "Cannot upgrade cluster %s from %s: a rolling upgrade requires 0.10.0 or later. Upgrade to 0.10.0 first, and wait until all members run it.%s"
      $name $version (dig "spec" "volumeClaimTemplates" list $set | empty | ternary "" $orStop)) }}
{{- end }}
{{- end }}
{{- end }}
