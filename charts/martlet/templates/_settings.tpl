{{/* Takes a target, a prefix and a map, and joins nested keys with dots. `--set config.super.users=...` produces nested keys. */}}
{{- define "martlet.flatten" -}}
{{- range $key, $value := last . }}
  {{- $name := print (index $ 1) $key }}
  {{- if kindIs "map" $value }}
    {{- include "martlet.flatten" (list (first $) (print $name ".") $value) }}
  {{- else if hasKey (first $) $name }}
    {{- fail (printf "config: %s is set twice, with dots and as nested keys" $name) }}
  {{- else }}
    {{- $_ := set (first $) $name $value }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The settings that follow from the values. Scaling changes none, so it restarts no node. start.sh gives later pods more peers. */}}
{{- define "martlet.ownSettings" -}}
{{- $config := dict }}
{{- include "martlet.flatten" (list $config "" .Values.config) }}
{{- $protocol := include "martlet.protocol" . -}}
data-dir: /var/lib/martlet/data
peers:
  {{- range until (min 3 .Values.replicas | int) }}
  - {{ . }}@{{ include "martlet.name" $ }}-{{ . }}.{{ $.Release.Namespace }}.svc:9094
  {{- end }}
peer-listen: 0.0.0.0:9094
admin-listen: 0.0.0.0:9095
admin.token-file: /etc/martlet/admin/token
tls.certificate: /etc/martlet/tls/tls.crt
tls.key: /etc/martlet/tls/tls.key
tls.ca: /etc/martlet/tls/ca.crt
{{- if .Values.tls.crlSecret }}
tls.crl: /etc/martlet/crl/crl.pem
{{- end }}
listen: INTERNAL://0.0.0.0:9092{{ if ne .Values.external.mode "none" }},EXTERNAL://0.0.0.0:9096{{ end }}
listener.security.protocol.map: INTERNAL:{{ $protocol }},EXTERNAL:{{ $protocol }}
{{- if .Values.external.tlsSecret }}
listener.name.external.tls.certificate: /etc/martlet/external-tls/tls.crt
listener.name.external.tls.key: /etc/martlet/external-tls/tls.key
{{- end }}
{{- if .Values.schemaRegistry }}
schema-registry.listen: 0.0.0.0:8081
schema-registry.listener: INTERNAL
{{- end }}
{{- if eq .Values.external.mode "single" }}
single.address.listeners: EXTERNAL
{{- end }}
{{- if .Values.auth.enabled }}
authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users: {{ list "User:admin" (get $config "super.users") | compact | join ";" | quote }}
first-user.name: admin
first-user.password-file: /etc/martlet/admin/password
{{- end }}
{{- if .Values.tieredStorage.url }}
archive: {{ quote .Values.tieredStorage.url }}
{{- range $key, $value := pick .Values.tieredStorage "endpoint" "region" "credentials" }}
{{- if $value }}
archive.{{ $key }}: {{ quote $value }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "martlet.settings" -}}
{{- $config := dict }}
{{- include "martlet.flatten" (list $config "" .Values.config) }}
{{- $own := include "martlet.ownSettings" . | fromYaml }}
{{- range keys (omit $config "super.users") }}
  {{- if or (hasKey $own .) (has . (list "node.id" "broker.id" "advertised" "advertised.listeners" "listeners" "log.dirs" "peer-advertised" "expected-nodes")) }}
    {{- fail (printf "config: remove %s, which the chart sets" .) }}
  {{- end }}
{{- end }}
{{- /* The nodes need no `cluster init`: start.sh lets them bootstrap only if every pod has shown that it is empty. */}}
{{- merge $own $config (dict "join-only" "false") | toYaml }}
{{- end }}

{{/* What the nodes demand of clients, one on each line. The cluster must agree before its nodes drop one of these. */}}
{{- define "martlet.protections" -}}
{{- $settings := include "martlet.settings" . | fromYaml }}
{{- if .Values.auth.enabled }}{{ println "SASL" }}{{ end }}
{{- if and (get $settings "authorizer.class.name") (ne (get $settings "authorizer.trial" | toString | lower) "true") }}{{ println "ACLs" }}{{ end }}
{{- range $key, $value := $settings }}
  {{- if and (hasSuffix "ssl.client.auth" $key) (eq (toString $value | lower) "required") }}{{ println $key }}{{ end }}
{{- end }}
{{- end }}
