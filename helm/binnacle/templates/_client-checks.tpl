{{- /* Mirrors node/src/operations/cluster-config/client-checks.ts. */}}
{{- define "binnacle.checkClients" -}}
{{- $found := list }}
{{- $earlier := list }}
{{- range $client := include "binnacle.clients" . | fromJsonArray }}
{{- $own := list }}
{{- range list "Identity" "Permissions" "Secret" "Namespace" }}
{{- $check := printf "binnacle.checkClient%s" . }}
{{- $own = concat $own (include $check (list $ $client) | fromJsonArray) }}
{{- end }}
{{- range $earlier }}
{{- $own = concat $own (include "binnacle.checkClientPair" (list $ $client .) | fromJsonArray) }}
{{- end }}
{{- range $own }}{{ $found = append $found (printf "clients.%s%s" $client.name .) }}{{ end }}
{{- $earlier = append $earlier $client }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /*
The checks of one client each take (list $ CLIENT), and return messages that start with a path below
the client.
*/}}
{{- define "binnacle.checkClientIdentity" -}}
{{- $tls := (first .).Values.tls }}
{{- $client := last . }}
{{- $reserved := printf
      "^(binnacle-managed|binnacle-compaction|%s-(server|peer)|root|m[0-9]+)$"
      (include "binnacle.fullname" (first .) | regexQuoteMeta) }}
{{- $found := list }}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$" $client.name) }}
{{- $found = append $found
      ": the name must be at most 40 lowercase letters, digits and dashes, and start with a letter" }}
{{- end }}
{{- if regexMatch $reserved $client.name }}
{{- $found = append $found ": the name is reserved; choose another name" }}
{{- end }}
{{- if and (eq $tls.issuer "provided") (eq $tls.mode "mutual") (not $client.commonName) }}
{{- $found = append $found
      ".commonName: is required with tls.issuer: provided; set it to the common name of the client's certificate" }}
{{- end }}
{{- if and (ne $tls.issuer "provided") $client.commonName }}
{{- $found = append $found ".commonName: has no effect unless tls.issuer is provided; remove it" }}
{{- end }}
{{- if regexMatch $reserved $client.commonName }}
{{- $found = append $found
      ".commonName: the name is reserved; issue the certificate with another common name" }}
{{- end }}
{{- if and $client.commonName (ne (int $client.credentialGeneration) 1) }}
{{- $found = append $found
      ".credentialGeneration: has no effect with commonName; to revoke a certificate, change commonName" }}
{{- end }}
{{- if and $client.compacts (ne $tls.mode "mutual") }}
{{- $found = append $found
      ".kubernetesApiServer: requires tls.mode: mutual, because kube-apiserver cannot log in with a password" }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- define "binnacle.checkClientPermissions" -}}
{{- $client := last . }}
{{- $all := $client.permissions }}
{{- $found := list }}
{{- if not $all }}
{{- $found = append $found
      ".permissions: is empty; add an entry, for example {prefix: /shop/, access: readwrite}" }}
{{- end }}
{{- if and
      (or $client.limits.keys $client.limits.storedBytes)
      (not (include "binnacle.quotaPrefixes" $client | fromJsonArray)) }}
{{- $found = append $found
      ".limits: keys and storedBytes apply to prefixes that the client can write, and it has none" }}
{{- end }}
{{- range $index, $permission := $all }}
{{- $message := include "binnacle.rangeProblem" $permission }}
{{- range $before := until $index }}
{{- $other := index $all $before }}
{{- if and
      (not $message)
      (not (include "binnacle.rangeProblem" $other))
      (include "binnacle.overlap" (list $permission $other)) }}
{{- $message = printf "overlaps permissions.%d; list each key only once" $before }}
{{- end }}
{{- end }}
{{- $path := and $client.compacts (eq (add1 $index | int) (len $all))
      | ternary ".kubernetesApiServer.prefix" (printf ".permissions.%d" $index) }}
{{- with $message }}{{ $found = append $found (printf "%s: %s" $path .) }}{{ end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- define "binnacle.rangeProblem" -}}
{{- $start := .prefix | default .key | default "" }}
{{- if hasKey . "prefix"
      | ternary (or (hasKey . "key") (hasKey . "rangeEnd")) (not (hasKey . "key")) -}}
must have either prefix, key, or key and rangeEnd
{{- else if not $start -}}
the prefix or key is empty; a client that needs all keys can use root
{{- else if hasPrefix "_binnacle/" $start -}}
keys under _binnacle/ are reserved
{{- else if and (hasKey . "rangeEnd") (le .rangeEnd $start) -}}
the range is empty; rangeEnd must sort after key
{{- end }}
{{- end }}

