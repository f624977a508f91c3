{{- if not .Values.admin.existingSecret }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace (include "martlet.adminSecret" .) }}
apiVersion: v1
kind: Secret
metadata: {{- include "martlet.metadata" (list . "-admin") | nindent 2 }}
  # The volumes outlast the release, and the password belongs to their data.
  annotations: { helm.sh/resource-policy: keep }
data:
  {{- range list "token" "password" }}
  {{ . }}: {{ dig "data" . (randAlphaNum 40 | b64enc) $existing | quote }}
  {{- end }}
{{- end }}
