# A daily backup of the cluster of kubernetes.yaml: see docs/recovery.md.
# `kubectl delete -f` with this file also deletes the volume, and with it all backups.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: raftcache-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 8Gi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: raftcache-backup
spec:
  schedule: "0 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A job that cannot start must not block the later jobs.
      activeDeadlineSeconds: 3600
      template:
        metadata:
          # Not the label of the nodes, which the services and the disruption budget select.
          labels: { app.kubernetes.io/name: raftcache-backup }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: backup
              image: raftcache:0.14.0
              # Keeps the newest 14 backups. If the backup fails, no file is deleted.
              command:
                - sh
                - -ec
                - |
                  cd /backups
                  raftcache backup "daily-$(date -u +%Y%m%dT%H%M%SZ).backup" \
                    --at raftcache-0.raftcache-peers:6379,raftcache-1.raftcache-peers:6379,raftcache-2.raftcache-peers:6379 \
                    --password-file /etc/raftcache/password
                  ls -r daily-*.backup | tail -n +15 | xargs rm -f
              resources:
                requests: { cpu: 100m, memory: 256Mi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: secrets, mountPath: /etc/raftcache, readOnly: true }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: raftcache-backups }
            - name: secrets
              secret:
                secretName: raftcache
                defaultMode: 0440
                items: [{ key: password, path: password }]
