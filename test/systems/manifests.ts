/** The objects of the story. Each board has its own, so that every step is seen to work on every system. */
import { sampleImageName } from "#scripts/sample-image.ts";
import type { System } from "./systems.ts";

const image = `image: "${sampleImageName}", imagePullPolicy: Never`;
/** A pod stays on its board, however long an emulated reboot takes. */
const stays = "tolerations: [{operator: Exists, effect: NoExecute}]";
const on = ({ name }: System) => `nodeSelector: {kubernetes.io/hostname: ${name}}`;

export function nodePortOf({ host }: System): number {
  return 30_000 + host;
}

export const web = (system: System, replicas = 1) => `apiVersion: apps/v1
kind: Deployment
metadata: {name: web-${system.name}}
spec:
  replicas: ${replicas}
  selector: {matchLabels: {app: web, board: ${system.name}}}
  template:
    metadata: {labels: {app: web, board: ${system.name}}}
    spec:
      ${on(system)}
      ${stays}
      containers:
        - {name: web, ${image}, env: [{name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]}
---
apiVersion: v1
kind: Service
metadata: {name: web-${system.name}}
spec:
  type: NodePort
  selector: {app: web, board: ${system.name}}
  ports: [{port: 80, targetPort: 8080, nodePort: ${nodePortOf(system)}}]
`;

/** A client of the web pods, with a claim. It holds 8 MiB and works a little, so that `kubectl top` has figures. */
export const guest = (system: System) => `apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: notes-${system.name}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: guest-${system.name}}
spec:
  ${on(system)}
  ${stays}
  securityContext: {runAsUser: 1000, fsGroup: 1000}
  containers:
    - {name: guest, ${image}, volumeMounts: [{name: notes, mountPath: /notes}],
       command: [sh, -c, "trap exit TERM; busybox dd if=/dev/zero bs=8M | while sleep 5; do true; done & wait"]}
  volumes: [{name: notes, persistentVolumeClaim: {claimName: notes-${system.name}}}]
`;

export const webOnlyPolicy = `apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web-only}
spec:
  podSelector: {matchLabels: {app: web}}
  ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]
`;

export const site = ({ name }: System) => `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: ${name}}
spec:
  rules:
    - host: ${name}.example.org
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web-${name}, port: {number: 80}}}}]}
`;

export const lateService = ({ name }: System) => `apiVersion: v1
kind: Service
metadata: {name: late}
spec:
  selector: {app: web, board: ${name}}
  ports: [{port: 80, targetPort: 8080}]
`;

/** Waits for the file `/go`, then fills 64 MiB, with a limit of 32 MiB, and ends. */
export const limited = (system: System) => `apiVersion: v1
kind: Pod
metadata: {name: limited-${system.name}}
spec:
  ${on(system)}
  ${stays}
  restartPolicy: Never
  containers:
    - {name: limited, ${image}, resources: {limits: {memory: 32Mi, cpu: 500m}},
       command: [sh, -c, "cat /sys/fs/cgroup/cpu.max; until [ -e /go ]; do sleep 1; done; exec busybox dd if=/dev/zero of=/dev/null bs=64M count=1"]}
`;

/** Fills its memory and keeps it: dd waits for ever to write its one block into the pipe. */
export const greedy = (system: System, mebibytes: number) => `apiVersion: v1
kind: Pod
metadata: {name: greedy-${system.name}}
spec:
  ${on(system)}
  ${stays}
  containers:
    - {name: greedy, ${image}, command: [sh, -c, "busybox dd if=/dev/zero bs=${mebibytes}M count=1 | sleep 86400"]}
`;

/** Prints its AppArmor profile, the program of a child, and that child's status after a signal: 143 if it arrived. */
export const hardened = (system: System) => `apiVersion: v1
kind: Pod
metadata: {name: hardened-${system.name}}
spec:
  ${on(system)}
  ${stays}
  restartPolicy: Never
  containers:
    - {name: hardened, ${image}, securityContext: {allowPrivilegeEscalation: false},
       command: [sh, -c, "cat /proc/self/attr/current; sleep 20 & sleep 2; busybox readlink /proc/$!/exe; kill $!; wait $! 2>/dev/null; echo status $?"]}
`;

/** Gives the system's web pod an address of the LAN, for which only its own board answers. */
export const lanService = ({ name }: System, address: string) => `apiVersion: v1
kind: ConfigMap
metadata: {name: load-balancer, namespace: kube-system}
data: {addresses: ${address}-${address}}
---
apiVersion: v1
kind: Service
metadata: {name: lan}
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector: {app: web, board: ${name}}
  ports: [{port: 80, targetPort: 8080}]
`;
