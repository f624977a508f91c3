{{/* The metadata and the spec of a hook's pod. Takes the root context and the hook's name. */}}
{{- define "martlet.hookPod" -}}
{{- $pod := include "martlet.plainHookPod" . | fromYaml }}
{{- include "martlet.override" (list $pod (first .).Values.jobTemplate) }}
{{- toYaml $pod }}
{{- end }}

{{- define "martlet.plainHookPod" -}}
{{- $hook := last . }}
{{- with first . }}
{{- $runsFirst := has $hook (list "prepare" "rollback") }}
{{- $usesAPI := or $runsFirst (eq $hook "configure") }}
{{- $hasPasswords := and (eq $hook "configure") .Values.auth.users }}
{{- $required := $runsFirst | ternary (include "martlet.requiredKeys" . | fromJsonArray) list }}
{{- $script := "" }}
{{- if $usesAPI }}
  {{- range $path, $_ := .Files.Glob "files/hooks/*.sh" }}{{ $script = print $script ((first $).Files.Get $path) }}{{ end }}
{{- end }}
{{- $script = print $script (.Files.Get (printf "files/%s.sh" ($runsFirst | ternary "prepare" $hook))) }}
{{- $component := dict "app.kubernetes.io/component" ($usesAPI | ternary "hook" $hook) }}
metadata:
  labels: {{ merge $component (include "martlet.identity" . | fromYaml) .Values.jobLabels .Values.commonLabels | toJson }}
  annotations: {{ toJson .Values.jobAnnotations }}
spec:
  {{- include "martlet.pod" . | nindent 2 }}
  restartPolicy: Never
  # A shell ignores SIGTERM when it is the first process.
  terminationGracePeriodSeconds: 1
  {{- if $usesAPI }}
  serviceAccountName: {{ include "martlet.name" . }}-hooks
  {{- end }}
  containers:
    - name: martlet
      {{- include "martlet.container" . | nindent 6 }}
      command: [bash, -c, {{ toJson $script }}]
      resources: {{ toJson .Values.jobResources }}
      {{- if ne $hook "pull-image" }}
      env:
        - { name: REPLICAS, value: {{ quote .Values.replicas }} }
        {{- if $usesAPI }}
        - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        {{- range $name, $value := include "martlet.wanted" $ | fromYaml }}
        - { name: {{ $name }}, value: {{ toString $value | replace "$" "$$" | toJson }} }
        {{- end }}
        {{- else }}
        {{- include "martlet.clientEnv" . | nindent 8 }}
        {{- end }}
        {{- /* A setting may need one of these variables. Its source may not exist before the release does. */}}
        {{- range deepCopy (and $runsFirst .Values.extraEnv | default list) }}
        {{- range pick (.valueFrom | default dict) "secretKeyRef" "configMapKeyRef" }}{{ $_ := set . "optional" true }}{{ end }}
        {{- if not (has .name (concat (list "REPLICAS" "POD") (include "martlet.wanted" $ | fromYaml | keys))) }}
        - {{ toJson . }}
        {{- end }}
        {{- end }}
      volumeMounts:
        - { name: tls, mountPath: /etc/martlet/tls }
        - { name: tmp, mountPath: /tmp }
        {{- if $usesAPI }}
        - { name: admin, mountPath: /etc/martlet/admin }
        - { name: api, mountPath: /etc/martlet/api }
        {{- end }}
        {{- if $required }}
        - { name: required, mountPath: /etc/martlet/required }
        {{- end }}
        {{- if $hasPasswords }}
        - { name: passwords, mountPath: /etc/martlet/passwords }
        {{- end }}
  volumes:
    - { name: tmp, emptyDir: {} }
    - { name: tls, secret: { secretName: {{ include "martlet.tlsSecret" . }}, defaultMode: 0440, optional: {{ $runsFirst }} } }
    {{- if $usesAPI }}
    - { name: admin, secret: { secretName: {{ include "martlet.adminSecret" . }}, defaultMode: 0440, optional: {{ $runsFirst }} } }
    {{- include "martlet.apiVolume" . | nindent 4 }}
    {{- end }}
    {{- with $required }}
    - name: required
      projected:
        sources:
          {{- range . }}
          - secret: { name: {{ dir . | quote }}, optional: true, items: [{ key: {{ base . | quote }}, path: {{ quote . }} }] }
          {{- end }}
    {{- end }}
    {{- if $hasPasswords }}
    - name: passwords
      projected:
        sources:
          {{- range .Values.auth.users }}
          - secret: { name: {{ quote .passwordSecret.name }}, optional: true, items: [{ key: {{ quote .passwordSecret.key }}, path: {{ quote .name }} }] }
          {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The variables that describe the wanted release to a hook. A rollback uses them much later, so none may describe what is running. */}}
{{- define "martlet.wanted" -}}
{{- $hook := last . }}
{{- with first . }}
{{- $name := include "martlet.name" . }}
{{- $authorities := include "martlet.authorities" . | fromJsonArray }}
HOOK: {{ $hook }}
NAME: {{ quote $name }}
RELEASE: {{ quote .Release.Name }}
NAMESPACE: {{ quote .Release.Namespace }}
SELECTOR: app.kubernetes.io/name=martlet,app.kubernetes.io/instance={{ .Release.Name }}
COMMON_LABELS: {{ toJson .Values.commonLabels | toJson }}
NODE_ADDRESS: {{ $name }}-{id}.{{ .Release.Namespace }}.svc:9092
TEMPLATE: {{ include "martlet.nodePod" . | sha256sum | quote }}
SETTINGS: {{ include "martlet.settings" . | toJson }}
HAS_EXTRA_VOLUMES: {{ or .Values.extraVolumeMounts (dig "spec" "volumes" list .Values.podTemplate) | empty | not }}
PROTECTIONS: {{ include "martlet.protections" . | toJson }}
ADMIN_SECRET: {{ include "martlet.adminSecret" . | quote }}
REQUIRED_KEYS: {{ include "martlet.requiredKeys" . | fromJsonArray | join " " | quote }}
TLS_SECRET: {{ include "martlet.tlsSecret" . | quote }}
AUTHORITIES: {{ include "martlet.trustBundle" . | toJson }}
ISSUER: {{ (first $authorities | default dict).Cert | default "" | toJson }}
CERTIFICATE_END: "{{ if $authorities }}{{ add (now | unixEpoch) (mul .Values.tls.days 86400) }}{{ end }}"
USERS: {{ include "martlet.users" . | toJson }}
ACLS: {{ include "martlet.acls" . | toJson }}
TOPICS: {{ include "martlet.topics" . | toJson }}
REBALANCE: {{ .Values.rebalance }}
SERVICES: {{ include "martlet.variableServices" . | toJson }}
{{- if eq $hook "rollback" }}
{{- /* The consents to one upgrade do not cover a later rollback. */}}
ALLOW_OUTAGE: false
ALLOW_DOWNGRADE: false
{{- else }}
ALLOW_OUTAGE: {{ .Values.allowOutage }}
ALLOW_DOWNGRADE: {{ .Values.allowSecurityDowngrade }}
{{- end }}
{{- end }}
{{- end }}