{{- /*
Non-empty if two valid permissions share a key. UTF-8 has no byte 0xff, so it ends a prefix.
(list ONE OTHER)
*/}}
{{- define "binnacle.overlap" -}}
{{- $starts := list }}
{{- $ends := list }}
{{- range . }}
{{- $start := .prefix | default .key }}
{{- $starts = append $starts $start }}
{{- $suffix := hasKey . "prefix" | ternary "\xff" "\x00" }}
{{- $ends = append $ends (.rangeEnd | default (print $start $suffix)) }}
{{- end }}
{{- if and (lt (first $starts) (last $ends)) (lt (last $starts) (first $ends)) }}true{{ end }}
{{- end }}

{{- /* The prefixes that a client's quotas apply to. */}}
{{- define "binnacle.quotaPrefixes" -}}
{{- $prefixes := list }}
{{- if or .limits.keys .limits.storedBytes }}
{{- range .permissions }}
{{- if and (hasKey . "prefix") (ne .access "read") }}
{{- $prefixes = append $prefixes .prefix }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $prefixes }}
{{- end }}

{{- define "binnacle.checkClientSecret" -}}
{{- $root := first . }}
{{- $secret := (last .).secret }}
{{- $name := include "binnacle.fullname" $root }}
{{- $own := include "binnacle.providedSecrets" $root | fromJsonArray }}
{{- range list
      "ca" "server-tls" "peer-tls" "client-tls" "login" "clients"
      "server-issued" "peer-issued" "client-issued" "probe-issued"
      "server-active" "peer-active" "client-active" }}
{{- $own = append $own (printf "%s-%s" $name .) }}
{{- end }}
{{- range keys $root.Values.clients }}
{{- $own = append $own (printf "%s-client-%s-tls" $name .) }}
{{- $own = append $own (printf "%s-client-%s-reissued" $name .) }}
{{- end }}
{{- $found := list }}
{{- if has $secret.name $own }}
{{- $found = append $found (printf
      ".secret.name: the cluster uses the name %s for its own Secret; choose another name"
      $secret.name) }}
{{- end }}
{{- $items := dict }}
{{- range $item := list "ca" "certificate" "key" "endpoints" "username" "password" }}
{{- $key := get $secret.keys $item }}
{{- with get $items $key }}
{{- $found = append $found (printf
      ".secret.keys.%s: is also the key of %s; choose another name"
      $item .) }}
{{- else }}
{{- $_ := set $items $key $item }}
{{- end }}
{{- if hasPrefix "ETCDCTL_" $key }}
{{- $found = append $found (printf
      ".secret.keys.%s: names that start with ETCDCTL_ are reserved; the Secret already has them"
      $item) }}
{{- end }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /* An upgrade only warns, because one client's deleted namespace must not block it. */}}
{{- define "binnacle.checkClientNamespace" -}}
{{- $found := list }}
{{- if and (first .).Release.IsInstall (include "binnacle.lacksNamespace" .) }}
{{- $found = append $found (printf
      ".namespace: the namespace %s does not exist; create it first"
      (last .).namespace) }}
{{- end }}
{{- toJson $found }}
{{- end }}

{{- /* (list $ CLIENT EARLIER-CLIENT) */}}
{{- define "binnacle.checkClientPair" -}}
{{- $namespace := (first .).Release.Namespace }}
{{- $client := index . 1 }}
{{- $other := last . }}
{{- $found := list }}
{{- if and
      (eq ($client.namespace | default $namespace) ($other.namespace | default $namespace))
      (eq $client.secret.name $other.secret.name) }}
{{- $found = append $found (printf
      ".secret.name: is also the Secret of client %s; give each client its own"
      $other.name) }}
{{- end }}
{{- if and $client.commonName (eq $client.commonName $other.commonName) }}
{{- $found = append $found (printf
      ".commonName: is also the common name of client %s; give each client its own"
      $other.name) }}
{{- end }}
{{- if and
      $client.compacts
      $other.compacts
      (include "binnacle.overlap" (list (last $client.permissions) (last $other.permissions))) }}
{{- $found = append $found (printf
      ".kubernetesApiServer.prefix: overlaps the prefix of client %s; give each API server its own"
      $other.name) }}
{{- end }}
{{- $others := include "binnacle.quotaPrefixes" $other | fromJsonArray }}
{{- range include "binnacle.quotaPrefixes" $client | fromJsonArray }}
{{- if has . $others }}
{{- $found = append $found (printf
      ".limits: client %s sets a quota on the same prefix; keep only one"
      $other.name) }}
{{- end }}
{{- end }}
{{- uniq $found | toJson }}
{{- end }}
