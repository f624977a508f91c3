{{- $name := include "martlet.name" . }}
{{- $selector := dict "matchLabels" (include "martlet.selector" . | fromYaml) | toJson }}
{{- $pod := include "martlet.nodePod" . | fromYaml }}
{{- /* By this, a hook knows which pods its release would restart. */}}
{{- $_ := set $pod.metadata.annotations "martlet/template" (include "martlet.nodePod" . | sha256sum) }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "martlet.metadata" (list . "") | nindent 2 }}
  annotations:
    martlet/storage: {{ toJson .Values.storage | quote }}
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ .Values.replicas }}
  # No node becomes ready alone. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector: {{ $selector }}
  {{- /* Scripts that search the manifest for images expect them in quotes. */}}
  {{- $image := (include "martlet.container" . | fromYaml).image }}
  template: {{- toYaml $pod | replace (printf " image: %s\n" $image) (printf " image: %q\n" $image) | nindent 4 }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.storage.size }} } }
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
