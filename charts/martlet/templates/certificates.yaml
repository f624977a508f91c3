{{- $name := include "martlet.name" . }}
{{- $names := include "martlet.certificateNames" . | fromJson }}
{{- if eq .Values.tls.source "generated" }}
{{- $ca := genCAWithKey (print $name " CA") 7300 (genPrivateKey "ecdsa") }}
{{- with lookup "v1" "Secret" .Release.Namespace (print $name "-ca") }}
  {{- $ca = buildCustomCert (get .data "tls.crt") (get .data "tls.key") }}
{{- end }}
{{- $certificate := genSignedCertWithKey $name $names.ips $names.dns (int .Values.tls.days) $ca (genPrivateKey "ecdsa") }}
apiVersion: v1
kind: Secret
metadata: {{- include "martlet.metadata" (list . "-ca") | nindent 2 }}
  annotations: { helm.sh/resource-policy: keep }
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
---
# For clients, which must not read the Secrets.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "martlet.metadata" (list . "-ca") | nindent 2 }}
data:
  ca.crt: {{ quote $ca.Cert }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "martlet.metadata" (list . "-tls") | nindent 2 }}
type: kubernetes.io/tls
data:
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
{{- else if eq .Values.tls.source "cert-manager" }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "martlet.metadata" (list . "") | nindent 2 }}
spec:
  secretName: {{ include "martlet.tlsSecret" . }}
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  commonName: {{ $name }}
  dnsNames: {{ toJson $names.dns }}
  {{- with $names.ips }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  duration: {{ mul .Values.tls.days 24 }}h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [digital signature, server auth, client auth]
{{- end }}
