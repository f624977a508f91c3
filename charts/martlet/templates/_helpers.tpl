{{- define "martlet.name" -}}
{{- /* Every template begins here. */}}
{{- if not (hasKey .Values "allowSecurityDowngrade") }}
  {{- fail "--reuse-values leaves out the new values of this chart: use --reset-then-reuse-values" }}
{{- end }}
{{- .Values.fullnameOverride | default (contains "martlet" .Release.Name | ternary .Release.Name (print .Release.Name "-martlet")) }}
{{- end }}

{{- define "martlet.identity" -}}
app.kubernetes.io/name: martlet
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "martlet.labels" -}}
{{ merge (include "martlet.identity" . | fromYaml) .Values.commonLabels | toYaml }}
{{- end }}

{{/* Selects the nodes, but not the pods of Jobs. */}}
{{- define "martlet.selector" -}}
{{ include "martlet.identity" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* Takes the root context and the suffix of the name. */}}
{{- define "martlet.metadata" -}}
{{- $root := first . -}}
name: {{ include "martlet.name" $root }}{{ last . }}
namespace: {{ $root.Release.Namespace | quote }}
labels: {{- include "martlet.labels" $root | nindent 2 }}
{{- end }}

{{- define "martlet.protocol" -}}
{{ .Values.auth.enabled | ternary "SASL_SSL" "SSL" }}
{{- end }}

