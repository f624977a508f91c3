# docs/operate/kubernetes.md describes the common tasks. values.schema.json rejects unknown and invalid values.

# For the `condition` of a chart that has this one as a dependency.
enabled: true
# The name of the StatefulSet, and the prefix of all other names. It cannot change later. Default: from the release's name.
fullnameOverride: ""
# For all resources and pods.
commonLabels: {}

# 1 for development, which cannot grow later. Otherwise at least 3.
# Change it with `helm upgrade`: `kubectl scale` neither adds nor decommissions nodes.
replicas: 3
# Whether added nodes get their share of the replicas and the votes. If false, they get it in the first upgrade that sets it to true.
rebalance: true
# Kubernetes restarts pods even while another one is down, which stops the partitions that they share. The chart refuses that unless this is true.
# It also refuses an upgrade while `martlet cluster status --may-stop any` forbids a stop, for example because a disk is failing.
# It counts for one upgrade: if the last one had true, set it to `again`. A rollback ignores this value.
allowOutage: false
# Lets one upgrade turn off authentication or ACLs, in the same way. A rollback ignores it, and prints how to consent.
allowSecurityDowngrade: false
# Serves the schema registry on port 8081 of the bootstrap Service, with the TLS and the users of the clients.
schemaRegistry: true

image:
  # Required. Martlet is in no public registry, so push the image to your own.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# Settings of docs/reference/configuration.md. A change causes a rolling restart.
# They appear in the pods' annotations, so pass secrets with extraEnv.
config:
  # Time for Services, load balancers and clients to find a restarted pod.
  leader-return-delay-ms: 10000

# An upgrade creates or alters these topics, and restores a setting that you remove from one. It never deletes a topic or a partition.
topics: []
# - name: orders
#   partitions: 6          # at least this many
#   replicationFactor: 3
#   config: { retention.ms: 7d }

# Kubernetes does not let these change later. To grow the volumes, edit their claims.
storage:
  size: 20Gi
  # Default: the cluster's default class.
  className: ""

# A node uses a quarter of its memory limit for records.
resources:
  requests: { cpu: 500m, memory: 2Gi }
  limits: { memory: 2Gi }
# For the Jobs, the test and the init container.
jobResources:
  requests: { cpu: 50m, memory: 64Mi }
  limits: { memory: 512Mi }

# Each is required or preferred.
spread:
  machines: required
  zones: preferred

rack:
  # Sets broker.rack from a label of the pod's machine. This creates a ClusterRole that may get Nodes.
  enabled: true
  label: topology.kubernetes.io/zone

tls:
  # generated: the chart keeps a CA in a Secret, and every upgrade renews the nodes' certificate.
  # secret: existingSecret has tls.crt, tls.key and ca.crt.
  # cert-manager: issuerRef names an issuer that provides ca.crt.
  source: generated
  existingSecret: ""
  issuerRef: {}
  # The lifetime of the nodes' certificate. cert-manager still renews it every week, so that the nodes get a renewed CA in time.
  days: 730
  extraNames: []
  # The numbers of the generated CAs that the nodes trust. The first issues their certificate. To rotate, upgrade to [1, 2], [2, 1] and [2].
  authorities: [1]
  # A Secret whose key crl.pem has certificate revocation lists. Nodes reload it when it changes.
  crlSecret: ""

auth:
  # Requires SCRAM authentication and ACLs. The super user is admin.
  enabled: false
  # An upgrade deletes the users and ACLs that you remove from this list, and leaves all others alone.
  users: []
  # - name: billing
  #   passwordSecret: { name: billing, key: password }
  #   acls:
  #     - { topic: orders, allow: [read, write] }
  #     - { group: billing-, prefixed: true, allow: [read] }
  #     - { transactionalId: billing, allow: [write] }
  #     - { subject: orders-value, allow: [read, write] }
  #     - { cluster: true, deny: [alter] }

admin:
  # A Secret with the keys `token`, for the admin port, and `password`, for admin. Default: generated.
  # After you change it, an upgrade applies the password.
  existingSecret: ""

external:
  # none. single: one Service, and each node forwards requests. perNode: one Service for each node, and one to bootstrap from.
  mode: none
  # The name or IPv4 address that clients dial. With perNode, {id} stands for the node's id, and for "bootstrap".
  host: ""
  # LoadBalancer, NodePort or ClusterIP.
  type: LoadBalancer
  # With NodePort, this is the node port, and perNode gives node N the port + 1 + N.
  port: 9096
  # For the Services. {id} is replaced as in host.
  annotations: {}
  sourceRanges: []
  # A Secret with tls.crt and tls.key for external clients, for example from a public CA. Default: the nodes' certificate.
  tlsSecret: ""
  # Allows external access without auth.enabled.
  allowAnonymous: false

tieredStorage:
  # s3://BUCKET/PREFIX enables it for topics with remote.storage.enable=true.
  url: ""
  endpoint: ""
  region: ""
  # keys, web-identity, container or instance.
  credentials: keys
  # For keys: a Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  existingSecret: ""

# Resources of the Prometheus operator.
monitoring:
  podMonitor: false
  alerts: false
  interval: 30s
  # The labels by which your Prometheus selects them.
  labels: {}

# On OpenShift, set the three ids to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

clusterDomain: cluster.local
terminationGracePeriodSeconds: 60
priorityClassName: ""
nodeSelector: {}
tolerations: []
serviceAccountAnnotations: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# For the nodes' pods.
podAnnotations: {}
podLabels: {}
# Merged into their template, as metadata and spec. Containers, variables, ports and volumes are merged by name, and mounts by path.
podTemplate: {}
#   spec:
#     containers: [{ name: martlet, livenessProbe: { failureThreshold: 12 } }]

# The same for the pods of the hooks and the test. Keep a sidecar that never exits away from them.
jobAnnotations: {}
jobLabels: {}
jobTemplate: {}
