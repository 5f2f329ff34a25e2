{{- /*
Not empty if the parent chart still includes this chart under another alias. (list $ ALIAS)

Helm names each file's template after its path, and an empty definition never replaces an existing
one. The word at the end of this file is therefore the result if that copy is enabled.
*/}}
{{- define "binnacle.hasSibling" -}}
{{- $root := first . }}
{{- if and (not $root.Chart.IsRoot) (ne (last .) $root.Chart.Name) }}
{{- $file := printf "%s/%s/templates/_sibling.tpl" (dir (dir $root.Template.BasePath)) (last .) }}
{{- tpl (printf "{{ define %q }}{{ end }}{{ include %q . }}" $file $file) $root }}
{{- end }}
{{- end -}}
enabled
