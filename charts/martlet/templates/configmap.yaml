apiVersion: v1
kind: ConfigMap
metadata: {{- include "martlet.metadata" (list . "") | nindent 2 }}
data:
  martlet.yaml: | {{- include "martlet.settings" . | nindent 4 }}
  bootstrap: {{ include "martlet.protocol" . }}://{{ include "martlet.name" . }}.{{ .Release.Namespace }}.svc:9092
  {{- if .Values.auth.enabled }}
  user: admin
  {{- end }}
  # The next upgrade compares its values with these.
  replicas: {{ quote .Values.replicas }}
  users: {{ include "martlet.users" . | quote }}
  acls: {{ include "martlet.acls" . | quote }}
