# Restores the backup on the pod's stdin to a new volume for maelraft-0; see docs/cluster/deploy.md.

# The StatefulSet uses an existing claim of this name.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-maelraft-0
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 10Gi
---
apiVersion: v1
kind: Pod
metadata:
  name: maelraft-restore
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: maelraft
      image: maelraft:local
      args:
        - restore
        - "-"
        - --id=maelraft-0
        - --peers=maelraft-0=maelraft-0.maelraft-peers:4000
        - --data-dir=/var/lib/maelraft
      stdin: true
      stdinOnce: true
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: data
          mountPath: /var/lib/maelraft
  volumes:
    - name: data
      persistentVolumeClaim:
        claimName: data-maelraft-0
