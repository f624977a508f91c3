{{- /* The rules that the schema cannot explain well. This file renders nothing. */}}
{{- $name := include "martlet.name" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,47}$" $name) }}
  {{- fail (printf "choose another release name or fullnameOverride: %s must begin with a letter, and have no dot and at most 48 characters" $name) }}
{{- end }}
{{- with .Values.tls }}
  {{- if eq (eq .source "secret") (empty .existingSecret) }}{{ fail "set tls.source=secret and tls.existingSecret together" }}{{ end }}
  {{- if eq (eq .source "cert-manager") (empty .issuerRef.name) }}{{ fail "set tls.source=cert-manager and tls.issuerRef.name together" }}{{ end }}
{{- end }}
{{- if and .Values.auth.users (not .Values.auth.enabled) }}{{ fail "auth.users needs auth.enabled=true" }}{{ end }}
{{- if and .Values.monitoring.alerts (not .Values.monitoring.podMonitor) }}{{ fail "monitoring.alerts needs monitoring.podMonitor=true" }}{{ end }}
{{- with .Values.external }}
  {{- if ne .mode "none" }}
    {{- if not .host }}{{ fail "set external.host to the name that clients dial" }}{{ end }}
    {{- if not (or $.Values.auth.enabled .allowAnonymous) }}
      {{- fail "anybody who reaches the external Service would have full access: set auth.enabled=true, or external.allowAnonymous=true" }}
    {{- end }}
    {{- if and .sourceRanges (ne .type "LoadBalancer") }}{{ fail "external.sourceRanges needs external.type=LoadBalancer" }}{{ end }}
    {{- if and (eq .type "NodePort") (eq (int .port) 9096) }}{{ fail "set external.port to a node port, usually from 30000 to 32767" }}{{ end }}
    {{- if and (eq .mode "single") (contains "{id}" .host) }}{{ fail "{id} in external.host needs external.mode=perNode" }}{{ end }}
    {{- if and (eq .mode "perNode") (ne .type "NodePort") (not (contains "{id}" .host)) }}
      {{- fail "each node needs its own external.host, such as kafka-{id}.example.com" }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with .Values.tieredStorage }}
  {{- if and .url (eq .credentials "keys") (not .existingSecret) }}{{ fail "tieredStorage.credentials=keys needs tieredStorage.existingSecret" }}{{ end }}
{{- end }}
{{- if and .Values.external.tlsSecret (eq .Values.external.mode "none") }}{{ fail "external.tlsSecret needs an external.mode" }}{{ end }}
{{- $declared := list }}
{{- range .Values.topics }}
  {{- if has .name $declared }}{{ fail (printf "topics: %s is declared twice" .name) }}{{ end }}
  {{- $declared = append $declared .name }}
  {{- if gt (int .replicationFactor) (int $.Values.replicas) }}{{ fail (printf "topics: the replicationFactor of %s exceeds replicas" .name) }}{{ end }}
{{- end }}
{{- if eq (int .Values.replicas) 2 }}{{ fail "two nodes survive no failure: set replicas to 1 for development, or to at least 3" }}{{ end }}

{{- /* A node refuses to start with these settings, so an upgrade would leave the first pod down. */}}
{{- $set := dict }}
{{- range $key, $value := include "martlet.settings" . | fromYaml }}
  {{- if $value }}{{ $_ := set $set $key (toString $value) }}{{ end }}
{{- end }}
{{- range .Values.extraEnv }}
  {{- if and (hasPrefix "MARTLET_" .name) (or .value .valueFrom) }}
    {{- $_ := set $set (regexReplaceAll "^MARTLET_(SET_)?" .name "" | lower | replace "_" ".") (.value | default "from a reference") }}
  {{- end }}
{{- end }}
{{- if and (or (get $set "authorizer.class.name") (include "martlet.protections" .)) (get $set "proxy.protocol.listeners") }}
  {{- if not (get $set "proxy.protocol.trusted.addresses") }}
    {{- fail "config: any pod could claim a client's address: list the load balancers in proxy.protocol.trusted.addresses, or set it to * if only they can reach the listener" }}
  {{- end }}
{{- end }}
{{- if and (get $set "super.users") (not (get $set "authorizer.class.name")) }}
  {{- fail "config: super.users protects nothing without ACLs: set auth.enabled=true, or remove super.users" }}
{{- end }}
{{- range list "sasl.enabled.mechanisms" "first-user.name" }}
  {{- if and (not $.Values.auth.enabled) (get $set .) (ne (get $set .) "GSSAPI") }}
    {{- fail (printf "config: %s protects nothing without authentication: set auth.enabled=true, or remove %s" . .) }}
  {{- end }}
{{- end }}

{{- /* Kubernetes would reject this only after the hook has decommissioned nodes. */}}
{{- with dig "metadata" "annotations" "martlet/storage" "" (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
  {{- if ne . (toJson $.Values.storage) }}{{ fail (printf "storage must remain %s: to grow the volumes, edit their claims" .) }}{{ end }}
{{- end }}

{{- /* cert-manager would replace the mounted Secret, whose next CA no hook can know. */}}
{{- if eq .Values.tls.source "cert-manager" }}
  {{- if lookup "v1" "Secret" .Release.Namespace (print $name "-tls") | dig "metadata" "annotations" "meta.helm.sh/release-name" "" }}
    {{- fail "first move the nodes to the issuer's CA with tls.source=secret: see Certificates in docs/reference/helm-chart.md" }}
  {{- end }}
{{- end }}
