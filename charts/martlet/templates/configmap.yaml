apiVersion: v1
kind: ConfigMap
metadata: {{- include "martlet.metadata" (list . "") | nindent 2 }}
data:
  replicas: {{ quote .Values.replicas }}
  # By this, a hook knows which ACLs its release adds.
  acls: {{ include "martlet.acls" . | quote }}
