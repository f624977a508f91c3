{{- define "martlet.name" -}}
{{ contains "martlet" .Release.Name | ternary .Release.Name (print .Release.Name "-martlet") }}
{{- end }}

{{- define "martlet.labels" -}}
app.kubernetes.io/name: martlet
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Selects the nodes, but not the pods of Jobs. */}}
{{- define "martlet.selector" -}}
{{ include "martlet.labels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* Takes the root context and the suffix of the name. It ends with the labels, so the caller can add more. */}}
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

{{/* Connects `martlet` commands to the running release. */}}
{{- define "martlet.clientEnv" -}}
- { name: MARTLET_TLS_CA, value: /etc/martlet/tls/ca.crt }
- name: MARTLET_BOOTSTRAP
  valueFrom: { configMapKeyRef: { name: {{ include "martlet.name" . }}, key: bootstrap, optional: true } }
- name: MARTLET_USER
  valueFrom: { configMapKeyRef: { name: {{ include "martlet.name" . }}, key: user, optional: true } }
- name: MARTLET_PASSWORD
  valueFrom: { secretKeyRef: { name: {{ include "martlet.adminSecret" . }}, key: password, optional: true } }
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
