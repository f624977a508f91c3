apiVersion: v1
kind: ConfigMap
metadata: {{- include "martlet.metadata" (list . "") | nindent 2 }}
data:
  replicas: {{ quote .Values.replicas }}
  users: {{ include "martlet.users" . | quote }}
  acls: {{ include "martlet.acls" . | quote }}
  # For the pods and hooks of chart 0.4.0, during an upgrade from it or a rollback to it.
  martlet.yaml: | {{- include "martlet.settings" . | nindent 4 }}
  bootstrap: {{ include "martlet.bootstrap" . }}
  {{- if .Values.auth.enabled }}
  user: admin
  {{- end }}
