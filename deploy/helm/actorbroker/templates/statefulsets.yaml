{{- if include "actorbroker.enabled" . -}}
{{- $name := include "actorbroker.name" . }}
{{- $secret := include "actorbroker.secretName" . | quote }}
{{- range $component := include "actorbroker.components" . | fromJsonArray }}
{{- with $ }}
{{- $pool := get .Values (printf "%ss" $component) }}
{{- $selector := include "actorbroker.selector" (list . $component) }}
{{- $isBroker := eq $component "broker" }}
{{- $readsZone := and $isBroker .Values.racks.enabled .Values.racks.kubectlImage }}
{{- $hasFiles := and $isBroker (not .Values.plainManifest) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "actorbroker.poolName" (list . $component) }}
  labels:
    {{- include "actorbroker.labels" (list . $component) | nindent 4 }}
  {{- if $hasFiles }}
  annotations:
    # The next upgrade compares its values with these.
    actorbroker/controllers: {{ include "actorbroker.controllerLayout" . }}
    actorbroker/cluster-tls: {{ include "actorbroker.clusterTls" . | quote }}
    actorbroker/sasl: {{ .Values.sasl.enabled | quote }}
    {{- if include "actorbroker.connected" . }}
    # Tells the scale guard that the drain hook has run.
    actorbroker/drained-to: {{ $pool.replicas | quote }}
    {{- end }}
  {{- end }}
