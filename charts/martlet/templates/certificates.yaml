{{- $name := include "martlet.name" . }}
{{- $names := include "martlet.certificateNames" . | fromJson }}
{{- if eq .Values.tls.source "generated" }}
{{- $authorities := include "martlet.authorities" . | fromJsonArray }}
{{- $ca := buildCustomCert (b64enc (first $authorities).Cert) (b64enc (first $authorities).Key) }}
{{- $certificate := genSignedCertWithKey $name $names.ips $names.dns (int .Values.tls.days) $ca (genPrivateKey "ecdsa") }}
{{- range $authorities }}
apiVersion: v1
kind: Secret
metadata: {{- include "martlet.metadata" (list $ .Suffix) | nindent 2 }}
  annotations: { helm.sh/resource-policy: keep }
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc .Cert }}
  tls.key: {{ b64enc .Key }}
---
{{- end }}
# For clients, which must not read the Secrets.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "martlet.metadata" (list . "-ca") | nindent 2 }}
data:
  ca.crt: {{ include "martlet.trustBundle" . | quote }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "martlet.metadata" (list . "-tls") | nindent 2 }}
type: kubernetes.io/tls
data:
  ca.crt: {{ include "martlet.trustBundle" . | b64enc }}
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
  {{- /* cert-manager hands out a renewed CA only with the next certificate, and lets that outlive its CA. So it issues one every week. */}}
  {{- if gt (int .Values.tls.days) 21 }}
  renewBefore: {{ mul (sub (int .Values.tls.days) 7) 24 }}h
  {{- end }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  usages: [digital signature, server auth, client auth]
{{- end }}
