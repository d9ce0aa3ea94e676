# docs/operations/kubernetes.md explains the tasks that these values serve.

# With false, the chart creates nothing. A parent chart can use it as the condition of its dependency.
enabled: true

image:
  # Build the image with deploy/Dockerfile, and push it to a registry that the cluster can reach.
  repository: actorbroker
  # Empty uses the chart's appVersion.
  tag: ""
  # Pins the image, as sha256:HEX. It takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The prefix of all object names. Empty uses the release name, followed by "-actorbroker" unless it contains that word.
fullnameOverride: ""
clusterDomain: cluster.local

# The Secret with the keys cookie, cluster-id and, for SASL, admin-password (without commas; it applies only to a new
# cluster). Empty uses the prefix of the object names.
# `helm install` generates a missing Secret, and never changes or deletes it. With `helm template`, create it yourself.
secretName: ""

brokers:
  replicas: 3
  storage:
    size: 100Gi
    # Empty uses the default storage class.
    className: ""
  resources:
    requests: { cpu: "1", memory: 1Gi }
    limits: { memory: 4Gi }
  nodeSelector: {}
  tolerations: []
  # Empty prefers a separate Kubernetes node for each pod.
  affinity: {}

controllers:
  # With false, the first brokers are also the controllers. Neither value can change after the installation.
  separate: false
  replicas: 3
  # The remaining values apply only to separate controllers, whose node ids start at 1000.
  storage:
    size: 10Gi
    className: ""
  resources:
    requests: { cpu: 250m, memory: 512Mi }
    limits: { memory: 2Gi }
  nodeSelector: {}
  tolerations: []
  affinity: {}

# Dedicated nodes for connectors and persistent SQL queries, with node ids from 2000. With 0, the brokers run these.
workers:
  replicas: 0
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 4Gi }
  nodeSelector: {}
  tolerations: []
  affinity: {}

# The defaults for topics. A factor above brokers.replicas is lowered to fit, and min.insync.replicas stays below it.
replication:
  factor: 3
  minInsyncReplicas: 2

# Uses the zone of each broker's Kubernetes node as its rack, and spreads the pods over the zones.
racks:
  enabled: false
  # From Kubernetes 1.35, pods carry their zone as a label. Earlier versions need an image with sh and kubectl, which
  # reads the node's label. The chart then creates a ClusterRole that can get nodes.
  kubectlImage: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt. Setting it enables TLS for clients and HTTP. Nodes reload it on renewal.
  secretName: ""
  # cluster.tls.mode. To add TLS to a running cluster, upgrade three times: with accept, prefer and required.
  betweenNodes: required

sasl:
  # Requires SCRAM authentication from clients and over HTTP, and creates the super user admin.
  enabled: false
  # Enforces ACLs. Users other than admin then have only the permissions that ACLs grant.
  acls: true
  # SCRAM-SHA-512 users that each installation and upgrade creates or updates, such as:
  #   - { name: shop, secretName: shop-kafka, secretKey: password }
  users: []

# A Service for each broker, for clients outside Kubernetes.
external:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # The host that each broker advertises, where {id} is its node id, such as kafka-{id}.example.com.
  # With NodePort, empty uses the IP address of the pod's Kubernetes node.
  host: ""
  # The port of each load balancer.
  port: 9095
  # With NodePort, broker N uses this port plus N.
  firstNodePort: 30092
  # In the values, {id} is the broker's node id.
  annotations: {}
  loadBalancerSourceRanges: []
  # Permits outside access without SASL. Anyone who can reach the addresses then has full access.
  allowAnonymous: false

# A Service for the console (8080), the schema registry (8081), REST (8082), Connect (8083) and SQL (8088). Without SASL,
# these ports are as open as the Kafka port. With false, the console listens only on loopback, for kubectl port-forward.
http:
  enabled: true
  # Any type other than ClusterIP requires SASL.
  type: ClusterIP
  annotations: {}
  # Further host names under which clients reach the Service. Those of ingress.hosts are added automatically.
  hosts: []

# An Ingress for the HTTP Service. A console session exists on one broker, so enable your controller's sticky sessions.
# With tls.secretName, the controller must also use HTTPS to reach the brokers.
ingress:
  enabled: false
  className: ""
  annotations: {}
  # The service is console (the default), registry, rest, connect or sql, and the default path is /. For example:
  #   - { host: kafka.example.com }
  #   - { host: schemas.example.com, service: registry, paths: [{ path: /, pathType: Prefix }] }
  hosts: []
  # As in an Ingress, such as [{ secretName: kafka-web, hosts: [kafka.example.com] }].
  tls: []
  # Permits an Ingress without SASL. Anyone whom the controller admits then has full access.
  allowAnonymous: false

