{{/* The metadata and the spec of a node's pod. */}}
{{- define "martlet.nodePod" -}}
{{- $pod := include "martlet.plainNodePod" . | fromYaml }}
{{- include "martlet.override" (list $pod .Values.podTemplate) }}
{{- $_ := mergeOverwrite $pod.metadata.labels (include "martlet.selector" . | fromYaml) }}
{{- toYaml $pod }}
{{- end }}

{{- define "martlet.plainNodePod" -}}
{{- $name := include "martlet.name" . }}
{{- $selector := dict "matchLabels" (include "martlet.selector" . | fromYaml) | toJson }}
metadata:
  labels: {{ merge (include "martlet.selector" . | fromYaml) .Values.podLabels .Values.commonLabels | toJson }}
  annotations:
    # Not from a ConfigMap: a pod that restarts during an unfinished upgrade must keep the settings of its own revision.
    martlet/settings: {{ include "martlet.settings" . | toJson }}
    martlet/protections: {{ include "martlet.protections" . | toJson }}
    # Mounted Secrets change with a delay. After a restart, a node is certain to have finished this step of a CA's rotation.
    martlet/authorities: {{ toJson .Values.tls.authorities | quote }}
    kubectl.kubernetes.io/default-container: martlet
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- include "martlet.pod" . | nindent 2 }}
  serviceAccountName: {{ $name }}
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ quote . }}
  {{- end }}
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - { weight: 100, podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: {{ $selector }} } }
  topologySpreadConstraints:
    {{- $hasOwnMachine := eq .Values.spread.machines "required" }}
    {{- if $hasOwnMachine }}
    # With fewer machines than minDomains, each may have maxSkew pods. A required anti-affinity would also repel the pods of later revisions,
    # so a Pending pod could never be rescued by relaxing the rule.
    - { topologyKey: kubernetes.io/hostname, maxSkew: 1, minDomains: 1000000, whenUnsatisfiable: DoNotSchedule, labelSelector: {{ $selector }} }
    {{- end }}
    {{- if not (and $hasOwnMachine (eq .Values.rack.label "kubernetes.io/hostname")) }}
    - topologyKey: {{ quote .Values.rack.label }}
      maxSkew: 1
      whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
      labelSelector: {{ $selector }}
    {{- end }}
  {{- if .Values.rack.enabled }}
  initContainers:
    - name: rack
      {{- include "martlet.container" . | nindent 6 }}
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
      {{- include "martlet.container" . | nindent 6 }}
      command:
        - sh
        - -c
        - | {{- .Files.Get "files/start.sh" | trim | nindent 10 }}
      env:
        - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: NAMESPACE, value: {{ quote .Release.Namespace }} }
        - { name: MARTLET_CONFIG, value: /etc/martlet/settings/martlet.yaml }
        {{- if ne .Values.external.mode "none" }}
        - { name: EXTERNAL_HOST, value: {{ quote .Values.external.host }} }
        - { name: EXTERNAL_PORT, value: {{ quote .Values.external.port }} }
        - { name: EXTERNAL_PORT_STEP, value: {{ include "martlet.portStep" . | quote }} }
        {{- end }}
        # For the commands of kubectl exec.
        - { name: XDG_CONFIG_HOME, value: /tmp }
        - { name: BOOTSTRAP, value: {{ include "martlet.bootstrap" . | quote }} }
        - { name: MARTLET_TLS_CA, value: /etc/martlet/tls/ca.crt }
        {{- with .Values.extraEnv }}{{ toYaml . | nindent 8 }}{{ end }}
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
        - { name: settings, mountPath: /etc/martlet/settings }
        {{- if .Values.external.tlsSecret }}
        - { name: external-tls, mountPath: /etc/martlet/external-tls }
        {{- end }}
        {{- if .Values.tls.crlSecret }}
        - { name: crl, mountPath: /etc/martlet/crl }
        {{- end }}
        - { name: tls, mountPath: /etc/martlet/tls }
        - { name: admin, mountPath: /etc/martlet/admin }
        - { name: tmp, mountPath: /tmp }
        {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - { name: chart, configMap: { name: {{ $name }} } }
    - { name: settings, downwardAPI: { items: [{ path: martlet.yaml, fieldRef: { fieldPath: "metadata.annotations['martlet/settings']" } }] } }
    {{- with .Values.external.tlsSecret }}
    - { name: external-tls, secret: { secretName: {{ quote . }}, defaultMode: 0440 } }
    {{- end }}
    {{- with .Values.tls.crlSecret }}
    - { name: crl, secret: { secretName: {{ quote . }}, defaultMode: 0440 } }
    {{- end }}
    - { name: tls, secret: { secretName: {{ include "martlet.tlsSecret" . }}, defaultMode: 0440 } }
    - { name: admin, secret: { secretName: {{ include "martlet.adminSecret" . }}, defaultMode: 0440 } }
    - { name: tmp, emptyDir: {} }
    {{- if .Values.rack.enabled }}
    # Only the init container gets a token for the Kubernetes API.
    {{- include "martlet.apiVolume" . | nindent 4 }}
    {{- end }}
    {{- with .Values.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
