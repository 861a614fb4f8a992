# Three replicas, each with a volume of its own, and two front ends.
#
#   hearsay key make cluster.key
#   kubectl create secret generic hearsay --from-file=cluster.key
#   kubectl apply -f kubernetes.yaml
#
# Change `image`, and `--service kv` in both places. TLS: put certificate, key and authority into the secret, add
# --tls-cert, --tls-key and --tls-ca to both commands, and make the probes of replicas `tcpSocket`, because replicas
# require a client certificate. Give the probes of front ends `scheme: HTTPS`.

apiVersion: v1
kind: Service
metadata:
  name: hearsay-replicas
  labels: { app: hearsay, part: replica }
spec:
  # Headless: the name has the addresses of all replicas.
  clusterIP: None
  # Include replicas that are not ready: one of them may be the founder.
  publishNotReadyAddresses: true
  selector: { app: hearsay, part: replica }
  ports: [{ name: hearsay, port: 7200 }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hearsay-rm
  labels: { app: hearsay, part: replica }
spec:
  serviceName: hearsay-replicas
  replicas: 3
  # Start all pods at once, as needed after a power cut. Rolling updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: hearsay, part: replica }
  template:
    metadata:
      labels: { app: hearsay, part: replica }
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '7200'
    spec:
      # On SIGTERM a replica hands over, finishes its requests, and saves a last snapshot.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: hearsay, part: replica }
      containers:
        - name: replica
          image: hearsay
          # The first one founds the cluster, once. --replace: a replica whose volume is lost takes its old place.
          command: [/bin/sh, -c]
          args:
            - >-
              case "$POD_NAME" in *-0) set -- --init ;; esac;
              exec hearsay replica "$@" --replace
              --name "$POD_NAME" --listen 0.0.0.0:7200 --advertise "$POD_NAME.hearsay-replicas:7200"
              --service kv --data /data --discover dns://hearsay-replicas:7200
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: HEARSAY_CLUSTER_KEY, value: /etc/hearsay/cluster.key }
          ports: [{ name: hearsay, containerPort: 7200 }]
          # A large state takes its time to load.
          startupProbe:
            httpGet: { path: /livez, port: hearsay }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: hearsay }
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: hearsay }
            periodSeconds: 5
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: keys, mountPath: /etc/hearsay, readOnly: true }
      volumes:
        - name: keys
          secret: { secretName: hearsay }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
---
# Keeps a majority running while nodes are drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hearsay-replicas
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: hearsay, part: replica }
---
apiVersion: v1
kind: Service
metadata:
  name: hearsay
  labels: { app: hearsay, part: frontend }
spec:
  selector: { app: hearsay, part: frontend }
  ports: [{ name: hearsay, port: 7100 }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hearsay-fe
  labels: { app: hearsay, part: frontend }
spec:
  replicas: 2
  selector:
    matchLabels: { app: hearsay, part: frontend }
  template:
    metadata:
      labels: { app: hearsay, part: frontend }
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '7100'
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: frontend
          image: hearsay
          args:
            - frontend
            - --name=$(POD_NAME)
            - --listen=0.0.0.0:7100
            - --advertise=$(POD_IP):7100
            - --service=kv
            - --discover=dns://hearsay-replicas:7200
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - { name: HEARSAY_CLUSTER_KEY, value: /etc/hearsay/cluster.key }
          ports: [{ name: hearsay, containerPort: 7100 }]
          livenessProbe:
            httpGet: { path: /livez, port: hearsay }
            timeoutSeconds: 10
          readinessProbe:
            httpGet: { path: /readyz, port: hearsay }
            periodSeconds: 5
          resources:
            requests: { cpu: 250m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: keys, mountPath: /etc/hearsay, readOnly: true }
      volumes:
        - name: keys
          secret: { secretName: hearsay }
