# A cluster of three nodes. It needs the Secret `raftcache`, and kubernetes-first-start.yaml to
# begin: see docs/deployment.md.

# For clients. It leads to the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: raftcache
spec:
  selector: { app.kubernetes.io/name: raftcache }
  ports:
    - { name: redis, port: 6379 }
---
# Gives each pod a name, also before it is ready: it only gets ready when the others reach it.
apiVersion: v1
kind: Service
metadata:
  name: raftcache-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: raftcache }
  ports:
    - { name: peers, port: 7101 }
    - { name: redis, port: 6379 }
    - { name: http, port: 7180 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: raftcache
spec:
  maxUnavailable: 1
  # Otherwise pods that all crash could not be replaced.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app.kubernetes.io/name: raftcache }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raftcache
spec:
  serviceName: raftcache-peers
  replicas: 3
  # By default the second pod waits for the first, which never gets ready alone.
  podManagementPolicy: Parallel
  # A rolling update ignores the disruption budget, and deletes a ready pod beside one that is not.
  # deploy/rollout.sh replaces the pods within the budget.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app.kubernetes.io/name: raftcache }
  template:
    metadata:
      labels: { app.kubernetes.io/name: raftcache }
      # For `kubectl exec`, if a sidecar is injected.
      annotations: { kubectl.kubernetes.io/default-container: raftcache }
    spec:
      automountServiceAccountToken: false
      # The variables of service links, such as RAFTCACHE_PORT, would be read as flags.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      # Two members on one host would fail together. A drained pod waits for a host of its own.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: raftcache }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: raftcache }
      containers:
        - name: raftcache
          image: raftcache:0.14.0
          args:
            - --id=$(POD)
            - --listen=$(POD).raftcache-peers:7101
            - --bind=0.0.0.0:7101
            # For a pod with an empty volume that is not an initial member. The list has five pods,
            # because after quorum loss the only member can be any pod of a cluster that has grown.
            - --join=raftcache-0.raftcache-peers:6379,raftcache-1.raftcache-peers:6379,raftcache-2.raftcache-peers:6379,raftcache-3.raftcache-peers:6379,raftcache-4.raftcache-peers:6379
            - --cluster-secret-file=/etc/raftcache/cluster-secret
            - --redis=0.0.0.0:6379
            - --announce=$(POD).raftcache-peers.$(NAMESPACE).svc:6379
            - --http=0.0.0.0:7180
            # The memory below exceeds 1.7 times this and 350 MB (docs/performance.md).
            - --max-memory=256mb
            - --log-format=json
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            # Variables, so that the commands of `kubectl exec` have them, too. Keep the subfolder:
            # the pods of all releases have their data in it.
            - { name: RAFTCACHE_DATA, value: /data/node }
            - { name: RAFTCACHE_REQUIREPASS_FILE, value: /etc/raftcache/password }
          envFrom:
            - configMapRef: { name: raftcache-first-start, optional: true }
          ports:
            - { name: peers, containerPort: 7101 }
            - { name: redis, containerPort: 6379 }
            - { name: http, containerPort: 7180 }
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            # No CPU limit: a node that is throttled misses heartbeats.
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secrets, mountPath: /etc/raftcache, readOnly: true }
      volumes:
        - name: secrets
          secret: { secretName: raftcache, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 4Gi }
