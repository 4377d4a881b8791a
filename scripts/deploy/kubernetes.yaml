# A cluster of three nodes. It needs the Secret maelraft-certs, and the ConfigMap maelraft, which
# says whether an empty pod starts a new cluster or joins the running one; see
# docs/cluster/deploy.md.

# The names of the pods. They must resolve before the pods are ready, which needs a majority.
apiVersion: v1
kind: Service
metadata:
  name: maelraft-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: maelraft
  ports:
    - name: https
      port: 4000
---
# The ready pods, for clients and for pods that join.
apiVersion: v1
kind: Service
metadata:
  name: maelraft
spec:
  selector:
    app.kubernetes.io/name: maelraft
  ports:
    - name: https
      port: 4000
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: maelraft
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: maelraft
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: maelraft
spec:
  replicas: 3
  serviceName: maelraft-peers
  # No pod is ready alone, so the first one must not hold up the others.
  podManagementPolicy: Parallel
  # With that policy, a rolling update may delete a ready pod while another one is down, which costs
  # the quorum. So pods are restarted by hand; see docs/cluster/deploy.md.
  updateStrategy:
    type: OnDelete
    rollingUpdate: null # clears the default in an existing StatefulSet
  selector:
    matchLabels:
      app.kubernetes.io/name: maelraft
  template:
    metadata:
      labels:
        app.kubernetes.io/name: maelraft
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The preStop sleep, and then a stop, which waits for pending requests and a slow service.
      terminationGracePeriodSeconds: 100
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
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
                    app.kubernetes.io/name: maelraft
      containers:
        - name: maelraft
          image: maelraft:local
          args:
            - serve
            - --id=$(POD_NAME)
            - --listen=0.0.0.0:4000
            - --advertise=$(POD_NAME).maelraft-peers:4000
            - $(CLUSTER)
            - --tls=/etc/maelraft/certs
            - --data-dir=/var/lib/maelraft
            - --metrics-addr=0.0.0.0:9400
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: CLUSTER
              valueFrom:
                configMapKeyRef:
                  name: maelraft
                  key: cluster
          ports:
            - name: https
              containerPort: 4000
            - name: metrics
              containerPort: 9400
          # The node serves until the Service has dropped it. It also votes until the DNS caches of
          # its peers have expired, because the budget allows an eviction as soon as the last pod
          # is ready, and a peer may still have that pod's old address.
          lifecycle:
            preStop:
              sleep:
                seconds: 40
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          resources:
            requests:
              cpu: 250m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/maelraft
            - name: certs
              mountPath: /etc/maelraft/certs
              readOnly: true
      volumes:
        # The keys of a Secret have no directories. This lists five pods; add lines for more.
        - name: certs
          secret:
            secretName: maelraft-certs
            defaultMode: 0440
            items:
              - {key: ca.pem, path: ca.pem}
              - {key: client.pem, path: client.pem}
              - {key: ca.pem, path: maelraft-0/ca.pem}
              - {key: maelraft-0.pem, path: maelraft-0/node.pem}
              - {key: maelraft-0.key, path: maelraft-0/node.key}
              - {key: ca.pem, path: maelraft-1/ca.pem}
              - {key: maelraft-1.pem, path: maelraft-1/node.pem}
              - {key: maelraft-1.key, path: maelraft-1/node.key}
              - {key: ca.pem, path: maelraft-2/ca.pem}
              - {key: maelraft-2.pem, path: maelraft-2/node.pem}
              - {key: maelraft-2.key, path: maelraft-2/node.key}
              - {key: ca.pem, path: maelraft-3/ca.pem}
              - {key: maelraft-3.pem, path: maelraft-3/node.pem}
              - {key: maelraft-3.key, path: maelraft-3/node.key}
              - {key: ca.pem, path: maelraft-4/ca.pem}
              - {key: maelraft-4.pem, path: maelraft-4/node.pem}
              - {key: maelraft-4.key, path: maelraft-4/node.key}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
