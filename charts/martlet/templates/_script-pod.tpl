{{/* The spec of a pod that runs a script of files/ as the administrator. Takes the root context and the script's name. */}}
{{- define "martlet.scriptPod" -}}
{{- $script := last . }}
{{- with first . }}
{{- $hasPasswords := and (eq $script "configure") .Values.auth.users }}
{{- $isOptional := eq $script "prepare" }}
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
    resources: {{ toJson .Values.jobResources }}
    volumeMounts:
      - { name: chart, mountPath: /etc/martlet/chart }
      - { name: tls, mountPath: /etc/martlet/tls }
      {{- if $hasPasswords }}
      - { name: passwords, mountPath: /etc/martlet/passwords }
      {{- end }}
volumes:
  - { name: chart, configMap: { name: {{ include "martlet.name" . }}, optional: {{ $isOptional }} } }
  - { name: tls, secret: { secretName: {{ include "martlet.tlsSecret" . }}, items: [{ key: ca.crt, path: ca.crt }], optional: {{ $isOptional }} } }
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
