# Ephemeral hubs, which keep their data only while one of them runs. See docs/operate/kubernetes.md.

# One name for all pods. A new pod must reach the others before it can be ready.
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
kind: Deployment
metadata:
  name: syncline
spec:
  replicas: 3
  # An old pod ends only after a new one has the data.
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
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
            - --profile=instance
            - --cluster=default
            - --listen=0.0.0.0:7946
            - --join=syncline-peers
            - --secret=/etc/syncline/keys/cluster.secret
            - --http=0.0.0.0:7947
            - --behind-remote-proxy
            - --tokens=/etc/syncline/keys/tokens.txt
            - --policy=/etc/syncline/keys/policy.txt
            - --log-format=json
          ports:
            - name: peers
              containerPort: 7946
            - name: http
              containerPort: 7947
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
        - name: data
          emptyDir: {}
