{{/* The spec of a pod that runs a script of files/ as the administrator. Takes the root context and the script's name. */}}
{{- define "martlet.scriptPod" -}}
{{- $script := last . }}
{{- with first . }}
{{- $hasPasswords := and (eq $script "configure") .Values.auth.users }}
{{- $isPrepare := eq $script "prepare" }}
{{- $runsFirst := has $script (list "prepare" "check-health") }}
{{- include "martlet.pod" . }}
restartPolicy: Never
containers:
  - name: {{ $script }}
    {{- include "martlet.container" . | nindent 4 }}
    command:
      - sh
      - -c
      - | {{- .Files.Get (printf "files/%s.sh" $script) | trim | nindent 8 }}
    env:
      - { name: REPLICAS, value: {{ quote .Values.replicas }} }
      - { name: REBALANCE, value: {{ quote .Values.rebalance }} }
      - { name: USERS, value: {{ include "martlet.users" . | quote }} }
      - { name: ACLS, value: {{ include "martlet.acls" . | quote }} }
      {{- include "martlet.clientEnv" . | nindent 6 }}
      {{- if $isPrepare }}
      - { name: CHECK_SETTINGS, value: {{ .Files.Get "files/check-settings.sh" | quote }} }
      - { name: CHECK_REMOVAL, value: {{ .Files.Get "files/check-removal.sh" | quote }} }
      - { name: SETTINGS, value: {{ include "martlet.settings" . | quote }} }
      - { name: HAS_EXTRA_VOLUMES, value: {{ empty .Values.extraVolumeMounts | not | quote }} }
      {{- /* A setting may need one of these variables. Its source may not exist before the release does. */}}
      {{- range deepCopy (.Values.extraEnv | default list) }}
      {{- range pick (.valueFrom | default dict) "secretKeyRef" "configMapKeyRef" }}{{ $_ := set . "optional" true }}{{ end }}
      {{- range pick (.valueFrom | default dict) "resourceFieldRef" }}{{ $_ := unset . "containerName" }}{{ end }}
      - {{ toJson . }}
      {{- end }}
      {{- end }}
    resources: {{ toJson .Values.jobResources }}
    volumeMounts:
      - { name: chart, mountPath: /etc/martlet/chart }
      - { name: tls, mountPath: /etc/martlet/tls }
      - { name: tmp, mountPath: /tmp }
      {{- if $hasPasswords }}
      - { name: passwords, mountPath: /etc/martlet/passwords }
      {{- end }}
volumes:
  - { name: tmp, emptyDir: {} }
  - { name: chart, configMap: { name: {{ include "martlet.name" . }}, optional: {{ $runsFirst }} } }
  - { name: tls, secret: { secretName: {{ include "martlet.tlsSecret" . }}, items: [{ key: ca.crt, path: ca.crt }], optional: {{ $runsFirst }} } }
  {{- if $hasPasswords }}
  - name: passwords
    projected:
      sources:
        {{- range .Values.auth.users }}
        - secret: { name: {{ quote .passwordSecret.name }}, items: [{ key: {{ quote .passwordSecret.key }}, path: {{ quote .name }} }] }
        {{- end }}
  {{- end }}
{{- end }}
{{- end }}