{{- define "martlet.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (print (include "martlet.name" .) "-tls") }}
{{- end }}

{{- define "martlet.adminSecret" -}}
{{ .Values.admin.existingSecret | default (print (include "martlet.name" .) "-admin") }}
{{- end }}

{{/* 1 if each node has an external port of its own, otherwise 0. */}}
{{- define "martlet.portStep" -}}
{{ and (eq .Values.external.mode "perNode") (eq .Values.external.type "NodePort") | ternary 1 0 }}
{{- end }}

{{/* The names of the Services that depend on the values, one on each line. */}}
{{- define "martlet.variableServices" -}}
{{- $name := include "martlet.name" . }}
{{- if ne .Values.external.mode "none" }}{{ printf "%s-ext-bootstrap\n" $name }}{{ end }}
{{- range until (int .Values.replicas) }}
  {{- printf "%s-%d\n" $name . }}
  {{- if eq $.Values.external.mode "perNode" }}{{ printf "%s-ext-%d\n" $name . }}{{ end }}
{{- end }}
{{- end }}

{{/* What all pods share. */}}
{{- define "martlet.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* What all containers share. */}}
{{- define "martlet.container" -}}
image: "{{ required "set image.repository to where you have pushed Martlet's image" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
{{- end }}

{{- define "martlet.apiVolume" -}}
- name: api
  projected:
    sources:
      - serviceAccountToken: { path: token, expirationSeconds: 600 }
      - configMap: { name: kube-root-ca.crt }
{{- end }}

{{- define "martlet.bootstrap" -}}
{{ include "martlet.protocol" . }}://{{ include "martlet.name" . }}.{{ .Release.Namespace }}.svc:9092
{{- end }}

{{/* Connects the `martlet` commands of a short-lived pod. */}}
{{- define "martlet.clientEnv" -}}
- { name: MARTLET_TLS_CA, value: /etc/martlet/tls/ca.crt }
- { name: MARTLET_BOOTSTRAP, value: {{ include "martlet.bootstrap" . | quote }} }
{{- if .Values.auth.enabled }}
- { name: MARTLET_USER, value: admin }
- { name: MARTLET_PASSWORD, valueFrom: { secretKeyRef: { name: {{ include "martlet.adminSecret" . }}, key: password } } }
{{- end }}
{{- end }}

{{- define "martlet.users" -}}
{{ range .Values.auth.users }}{{ println .name }}{{ end }}
{{- end }}

{{/* The arguments of `martlet acls add`. Each line is exactly one ACL, so that removing a line affects no other. */}}
{{- define "martlet.acls" -}}
{{- range $user := .Values.auth.users }}
  {{- range $acl := .acls }}
    {{- $resource := "--cluster" }}
    {{- range $key, $name := pick $acl "topic" "group" "transactionalId" "subject" }}
      {{- $resource = printf "--%s=%s" (kebabcase $key) $name }}
    {{- end }}
    {{- if $acl.prefixed }}{{ $resource = print $resource " --prefixed" }}{{ end }}
    {{- range $permission, $operations := pick $acl "allow" "deny" }}
      {{- range $operations }}{{ printf "%s --%s=%s %s\n" $user.name $permission . $resource }}{{ end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* SECRET/KEY for what the release needs and does not create, as JSON. A parent chart may create any of them in the same step. */}}
{{- define "martlet.requiredKeys" -}}
{{- $keys := list }}
{{- with .Values.tls.existingSecret }}{{ $keys = concat $keys (list (print . "/tls.crt") (print . "/tls.key") (print . "/ca.crt")) }}{{ end }}
{{- with .Values.tls.crlSecret }}{{ $keys = append $keys (print . "/crl.pem") }}{{ end }}
{{- with .Values.external.tlsSecret }}{{ $keys = concat $keys (list (print . "/tls.crt") (print . "/tls.key")) }}{{ end }}
{{- with .Values.admin.existingSecret }}
  {{- $keys = append $keys (print . "/token") }}
  {{- if $.Values.auth.enabled }}{{ $keys = append $keys (print . "/password") }}{{ end }}
{{- end }}
{{- range .Values.auth.users }}{{ $keys = append $keys (print .passwordSecret.name "/" .passwordSecret.key) }}{{ end }}
{{- .Chart.IsRoot | ternary (uniq $keys) list | toJson }}
{{- end }}

{{/* The lines that files/hooks/topics.sh reads. */}}
{{- define "martlet.topics" -}}
{{- range .Values.topics }}
  {{- $config := dict }}
  {{- include "martlet.flatten" (list $config "" (.config | default dict)) }}
  {{- with .replicationFactor }}{{ $_ := set $config "replication-factor" . }}{{ end }}
  {{- printf "%s %d" .name (int .partitions) }}
  {{- range $key, $value := $config }}{{ printf " %s=%s" $key (kindIs "string" $value | ternary $value (toJson $value)) }}{{ end }}
  {{- println }}
{{- end }}
{{- end }}

{{/* The generated CAs as JSON, each with its Cert, Key and Suffix. The first is the issuer. All templates must see the same ones. */}}
{{- define "martlet.authorities" -}}
{{- if not (hasKey . "authorities") }}
  {{- $all := list }}
  {{- range eq .Values.tls.source "generated" | ternary .Values.tls.authorities list }}
    {{- $suffix := eq (int .) 1 | ternary "-ca" (printf "-ca-%d" (int .)) }}
    {{- $name := print (include "martlet.name" $) $suffix }}
    {{- $ca := genCAWithKey $name 7300 (genPrivateKey "ecdsa") }}
    {{- with lookup "v1" "Secret" $.Release.Namespace $name }}
      {{- $ca = buildCustomCert (get .data "tls.crt") (get .data "tls.key") }}
    {{- end }}
    {{- $all = append $all (dict "Cert" $ca.Cert "Key" $ca.Key "Suffix" $suffix) }}
  {{- end }}
  {{- $_ := set . "authorities" $all }}
{{- end }}
{{- toJson .authorities }}
{{- end }}

{{- define "martlet.trustBundle" -}}
{{ range include "martlet.authorities" . | fromJsonArray }}{{ .Cert }}{{ end }}
{{- end }}

{{/* The names and IP addresses in the nodes' certificate, as JSON. Nodes know each other as node-ID. */}}
{{- define "martlet.certificateNames" -}}
{{- $name := include "martlet.name" . }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $all := concat (list $name $service (print $service ".svc") (print $service ".svc." .Values.clusterDomain)) .Values.tls.extraNames }}
{{- $all = append $all (replace "{id}" "bootstrap" .Values.external.host) }}
{{- range until (int .Values.replicas) }}
  {{- $all = concat $all (list (printf "node-%d" .) (printf "%s-%d.%s.svc" $name . $.Release.Namespace) (replace "{id}" (toString .) $.Values.external.host)) }}
{{- end }}
{{- $names := dict "dns" list "ips" list }}
{{- range $all | compact | uniq }}
  {{- $kind := regexMatch "^[0-9.]+$|:" . | ternary "ips" "dns" }}
  {{- $_ := set $names $kind (append (get $names $kind) .) }}
{{- end }}
{{- toJson $names }}
{{- end }}
