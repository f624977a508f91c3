{{- $job := printf "%s/%s" .Release.Namespace (include "martlet.name" .) }}
{{- $metadata := mergeOverwrite (include "martlet.metadata" (list . "") | fromYaml) (dict "labels" .Values.monitoring.labels) }}
{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- toYaml $metadata | nindent 2 }}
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
metadata: {{- toYaml $metadata | nindent 2 }}
spec: {{- toYaml $alerts | nindent 2 }}
{{- end }}