spec:
  serviceName: {{ include "actorbroker.poolName" (list . $component) }}
  replicas: {{ $pool.replicas }}
  {{- if not $isBroker }}
  ordinals: { start: {{ ternary 1000 2000 (eq $component "controller") }} }
  {{- end }}
  # Pods start together, because the first start needs all controllers and later starts need a majority.
  # Updates still replace one pod at a time, and wait until it is ready.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "actorbroker.podLabels" (list . $component) | nindent 8 }}
      {{- $annotations := deepCopy .Values.podAnnotations }}
      {{- if and $isBroker .Values.external.enabled }}
      {{- $addresses := pick .Values.external "type" "host" "port" "firstNodePort" }}
      {{- $_ := set $annotations "actorbroker/external-checksum" (toJson $addresses | sha256sum) }}
      {{- end }}
      {{- with .Values.tuning }}
      {{- $_ := set $annotations "actorbroker/tuning-checksum" (sha256sum .) }}
      {{- end }}
      {{- with $annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      terminationGracePeriodSeconds: 90
      {{- if or $readsZone (.Values.serviceAccount).create (.Values.serviceAccount).name }}
      serviceAccountName: {{ include "actorbroker.serviceAccount" . }}
      {{- end }}
      automountServiceAccountToken: {{ not (empty (or $readsZone (.Values.serviceAccount).automount)) }}
      {{- include "actorbroker.podCommon" . | nindent 6 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with $pool.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $pool.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity:
        {{- with $pool.affinity }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- $selector | nindent 20 }}
        {{- end }}
      {{- if .Values.racks.enabled }}
      topologySpreadConstraints:
        # DoNotSchedule also keeps the pods off nodes that have no zone.
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels:
              {{- $selector | nindent 14 }}
      {{- end }}
      {{- if $readsZone }}
      initContainers:
        - name: zone
          image: {{ .Values.racks.kubectlImage | quote }}
          command:
            - sh
            - -ec
            - kubectl get node "$NODE_NAME" -o jsonpath='{.metadata.labels.topology\.kubernetes\.io/zone}' >/tmp/zone; test -s /tmp/zone
          env:
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
          resources:
            requests: { cpu: 50m, memory: 64Mi }
            limits: { memory: 256Mi }
          {{- include "actorbroker.containerSecurity" . | nindent 10 }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      {{- end }}
      containers:
        - name: actorbroker
          image: {{ include "actorbroker.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: {{ include "actorbroker.nodeArgs" (list . $component) }}
          ports:
            - { name: cluster, containerPort: 9093 }
            - { name: metrics, containerPort: 9404 }
            {{- if $isBroker }}
            - { name: kafka, containerPort: 9092 }
            {{- if .Values.external.enabled }}
            - { name: external, containerPort: 9095 }
            {{- end }}
            {{- if .Values.mqtt.enabled }}
            {{- range $protocol, $port := include "actorbroker.mqttPorts" . | fromYaml }}
            - { name: {{ $protocol }}, containerPort: {{ $port }} }
            {{- end }}
            {{- end }}
            {{- if (.Values.stomp).enabled }}
            {{- range $protocol, $port := include "actorbroker.stompPorts" . | fromYaml }}
            - { name: {{ $protocol }}, containerPort: {{ $port }} }
            {{- end }}
            {{- end }}
            {{- if .Values.amqp.enabled }}
            {{- range $protocol, $port := include "actorbroker.amqpPorts" . | fromYaml }}
            - { name: {{ $protocol }}, containerPort: {{ $port }} }
            {{- end }}
            {{- if .Values.azure.port443 }}
            - { name: https, containerPort: 8443 }
            {{- end }}
            {{- end }}
            {{- if .Values.http.enabled }}
            {{- range $service, $port := include "actorbroker.httpPorts" . | fromYaml }}
            - { name: {{ $service }}, containerPort: {{ $port }} }
            {{- end }}
            {{- end }}
            {{- end }}
          env:
            - name: ACTORBROKER__NODE__ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            {{- if and $isBroker .Values.external.enabled }}
            - name: HOST_IP
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
            {{- end }}
            {{- if and $isBroker .Values.racks.enabled (not $readsZone) }}
            - name: ACTORBROKER__NODE__RACK
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            {{- end }}
            - name: ACTORBROKER__CLUSTER__COOKIE
              valueFrom: { secretKeyRef: { name: {{ $secret }}, key: cookie } }
            # Present only while the cookie is being rotated.
            - name: ACTORBROKER__CLUSTER__ALTERNATE_COOKIE
              valueFrom: { secretKeyRef: { name: {{ $secret }}, key: alternate-cookie, optional: true } }
            # Without this key, a cluster keeps the id that it derived from its voters.
            - name: ACTORBROKER__NODE__CLUSTER_ID
              valueFrom: { secretKeyRef: { name: {{ $secret }}, key: cluster-id, optional: true } }
            {{- if and $isBroker .Values.sasl.enabled }}
            {{- include "actorbroker.adminPassword" . | nindent 12 }}
            - name: ACTORBROKER__FIRST_USERS
              value: admin:$(ADMIN_PASSWORD)
            {{- end }}
            {{- if and $isBroker .Values.azure.keys }}
            {{- $keys := list }}
            {{- range $index, $key := .Values.azure.keys }}
            {{- $keys = append $keys (printf "%s:$(AZURE_KEY_%d)" $key.name $index) }}
            - name: AZURE_KEY_{{ $index }}
              valueFrom: { secretKeyRef: { name: {{ $key.secretName | quote }}, key: {{ $key.secretKey | default "key" | quote }} } }
            {{- end }}
            - name: ACTORBROKER__AZURE__KEYS
              value: {{ join "," $keys | quote }}
            {{- end }}
            {{- range $key, $value := include "actorbroker.nodeSettings" (list . $component) | fromYaml }}
            - name: ACTORBROKER__{{ $key | upper | replace "." "__" | replace "-" "_" }}
              value: {{ $value | quote }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          # /health/ready would let an update stop the next pod while this pod's replicas are still catching up.
          readinessProbe:
            httpGet: { path: /health/in-sync, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 3
            {{- if semverCompare "<1.34.0-0" .Capabilities.KubeVersion.Version }}
            # Before Kubernetes 1.34, an update of Parallel pods ignores minReadySeconds, so the probe waits instead.
            successThreshold: {{ add1 (div (add .Values.minReadySeconds 4) 5) }}
            {{- end }}
          # Succeeds during log recovery and while the node waits for the controllers, when a restart would not help.
          livenessProbe:
            httpGet: { path: /health/live, port: metrics }
            initialDelaySeconds: 30
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            {{- toYaml $pool.resources | nindent 12 }}
          {{- include "actorbroker.containerSecurity" . | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/actorbroker }
            - { name: tmp, mountPath: /tmp }
            {{- if $hasFiles }}
            - { name: chart, mountPath: /etc/actorbroker-chart }
            {{- end }}
            {{- if .Values.tuning }}
            - { name: tuning, mountPath: /etc/actorbroker/conf.d/tuning.conf, subPath: tuning.conf, readOnly: true }
            {{- end }}
            {{- if .Values.tls.secretName }}
            - { name: tls, mountPath: /etc/actorbroker-tls }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- if not $pool.storage }}
        - { name: data, emptyDir: {} }
        {{- end }}
        {{- if $hasFiles }}
        - { name: chart, configMap: { name: {{ $name }} } }
        {{- end }}
        {{- if .Values.tuning }}
        - { name: tuning, configMap: { name: {{ $name }}-tuning } }
        {{- end }}
        {{- with .Values.tls.secretName }}
        - { name: tls, secret: { secretName: {{ . | quote }} } }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- with $pool.storage }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        {{- with .className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: { storage: {{ .size }} }
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
