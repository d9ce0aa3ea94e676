# Three nodes, each controller and broker. Nodes have the ids 0, 1 and 2. Needs Kubernetes 1.28 (for the pod index) and an image:
#   docker build -f deploy/Dockerfile -t REGISTRY/actorbroker:0.3.0 . && docker push REGISTRY/actorbroker:0.3.0
# Write that name into `image:` below. actorbroker:local, which docker compose builds, is only there where the nodes have it already (kind load, minikube image load). Then:
#   kubectl create namespace actorbroker
#   kubectl -n actorbroker create secret generic actorbroker --from-literal=cookie="$(head -c 24 /dev/urandom | base64)"
#   kubectl -n actorbroker apply -f deploy/kubernetes
# Clients of all namespaces use actorbroker-0.actorbroker.actorbroker.svc:9092 and the others as bootstrap servers (pod, service, namespace), or
# actorbroker-bootstrap.actorbroker.svc:9092. The nodes tell them the same names.
apiVersion: v1
kind: Service
metadata:
  name: actorbroker
  labels: { app.kubernetes.io/name: actorbroker }
spec:
  # Gives each pod a name. Nodes must find each other before they are ready.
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
  # With three replicas and min.insync.replicas=2 one node may be away; a node that is not in sync yet is not ready and counts as away.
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
  # All start together: the very first start needs all controllers once, every later one a majority. Updates still go one pod at a time, each waiting for readiness.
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
          image: actorbroker:local # REGISTRY/actorbroker:0.3.0
          args: ["start", "--config", "/etc/actorbroker/cluster.conf", "--data-dir", "/var/lib/actorbroker"]
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: cluster, containerPort: 9093 }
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
          # Ready when every partition that has a replica here counts it as in sync.
          readinessProbe:
            exec:
              command: ["sh", "-c", "exec actorbroker cluster --bootstrap-server 127.0.0.1:9092 --in-sync $ACTORBROKER__NODE__ID"]
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 3
          # Alive when the process answers in its data directory, as it does also while it recovers its logs or waits for a majority of the controllers: its port is
          # closed then, and a restart would only begin the recovery anew.
          livenessProbe:
            exec:
              command: ["actorbroker", "status", "--data-dir", "/var/lib/actorbroker"]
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
