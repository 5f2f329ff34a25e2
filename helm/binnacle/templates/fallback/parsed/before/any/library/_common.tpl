{{- /*
Parent charts such as APISIX name etcd's Secret with this template of Bitnami's library chart, which
they got through Bitnami's etcd. Helm parses deeper paths first, and the last definition wins. This
file is therefore deeper than the library, even two dependencies below a sibling of this chart.
*/}}
{{- define "common.names.fullname" -}}
{{- if not (.Files.Get "files/parent-values.json") }}
{{- fail (printf
      "the chart %s uses common.names.fullname, which Binnacle defines only for itself; add Bitnami's chart common as a dependency"
      .Chart.Name) }}
{{- end }}
{{- include "binnacle.fullname" . }}
{{- end }}
