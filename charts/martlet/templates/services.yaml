# The bootstrap address.
apiVersion: v1
kind: Service
metadata: {{- include "martlet.metadata" (list . "") | nindent 2 }}
spec:
  selector: {{- include "martlet.selector" . | nindent 4 }}
  ports: [{ name: tcp-clients, port: 9092 }{{ if .Values.schemaRegistry }}, { name: tcp-schemas, port: 8081 }{{ end }}]
---
# A StatefulSet needs a headless Service.
apiVersion: v1
kind: Service
metadata: {{- include "martlet.metadata" (list . "-pods") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "martlet.selector" . | nindent 4 }}
  ports: [{ name: http-admin, port: 9095 }]
{{- range until (int .Values.replicas) }}
---
# A node's advertised address. Its IP address outlasts the pod, so no DNS cache can hold a stale one.
apiVersion: v1
kind: Service
metadata: {{- include "martlet.metadata" (list $ (printf "-%d" .)) | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: {{ include "martlet.name" $ }}-{{ . }} }
  ports: [{ name: tcp-clients, port: 9092 }, { name: tcp-peers, port: 9094 }]
{{- end }}
