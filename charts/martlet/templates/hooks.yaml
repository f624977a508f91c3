{{- /* If a Job before the change fails, Helm applies nothing. A rollback runs the Jobs that were rendered for its target revision. */}}
{{- $jobs := dict "prepare" "pre-install,pre-upgrade" "rollback" "pre-rollback" "configure" "post-install,post-upgrade,post-rollback" }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "martlet.name" .) }}
{{- $pod := dig "spec" "template" dict $running }}
{{- /* An image that this chart's hooks have run in needs no second trial. */}}
{{- if not (and (dig "metadata" "annotations" "martlet/template" "" $pod) (eq (first $pod.spec.containers).image (include "martlet.container" . | fromYaml).image)) }}
  {{- $_ := set $jobs "pull-image" "pre-install,pre-upgrade" }}
{{- end }}
{{- range $hook, $events := $jobs }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "martlet.metadata" (list $ (print "-" $hook)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-weight: {{ eq $hook "pull-image" | ternary "-2" "0" | quote }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: {{ eq $hook "configure" | ternary 1 0 }}
  template: {{- include "martlet.hookPod" (list $ $hook) | nindent 4 }}
{{- end }}
---
{{- $test := include "martlet.hookPod" (list . "test") | fromYaml }}
{{- $_ := merge $test.metadata (include "martlet.metadata" (list . "-test") | fromYaml) (dict "annotations" (dict "helm.sh/hook" "test")) }}
apiVersion: v1
kind: Pod
{{ toYaml $test }}
