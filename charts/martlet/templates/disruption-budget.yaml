apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "martlet.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "martlet.selector" . | nindent 6 }}
