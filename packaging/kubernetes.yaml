# Three Syncline hubs. docs/operate/kubernetes.md explains how to make the image and the Secret `syncline`.

# Gives each pod a name. A new pod must reach the others before it can be ready.
apiVersion: v1
kind: Service
metadata:
  name: syncline-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: syncline
  ports:
    - name: peers
      port: 7946
      targetPort: peers
---
# For callers and the ingress. It leads only to pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: syncline
spec:
  selector:
    app.kubernetes.io/name: syncline
  ports:
    - name: http
      port: 7947
      targetPort: http
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: syncline
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: syncline
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: syncline
spec:
  serviceName: syncline-peers
  replicas: 3
  # A pod with a full disk or a lost volume must not keep the others from starting.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: syncline
  template:
    metadata:
      labels:
        app.kubernetes.io/name: syncline
    spec:
      automountServiceAccountToken: false
      # Their variables would begin with SYNCLINE_, like the daemon's options.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 946
        runAsGroup: 946
        fsGroup: 946
        # Otherwise each mount changes the files, and a voter that was killed and moved loses its vote.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: syncline
      containers:
        - name: syncline
          image: registry.example/syncline
          args:
            - serve
            # For a new cluster, run `syncline bootstrap` once, in one pod.
            - --profile=lasting-hub
            - --cluster=default
            - --listen=0.0.0.0:7946
            - --advertise=$(POD_NAME).syncline-peers:7946
            - --join=syncline-0.syncline-peers,syncline-1.syncline-peers,syncline-2.syncline-peers
            - --secret=/etc/syncline/keys/cluster.secret
            - --http=0.0.0.0:7947
            - --behind-remote-proxy
            - --tokens=/etc/syncline/keys/tokens.txt
            - --policy=/etc/syncline/keys/policy.txt
            - --log-format=json
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          ports:
            - name: peers
              containerPort: 7946
            - name: http
              containerPort: 7947
          # After an upgrade, the daemon may migrate its store before it answers.
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            # The ingress needs a moment to learn that the pod ends.
            preStop:
              exec:
                command: [sleep, "5"]
          resources:
            requests:
              cpu: 250m
              memory: 512Mi
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/syncline
            - name: keys
              mountPath: /etc/syncline/keys
              readOnly: true
      volumes:
        - name: keys
          secret:
            secretName: syncline
            defaultMode: 288  # 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
