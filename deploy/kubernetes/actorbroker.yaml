# Three nodes with the ids 0, 1 and 2, each a controller and a broker. Needs Kubernetes 1.28 or later, and an image:
#   docker build -f deploy/Dockerfile -t REGISTRY/actorbroker:0.5.0 . && docker push REGISTRY/actorbroker:0.4.0
# Set `image:` below to that name, or load actorbroker:local with `kind load` or `minikube image load`. Then run:
#   kubectl create namespace actorbroker
#   kubectl -n actorbroker create secret generic actorbroker --from-literal=cookie="$(head -c 24 /dev/urandom | base64)"
#   kubectl -n actorbroker apply -f deploy/kubernetes
# Clients in any namespace bootstrap from actorbroker-bootstrap.actorbroker.svc:9092. The nodes advertise names such as
# actorbroker-0.actorbroker.actorbroker.svc:9092. To open the console at http://127.0.0.1:8080:
#   kubectl -n actorbroker port-forward actorbroker-0 8080
apiVersion: v1
kind: Service
metadata:
  name: actorbroker
  labels: { app.kubernetes.io/name: actorbroker }
spec:
  # Gives each pod a DNS name. Nodes must find each other before they are ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: actorbroker }
  ports:
    - { name: kafka, port: 9092 }
    - { name: cluster, port: 9093 }
---
apiVersion: v1
kind: Service
metadata:
  name: actorbroker-bootstrap
  labels: { app.kubernetes.io/name: actorbroker }
spec:
  selector: { app.kubernetes.io/name: actorbroker }
  ports:
    - { name: kafka, port: 9092 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: actorbroker
spec:
  # Three replicas with min.insync.replicas=2 tolerate one unavailable node. A node that is catching up is unavailable.
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: actorbroker }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: actorbroker
  labels: { app.kubernetes.io/name: actorbroker }
spec:
  serviceName: actorbroker
  replicas: 3
  # Pods start together, because the first start needs all controllers and later starts need a majority.
  # Updates still replace one pod at a time, and wait until it is ready.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  selector:
    matchLabels: { app.kubernetes.io/name: actorbroker }
  template:
    metadata:
      labels: { app.kubernetes.io/name: actorbroker }
    spec:
      terminationGracePeriodSeconds: 90
      securityContext: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654 }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: actorbroker }
      containers:
        - name: actorbroker
          image: actorbroker:local # REGISTRY/actorbroker:0.5.0
          args: ["start", "--config", "/etc/actorbroker/cluster.conf", "--data-dir", "/var/lib/actorbroker"]
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: cluster, containerPort: 9093 }
            - { name: metrics, containerPort: 9404 }
          env:
            - name: ACTORBROKER__NODE__ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: ACTORBROKER__CLUSTER__COOKIE
              valueFrom: { secretKeyRef: { name: actorbroker, key: cookie } }
            - name: ACTORBROKER__CLUSTER__VOTERS
              value: 0@actorbroker-0.actorbroker:9093,1@actorbroker-1.actorbroker:9093,2@actorbroker-2.actorbroker:9093
            - name: ACTORBROKER__LISTENERS
              value: PLAINTEXT://0.0.0.0:9092
            - name: ACTORBROKER__ADVERTISED_LISTENERS
              value: PLAINTEXT://$(POD_NAME).actorbroker.$(POD_NAMESPACE).svc:9092
            - name: ACTORBROKER__TOPICS__DEFAULT_REPLICATION_FACTOR
              value: "3"
            - name: ACTORBROKER__METRICS__LISTENER
              value: ":9404"
          # /health/ready would let an update stop the next pod while this pod's replicas are still catching up.
          readinessProbe:
            httpGet: { path: /health/in-sync, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 3
          # Succeeds during log recovery and while the node waits for the controllers, when a restart would not help.
          livenessProbe:
            httpGet: { path: /health/live, port: metrics }
            initialDelaySeconds: 30
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            requests: { cpu: "1", memory: 1Gi }
            limits: { memory: 4Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: ["ALL"] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/actorbroker }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests: { storage: 100Gi }
