# Three pods, each with a replica, a front end and a volume.
#
#   hearsay key make cluster.key
#   kubectl create secret generic hearsay --from-file=cluster.key
#   kubectl apply -f kubernetes.yaml
#
# Change `image` and `--service` first. Clients connect to ws://hearsay.NAMESPACE.svc:7100.
# kustomization.yaml adds TLS, and prometheus.yml scrapes the pods. To make a backup:
#
#   umask 077
#   kubectl exec hearsay-rm-0 -- \
#     sh -c 'HEARSAY_TOKEN=$(hearsay token make --user backup --role admin) hearsay backup -' > "kv-$(date +%F-%H%M%S).hearsay"

apiVersion: v1
kind: Service
metadata:
  name: hearsay-replicas
  labels: { app: hearsay, part: replica }
spec:
  # Headless: each pod gets a name below this one.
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
  # Start all pods at once, as needed at the first start and after a power cut. Rolling updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: hearsay, part: replica }
  template:
    metadata:
      labels: { app: hearsay, part: replica }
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
          # Pod 0 founds the cluster, once all pods in --join report that they have none. Further pods need no entry there.
          # With --replace, a pod that lost its volume copies the state from a peer.
          # [::] covers IPv4 too, but needs a kernel with IPv6.
          command:
            - /bin/sh
            - -c
            - |
              case "$POD_NAME" in *-0) set -- --init "$@" ;; esac
              case "$POD_IPS" in *:*) any='[::]' ;; *) any=0.0.0.0 ;; esac
              replicas="hearsay-replicas.$POD_NAMESPACE.svc"
              exec hearsay serve --name "$POD_NAME" \
                --join "hearsay-rm-0.$replicas:7200,hearsay-rm-1.$replicas:7200,hearsay-rm-2.$replicas:7200" \
                --listen "$any:7200" --advertise "$POD_NAME.$replicas:7200" \
                --client-listen "$any:7100" --client-advertise "$POD_NAME.$replicas:7100" "$@"
            - sh
          # Every pod stores every file. For more files, enlarge the volume too, or add --files=s3://BUCKET.
          # For a service with jobs, add --jobs=FILE here, and their secrets to `env`.
          args: [--service=kv, --data=/data, --quota=400MiB, --file-quota=5GiB, --replace, --stay-retired]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: POD_IPS
              valueFrom: { fieldRef: { fieldPath: status.podIPs } }
            - { name: HEARSAY_CLUSTER_KEY, value: /etc/hearsay/cluster.key }
            # A backup needs a temporary file for its rows, and only the volume is writable.
            - { name: TMPDIR, value: /data }
          ports: [{ name: hearsay, containerPort: 7200 }, { name: client, containerPort: 7100 }]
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
          # Allow 300 MiB plus four times the quota, and 1100 MiB more for a long log, a join and a backup.
          # Each of the two readers of long queries needs up to 912 MiB plus the quota.
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 6Gi }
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
  selector: { app: hearsay, part: replica }
  ports: [{ name: hearsay, port: 7100, targetPort: client }]
