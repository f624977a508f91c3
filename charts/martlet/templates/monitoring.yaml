{{- $job := printf "%s/%s" .Release.Namespace (include "martlet.name" .) }}
{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- include "martlet.metadata" (list . "") | nindent 2 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "martlet.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: admin
      interval: {{ .Values.monitoring.interval }}
      authorization: { credentials: { name: {{ include "martlet.adminSecret" . }}, key: token } }
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ $job }} }
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
{{- if .Values.monitoring.alerts }}
{{- /* Each rule is limited to this release, or two releases would raise each other's alerts. */}}
{{- $alerts := .Files.Get "files/alerts.yaml" | fromYaml }}
{{- $matcher := printf "job=%q" $job }}
{{- range $alerts.groups }}
  {{- range .rules }}
    {{- $expression := regexReplaceAll "martlet_\\w+" .expr (printf "${0}{%s}" $matcher) }}
    {{- $_ := set . "expr" ($expression | replace "}{" "," | replace "job=\"martlet\"" $matcher) }}
  {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "martlet.metadata" (list . "") | nindent 2 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec: {{- toYaml $alerts | nindent 2 }}
{{- end }}
