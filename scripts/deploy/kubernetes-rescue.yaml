# Mounts the volume of the stopped pod SURVIVOR read-only, for kubectl exec; see
# docs/cluster/deploy.md.

apiVersion: v1
kind: Pod
metadata:
  name: maelraft-rescue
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
      # The image has no sleep, so an empty node on loopback keeps the pod running.
      args:
        - serve
        - --id=idle
        - --peers=idle=127.0.0.1:4000
        - --data-dir=/scratch
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: data
          mountPath: /var/lib/maelraft
          readOnly: true
        - name: scratch
          mountPath: /scratch
  volumes:
    - name: data
      persistentVolumeClaim:
        claimName: data-SURVIVOR
    - name: scratch
      emptyDir: {}