# Closes the ports between nodes to other pods. It restricts neither outgoing connections nor the port of external.enabled.
networkPolicy:
  enabled: false
  # The peers that may use the clients' ports and HTTP, such as [{ podSelector: {} }] for this namespace. Empty admits all.
  clients: []
  # The peers that may read the metrics. Empty admits all.
  monitoring: []
  # Further rules, such as for a listener in config.
  extraIngress: []

# A Service for RabbitMQ's clients and Azure's SDKs, on port 5672, or on 5671 with tls.secretName. With http.enabled, it
# also has RabbitMQ's management API (15672).
amqp:
  enabled: false
  # Any type other than ClusterIP requires SASL.
  type: ClusterIP
  annotations: {}

# A Service for MQTT clients, on port 1883, or on 8883 with tls.secretName.
mqtt:
  enabled: false
  # Also serves MQTT over WebSocket, on port 9001, or on 9443 with tls.secretName.
  websocket: false
  # Any type other than ClusterIP requires SASL.
  type: ClusterIP
  annotations: {}

# A Service for STOMP clients, on port 61613, or on 61614 with tls.secretName.
stomp:
  enabled: false
  # Also serves STOMP over WebSocket, on port 15674, or on 15673 with tls.secretName.
  websocket: false
  # Any type other than ClusterIP requires SASL.
  type: ClusterIP
  annotations: {}

# Azure's SDKs for Service Bus and Event Hubs, which use the Service of amqp.enabled.
azure:
  # Shared access keys from Secrets. A key acts as the principal User:NAME, and must not contain a comma or a space. Pods
  # read them when they start. For example:
  #   - { name: shop, secretName: shop-bus, secretKey: key }
  keys: []
  # Also serves the administration API on port 443, where some SDKs always call it. It requires tls.secretName.
  port443: false

scaling:
  # The controller fills new brokers, and rebuilds the replicas of a broker that stays dead (balancing.enabled).
  balance: true
  # Rejects any reduction of the brokers that has not drained them, such as kubectl scale. The policy is cluster-scoped,
  # and is omitted before Kubernetes 1.30.
  guard: true

# How long a replaced pod must be in sync before an upgrade continues. It gives clients time to resolve the new address,
# so raise it if they or the cluster's DNS cache addresses for longer.
minReadySeconds: 10
# Permits an upgrade while a broker or controller is not ready. It may then stop a second pod, and block writes.
allowDegradedUpgrade: false

disruptionBudget:
  enabled: true

# Objects for the Prometheus Operator.
monitoring:
  serviceMonitor: false
  alerts: false
  # The labels by which your Prometheus selects these objects.
  labels: {}
  interval: 15s

# The lists of a file for `actorbroker apply`, such as topics, users, queues and sql. A Job applies them after
# each installation and upgrade. For example:
#   topics: [{ name: orders, partitions: 6 }]
apply:
  # Deletes undeclared objects of the kinds that have a list here. An empty list deletes all objects of its kind.
  prune: false
  # Environment variables of the Job, for ${env:NAME} in the declarations.
  env: []

# Settings for all nodes, under their own or Kafka's names, such as log.retention.hours: 72. They override the chart's.
# They are visible in the pod's arguments, so pass secrets through extraEnv instead.
config: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# HOCON text for all nodes, such as from --set-file tuning=FILE (docs/operations/tuning.md). A change restarts the pods
# one at a time. The chart's own settings, config and extraEnv override it. It is stored in a ConfigMap, so omit secrets.
tuning: ""

# The nodes' account, such as for a cloud role that can reach an object store.
serviceAccount:
  create: false
  # Empty uses the prefix of the object names. Without create, a name selects an existing account.
  name: ""
  annotations: {}
  # Mounts the token for Kubernetes' API, which the nodes themselves do not need.
  automount: false

# Labels for all objects except the volume claims, and further labels for the pods.
commonLabels: {}
podLabels: {}
podAnnotations: {}
priorityClassName: ""
# 1654 is the image's user. On OpenShift, set the three ids to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# Only for generating deploy/kubernetes, whose labels and data must stay compatible with earlier releases.
plainManifest: false
