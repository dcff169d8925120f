/** The workloads of a small fleet that is never at rest. */
import { sampleService, sampleWorkload } from "#test/lab/sample-manifests.ts";
import { sampleImageName } from "../sample-image.ts";

const repeating = (script: string, seconds: number) => [
  "sh",
  "-c",
  `trap exit TERM; while true; do ${script}; sleep ${seconds} & wait; done`,
];

/** MQTT 3.1.1's CONNECT, and a PUBLISH to `sensors/soil` with QoS 1. The sample image has no MQTT client. */
const readingPackets = String.raw`\020\015\000\004MQTT\004\002\000\074\000\001s\062\021\000\014sensors/soil\000\001x`;

/** A CronJob for each minute, a crashing pod, two probes, a log line a second, and a web site. */
export function boardWorkloads(board: string): object[] {
  const container = { name: "main", image: sampleImageName, command: ["echo", "done"] };
  const pod = { restartPolicy: "Never", nodeSelector: { "kubernetes.io/hostname": board }, containers: [container] };
  const web = `web-${board}`;
  const path = { path: "/", pathType: "Prefix", backend: { service: { name: web, port: { number: 80 } } } };
  return [
    {
      apiVersion: "batch/v1",
      kind: "CronJob",
      metadata: { name: `tick-${board}` },
      spec: { schedule: "* * * * *", jobTemplate: { spec: { template: { spec: pod } } } },
    },
    sampleWorkload("Deployment", `crash-${board}`, { board, container: { command: ["sh", "-c", "exit 1"] } }),
    sampleWorkload("Deployment", web, {
      board,
      container: { readinessProbe: { httpGet: { port: 8080 }, timeoutSeconds: 10 } },
    }),
    sampleWorkload("Deployment", `talk-${board}`, {
      board,
      container: {
        command: repeating("echo a line", 1),
        readinessProbe: { exec: { command: ["true"] }, timeoutSeconds: 10 },
      },
    }),
    sampleService(web),
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "Ingress",
      metadata: { name: web },
      spec: { rules: [{ host: `${board}.example.com`, http: { paths: [path] } }] },
    },
  ];
}

/** A sensor on `board` that writes to a claim with a copy each minute, and sends its readings through a bridge to `url`. */
export function sensorWorkloads(board: string, url: string): object[] {
  const script = `echo 1 >>/data/readings; (printf '${readingPackets}'; sleep 2) | nc -w 5 readings 1883 >/dev/null`;
  return [
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "data", annotations: { "bramble.io/copies": "1", "bramble.io/copy-interval": "1m" } },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } },
    },
    {
      apiVersion: "bramble.io/v1",
      kind: "MqttBridge",
      metadata: { name: "readings" },
      spec: { url, send: [{ topic: "sensors/#" }] },
    },
    sampleWorkload("Deployment", "sensor", {
      board,
      container: { command: repeating(script, 8), volumeMounts: [{ name: "data", mountPath: "/data" }] },
      pod: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] },
    }),
  ];
}

/** A backup every ten minutes, into the directory `repository` on `board`. */
export function backupObjects(board: string, repository: string): object[] {
  const metadata = { name: "backups", namespace: "kube-system" };
  return [
    { apiVersion: "v1", kind: "Secret", metadata, stringData: { password: "horse" } },
    {
      apiVersion: "bramble.io/v1",
      kind: "BackupSchedule",
      metadata: { name: "often" },
      spec: { schedule: "*/10 * * * *", repository, board, allowSystemDisk: true, secretName: metadata.name },
    },
  ];
}
