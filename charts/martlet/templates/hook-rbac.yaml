{{- $name := include "martlet.name" . }}
{{- $subjects := list (dict "kind" "ServiceAccount" "name" (print $name "-hooks") "namespace" .Release.Namespace) | toJson }}
{{- /* Another revision may have had more nodes. */}}
{{- $services := list (print $name "-ext-bootstrap") }}
{{- range until (add .Values.replicas 64 | int) }}{{ $services = concat $services (list (printf "%s-%d" $name .) (printf "%s-ext-%d" $name .)) }}{{ end }}
{{- define "martlet.hookAccount" -}}
{{ include "martlet.metadata" (list . "-hooks") }}
annotations:
  helm.sh/hook: pre-install,pre-upgrade,pre-rollback,post-install,post-upgrade,post-rollback
  helm.sh/hook-weight: "-1"
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
# The account exists only while hooks run.
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "martlet.hookAccount" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "martlet.hookAccount" . | nindent 2 }}
rules:
  - { apiGroups: [""], resources: [pods], verbs: [list] }
  - { apiGroups: [""], resources: [services], verbs: [list] }
  - { apiGroups: [""], resources: [services], resourceNames: {{ toJson $services }}, verbs: [delete] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}], verbs: [get] }
  - { apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}-tls], verbs: [get] }
  - { apiGroups: [""], resources: [secrets], resourceNames: [{{ $name }}-ledger], verbs: [get, create, patch] }
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get] }
  - { apiGroups: [batch], resources: [jobs], resourceNames: [{{ $name }}-prepare, {{ $name }}-rollback, {{ $name }}-configure], verbs: [delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "martlet.hookAccount" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-hooks }
subjects: {{ $subjects }}
---
# The hooks of another revision need this revision's CAs, and cannot know the name of its Secret in advance.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "martlet.metadata" (list . "-tls") | nindent 2 }}
rules: [{ apiGroups: [""], resources: [secrets], resourceNames: [{{ include "martlet.tlsSecret" . | quote }}], verbs: [get] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "martlet.metadata" (list . "-tls") | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-tls }
subjects: {{ $subjects }}
