# If this Job fails, Helm changes nothing. It therefore never stops a node that still has replicas, or restarts one with invalid settings.
apiVersion: batch/v1
kind: Job
metadata: {{- include "martlet.metadata" (list . "-prepare") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "martlet.labels" . | nindent 8 }}
    spec: {{- include "martlet.scriptPod" (list . "prepare") | nindent 6 }}
{{- /* checks.yaml deals with pods that are not ready, and the Job above with scaling. A rollback must work whatever the cluster's health. */}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "martlet.name" .) }}
{{- $ready := dig "status" "readyReplicas" 0 $running | int }}
{{- if and (not .Values.allowOutage) (eq $ready (int .Values.replicas)) (eq $ready (dig "spec" "replicas" 0 $running | int)) }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "martlet.metadata" (list . "-check-health") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "martlet.labels" . | nindent 8 }}
    spec: {{- include "martlet.scriptPod" (list . "check-health") | nindent 6 }}
{{- end }}
{{- if or .Values.auth.users (and .Values.rebalance (gt (int .Values.replicas) 3)) }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "martlet.metadata" (list . "-configure") | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  # Without --wait, the nodes may still be restarting.
  backoffLimit: 4
  template:
    metadata:
      labels: {{- include "martlet.labels" . | nindent 8 }}
    spec: {{- include "martlet.scriptPod" (list . "configure") | nindent 6 }}
{{- end }}
---
apiVersion: v1
kind: Pod
metadata: {{- include "martlet.metadata" (list . "-test") | nindent 2 }}
  annotations: { helm.sh/hook: test }
spec: {{- include "martlet.scriptPod" (list . "test") | nindent 2 }}
