{{- $name := include "martlet.name" . }}
{{- $selector := dict "matchLabels" (include "martlet.selector" . | fromYaml) | toJson }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "martlet.metadata" (list . "") | nindent 2 }}
  annotations: { martlet/storage: {{ toJson .Values.storage | quote }} }
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ .Values.replicas }}
  # No node becomes ready alone. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector: {{ $selector }}
  template:
    metadata:
      labels: {{ merge (include "martlet.selector" . | fromYaml) .Values.podLabels | toJson }}
      annotations:
        checksum/settings: {{ include "martlet.settings" . | sha256sum | quote }}
        kubectl.kubernetes.io/default-container: martlet
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "martlet.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread.machines "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: {{ $selector }} }
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - { weight: 100, podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: {{ $selector }} } }
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: {{ quote .Values.rack.label }}
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: {{ $selector }}
      {{- if .Values.rack.enabled }}
      initContainers:
        - name: rack
          {{- include "martlet.container" . | nindent 10 }}
          command:
            - sh
            - -c
            - martlet kubernetes-label "$MACHINE" "$LABEL" --host "$KUBERNETES_SERVICE_HOST" --port "$KUBERNETES_SERVICE_PORT" --credentials /etc/martlet/api >/tmp/rack
          env:
            - { name: MACHINE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: LABEL, value: {{ quote .Values.rack.label }} }
          resources: {{ toJson .Values.jobResources }}
          volumeMounts:
            - { name: api, mountPath: /etc/martlet/api }
            - { name: tmp, mountPath: /tmp }
      {{- end }}
      containers:
        - name: martlet
          {{- include "martlet.container" . | nindent 10 }}
          command:
            - sh
            - -c
            - | {{- .Files.Get "files/start.sh" | trim | nindent 14 }}
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, value: {{ quote .Release.Namespace }} }
            - { name: MARTLET_CONFIG, value: /etc/martlet/chart/martlet.yaml }
            {{- if ne .Values.external.mode "none" }}
            - { name: EXTERNAL_HOST, value: {{ quote .Values.external.host }} }
            - { name: EXTERNAL_PORT, value: {{ quote .Values.external.port }} }
            - { name: EXTERNAL_PORT_STEP, value: {{ include "martlet.portStep" . | quote }} }
            {{- end }}
            {{- include "martlet.clientEnv" . | nindent 12 }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with .Values.tieredStorage.existingSecret }}
          envFrom: [{ secretRef: { name: {{ quote . }} } }]
          {{- end }}
          ports:
            - { name: clients, containerPort: 9092 }
            - { name: peers, containerPort: 9094 }
            - { name: admin, containerPort: 9095 }
            {{- if .Values.schemaRegistry }}
            - { name: schemas, containerPort: 8081 }
            {{- end }}
            {{- if ne .Values.external.mode "none" }}
            - { name: external, containerPort: 9096 }
            {{- end }}
          readinessProbe: { httpGet: { path: "/ready?in-sync", port: admin }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 3 }
          # It also passes while the node loads its data, so no startup probe is needed.
          livenessProbe: { httpGet: { path: /live, port: admin }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/martlet }
            - { name: chart, mountPath: /etc/martlet/chart }
            - { name: tls, mountPath: /etc/martlet/tls }
            - { name: admin, mountPath: /etc/martlet/admin }
            - { name: tmp, mountPath: /tmp }
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - { name: chart, configMap: { name: {{ $name }} } }
        - { name: tls, secret: { secretName: {{ include "martlet.tlsSecret" . }}, defaultMode: 0440 } }
        - { name: admin, secret: { secretName: {{ include "martlet.adminSecret" . }}, defaultMode: 0440 } }
        - { name: tmp, emptyDir: {} }
        {{- if .Values.rack.enabled }}
        # Only the init container gets a token for the Kubernetes API.
        - name: api
          projected:
            sources:
              - serviceAccountToken: { path: token, expirationSeconds: 600 }
              - configMap: { name: kube-root-ca.crt }
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.storage.size }} } }
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
