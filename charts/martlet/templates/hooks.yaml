{{- /* If a Job before the change fails, Helm applies nothing. A rollback runs the Jobs that were rendered for its target revision. */}}
{{- $jobs := dict "pull-image" "pre-install,pre-upgrade,pre-rollback" "prepare" "pre-install,pre-upgrade" "rollback" "pre-rollback" }}
{{- $_ := set $jobs "configure" "post-install,post-upgrade,post-rollback" }}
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
