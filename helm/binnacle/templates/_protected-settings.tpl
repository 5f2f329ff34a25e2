{{- /*
The protections among etcd's own settings, wherever Bitnami's values pass them: as variables, as
arguments or in a file. See _protections.tpl. Settings are compared by the name of their variable.
(list $ GIVEN)
*/}}
{{- define "binnacle.lostSettings" -}}
{{- $root := first . }}
{{- $given := last . }}
{{- $out := dict "root" $root "given" $given "found" list "kept" list }}
{{- range regexFindAll `"--[a-z0-9-]+` (get $given "extraFlags" | toJson) -1 }}
{{- $_ := set $out "kept" (append $out.kept (include "binnacle.variableOf" .)) }}
{{- end }}
{{- if kindIs "slice" (get $given "extraEnv") }}
{{- range get $given "extraEnv" }}
{{- if kindIs "map" . }}{{ $_ := set $out "kept" (append $out.kept .name) }}{{ end }}
{{- end }}
{{- end }}
{{- include "binnacle.examineVariables" $out }}
{{- range $key := list "args" "command" }}
{{- range regexFindAll `--[a-z0-9-]+(=[^\s"]*)?` (get $given $key | toJson) -1 }}
{{- $flag := regexFind "^[^=]*" . }}
{{- $value := contains "=" . | ternary (trimPrefix (print $flag "=") .) "true" }}
{{- include "binnacle.examineSetting"
      (list $out (printf "%s: %s" $key $flag) (include "binnacle.variableOf" $flag) $value) }}
{{- end }}
{{- end }}
{{- include "binnacle.examineFiles" $out }}
{{- toJson $out.found }}
{{- end }}

{{- /* The variable for a flag or a key of a configuration file. */}}
{{- define "binnacle.variableOf" -}}
ETCD_{{ trimAll `"-` . | replace "-" "_" | upper }}
{{- end }}

{{- /* (list OUT WHERE MESSAGE) */}}
{{- define "binnacle.loseSetting" -}}
{{- $_ := set (first .) "found" (append (first .).found (join ": " (rest .))) }}
{{- end }}

{{- define "binnacle.examineVariables" -}}
{{- $out := . }}
{{- $variables := get .given "extraEnvVars" | default list }}
{{- if kindIs "slice" $variables }}
{{- range $variables }}
{{- $value := .valueFrom | empty | ternary (get . "value") "unknown" }}
{{- include "binnacle.examineSetting"
      (list $out (print "extraEnvVars: " .name) (toString .name) $value) }}
{{- end }}
{{- else }}
{{- include "binnacle.loseSetting" (list $out "extraEnvVars"
      "is not a list, so it cannot be checked for security settings; write it as a list, or move its variables to extraEnv") }}
{{- end }}
{{- range $key, $kind := dict "extraEnvVarsCM" "ConfigMap" "extraEnvVarsSecret" "Secret" }}
{{- with $name := get $out.given $key | toString }}
{{- $object := and
      (regexMatch "^[a-z0-9.-]+$" $name) (lookup "v1" $kind $out.root.Release.Namespace $name) }}
{{- if $object }}
{{- range $variable, $value := $object.data }}
{{- $text := eq $kind "Secret" | ternary (b64dec $value) $value }}
{{- include "binnacle.examineSetting" (list $out (printf "%s: %s" $key $variable) $variable $text) }}
{{- end }}
{{- else if not (regexMatch
      (printf `KeyRef":\{[^{}]*"name":"%s"` (regexQuoteMeta $name))
      (get $out.given "extraEnv" | toJson)) }}
{{- include "binnacle.loseSetting" (list $out $key (printf
      "is not applied, and the %s cannot be read to check it for security settings; add its variables to extraEnv with valueFrom, or unset it"
      $kind)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "binnacle.noConfigurationFile" -}}
this chart reads no configuration file, so its security settings would be lost; move the settings to tls and extraFlags, and unset it
{{- end }}

{{- /* A file that is not valid YAML parses to the key Error, which nothing keeps. */}}
{{- define "binnacle.examineFiles" -}}
{{- $keys := list }}
{{- with get .given "configuration" }}
{{- $text := kindIs "string" . | ternary . (toYaml .) }}
{{- range keys (fromYaml $text) }}
{{- if not (has (include "binnacle.variableOf" .) $.kept) }}{{ $keys = list "configuration" }}{{ end }}
{{- end }}
{{- end }}
{{- if get .given "existingConfigmap" }}{{ $keys = append $keys "existingConfigmap" }}{{ end }}
{{- range $keys }}
{{- include "binnacle.loseSetting" (list $ . (include "binnacle.noConfigurationFile" $)) }}
{{- end }}
{{- end }}

{{- /* (list OUT WHERE VARIABLE VALUE) */}}
{{- define "binnacle.examineSetting" -}}
{{- $out := first . }}
{{- $name := index . 2 }}
{{- $value := kindIs "invalid" (last .) | ternary "" (last . | toString | lower) }}
{{- $advice := "" }}
{{- if or
      (and $value (hasPrefix "ETCD_ROOT_PASSWORD" $name))
      (and (eq $name "ALLOW_NONE_AUTHENTICATION") (not (has $value (list "yes" "true" "1")))) }}
{{- if not (include "binnacle.isTakenOver" $out.root) }}
{{- $advice = include "binnacle.noUsers" $out.root }}
{{- end }}
{{- else if or (has $value (list "" "false" "0")) (not (hasPrefix "ETCD_" $name)) }}
{{- else if hasSuffix "_CRL_FILE" $name }}
{{- $advice = "this chart has no revocation lists, so revoked certificates would be accepted; replace the CA that issued them, and unset it" }}
{{- else if eq $name "ETCD_CONFIG_FILE" }}
{{- $advice = include "binnacle.noConfigurationFile" $out.root }}
{{- else if regexMatch "_((CERT|KEY|CA)_FILE|CERT_AUTH|AUTO_TLS|ALLOWED_CN)$" $name }}
{{- $isMutual := eq (($out.root.Values.tls).mode | default "mutual" | toString) "mutual" }}
{{- $isProvided := eq (get $out.given "tls.issuer" | toString) "provided" }}
{{- if not (or (get $out.given "tls.mode") (and $isMutual $isProvided)) }}
{{- $advice = "this chart manages TLS; set tls.mode, and for your own certificates tls.issuer: provided and tls.provided" }}
{{- end }}
{{- else if regexMatch
      "_(CIPHER_SUITES|TLS_M.._VERSION|ALLOWED_HOSTNAME|CORS|HOST_WHITELIST|AUTH_TOKEN(_TTL)?|BCRYPT_COST)$"
      $name }}
{{- if not (has $name $out.kept) }}
{{- $advice = "would not be applied; set it in extraEnv or extraFlags, or unset it" }}
{{- end }}
{{- end }}
{{- with $advice }}{{ include "binnacle.loseSetting" (list $out (index $ 1) .) }}{{ end }}
{{- end }}
