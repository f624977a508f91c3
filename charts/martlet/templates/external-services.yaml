{{- $external := .Values.external }}
{{- if ne $external.mode "none" }}
{{- $ids := list "bootstrap" }}
{{- if eq $external.mode "perNode" }}{{ $ids = concat $ids (until (int .Values.replicas) | toStrings) }}{{ end }}
{{- range $position, $id := $ids }}
{{- $port := add $external.port (mul $position (include "martlet.portStep" $)) }}
---
apiVersion: v1
kind: Service
metadata: {{- include "martlet.metadata" (list $ (print "-ext-" $id)) | nindent 2 }}
  annotations: {{ toJson $external.annotations | replace "{id}" $id }}
spec:
  type: {{ $external.type }}
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  {{- if eq $id "bootstrap" }}
  selector: {{- include "martlet.selector" $ | nindent 4 }}
  {{- else }}
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: {{ include "martlet.name" $ }}-{{ $id }} }
  {{- end }}
  ports:
    - name: tcp-external
      port: {{ $port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ $port }}
      {{- end }}
{{- end }}
{{- end }}
