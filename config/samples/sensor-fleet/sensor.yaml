# A sensor on every board, which reads its settings from values.yaml and is rolled out as rollout-policy.yaml says.
# The image is made by scripts/make-sample-image; no registry is needed.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: sensor
  annotations:
    bramble.io/rollout-policy: sensors
    bramble.io/restart-on-change: "true"
spec:
  selector:
    matchLabels:
      app: sensor
  template:
    metadata:
      labels:
        app: sensor
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: sensor
          image: bramble/hello:1
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - while true; do echo "$ROOM, corrected by $OFFSET"; echo >/tmp/measured; sleep "$INTERVAL"; done
          envFrom:
            - configMapRef:
                name: sensor
          # A rollout can only judge what the probe tells it.
          readinessProbe:
            exec:
              command: [sh, -c, test -e /tmp/measured]
            periodSeconds: 5
          volumeMounts:
            - name: tmp
              mountPath: /tmp
          resources:
            requests:
              cpu: 10m
              memory: 8Mi
            limits:
              memory: 32Mi
      volumes:
        - name: tmp
          emptyDir:
            medium: Memory
