# Generated from the Helm chart by deploy/helm/generate. docs/operations/kubernetes.md covers upgrades and scaling.
# Three nodes with the ids 0, 1 and 2, each a controller and a broker. Needs Kubernetes 1.28 or later, and an image:
#   docker build -f deploy/Dockerfile -t REGISTRY/actorbroker:VERSION . && docker push REGISTRY/actorbroker:VERSION
# Set `image:` below to that name, or load actorbroker:local with `kind load` or `minikube image load`. Then run:
#   kubectl create namespace actorbroker
#   kubectl -n actorbroker create secret generic actorbroker \
#     --from-literal=cookie="$(openssl rand -hex 24)" --from-literal=cluster-id="$(openssl rand -hex 10)AA"
#   kubectl -n actorbroker apply -f deploy/kubernetes
# To upgrade an installation, run only the last command. Do not add a cluster-id to its Secret.
# Clients in any namespace bootstrap from actorbroker-bootstrap.actorbroker.svc:9092.
#
# WARNING: There is no authentication. Any pod can read, change and delete all data, through the Kafka port and through
# the Service actorbroker-http (console, schema registry, REST, Connect and SQL). Use the chart for TLS and SASL.
# To close the HTTP ports, set ACTORBROKER__CONSOLE__ALLOW_REMOTE_ANONYMOUS to "false".
apiVersion: v1
kind: Service
metadata:
  name: actorbroker
  labels:
    app.kubernetes.io/name: actorbroker
spec:
  # Gives each pod a DNS name. Nodes must find each other before they are ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: actorbroker
  ports:
    - { name: kafka, port: 9092 }
    - { name: cluster, port: 9093 }
    - { name: metrics, port: 9404 }
---
apiVersion: v1
kind: Service
metadata:
  name: actorbroker-bootstrap
  labels:
    app.kubernetes.io/name: actorbroker
spec:
  selector:
    app.kubernetes.io/name: actorbroker
  ports:
    - { name: kafka, port: 9092 }
---
apiVersion: v1
kind: Service
metadata:
  name: actorbroker-http
  labels:
    app.kubernetes.io/name: actorbroker
spec:
  type: ClusterIP
  # A console session exists only on the node that created it.
  sessionAffinity: ClientIP
  selector:
    app.kubernetes.io/name: actorbroker
  ports:
    - { name: connect, port: 8083 }
    - { name: console, port: 8080 }
    - { name: registry, port: 8081 }
    - { name: rest, port: 8082 }
    - { name: sql, port: 8088 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: actorbroker
  labels:
    app.kubernetes.io/name: actorbroker
spec:
  # Three replicas with min.insync.replicas=2 tolerate one unavailable node. A node that is catching up is unavailable.
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: actorbroker
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: actorbroker
  labels:
    app.kubernetes.io/name: actorbroker
spec:
  serviceName: actorbroker
  replicas: 3
  # Pods start together, because the first start needs all controllers and later starts need a majority.
  # Updates still replace one pod at a time, and wait until it is ready.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: actorbroker
  template:
    metadata:
      labels:
        app.kubernetes.io/name: actorbroker
    spec:
      terminationGracePeriodSeconds: 90
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1654
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: actorbroker
      containers:
        - name: actorbroker
          image: actorbroker:local
          imagePullPolicy: IfNotPresent
          args: ["start","--config","/etc/actorbroker/cluster.conf","--data-dir","/var/lib/actorbroker"]
          ports:
            - { name: cluster, containerPort: 9093 }
            - { name: metrics, containerPort: 9404 }
            - { name: kafka, containerPort: 9092 }
            - { name: connect, containerPort: 8083 }
            - { name: console, containerPort: 8080 }
            - { name: registry, containerPort: 8081 }
            - { name: rest, containerPort: 8082 }
            - { name: sql, containerPort: 8088 }
          env:
            - name: ACTORBROKER__NODE__ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: ACTORBROKER__CLUSTER__COOKIE
              valueFrom: { secretKeyRef: { name: "actorbroker", key: cookie } }
            # Present only while the cookie is being rotated.
            - name: ACTORBROKER__CLUSTER__ALTERNATE_COOKIE
              valueFrom: { secretKeyRef: { name: "actorbroker", key: alternate-cookie, optional: true } }
            # Without this key, a cluster keeps the id that it derived from its voters.
            - name: ACTORBROKER__NODE__CLUSTER_ID
              valueFrom: { secretKeyRef: { name: "actorbroker", key: cluster-id, optional: true } }
            - name: ACTORBROKER__ADVERTISED_LISTENERS
              value: "PLAINTEXT://$(POD_NAME).actorbroker.$(POD_NAMESPACE).svc:9092"
            - name: ACTORBROKER__BALANCING__ENABLED
              value: "true"
            - name: ACTORBROKER__CLUSTER__LISTENER
              value: "$(POD_NAME).actorbroker:9093"
            - name: ACTORBROKER__CLUSTER__VOTERS
              value: "0@actorbroker-0.actorbroker:9093,1@actorbroker-1.actorbroker:9093,2@actorbroker-2.actorbroker:9093"
            - name: ACTORBROKER__CONNECT__LISTENER
              value: "0.0.0.0:8083"
            - name: ACTORBROKER__CONSOLE__ALLOW_REMOTE_ANONYMOUS
              value: "true"
            - name: ACTORBROKER__CONSOLE__HOSTS
              value: "actorbroker-http,actorbroker-http.$(POD_NAMESPACE),actorbroker-http.$(POD_NAMESPACE).svc,actorbroker-http.$(POD_NAMESPACE).svc.cluster.local"
            - name: ACTORBROKER__CONSOLE__LISTENER
              value: "0.0.0.0:8080"
            - name: ACTORBROKER__FIRST_MIN_INSYNC_REPLICAS
              value: "2"
            - name: ACTORBROKER__LISTENERS
              value: "PLAINTEXT://0.0.0.0:9092"
            - name: ACTORBROKER__METRICS__LISTENER
              value: ":9404"
            - name: ACTORBROKER__REGISTRY__LISTENER
              value: "0.0.0.0:8081"
            - name: ACTORBROKER__REST__LISTENER
              value: "0.0.0.0:8082"
            - name: ACTORBROKER__SQL__LISTENER
              value: "0.0.0.0:8088"
            - name: ACTORBROKER__TOPICS__DEFAULT_REPLICATION_FACTOR
              value: "3"
          # /health/ready would let an update stop the next pod while this pod's replicas are still catching up.
          readinessProbe:
            httpGet: { path: /health/in-sync, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 3
            # Before Kubernetes 1.34, an update of Parallel pods ignores minReadySeconds, so the probe waits instead.
            successThreshold: 3
          # Succeeds during log recovery and while the node waits for the controllers, when a restart would not help.
          livenessProbe:
            httpGet: { path: /health/live, port: metrics }
            initialDelaySeconds: 30
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: "1"
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: ["ALL"] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/actorbroker }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests: { storage: 100Gi }
