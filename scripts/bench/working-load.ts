/** What a working board runs: ten pods with three exec probes, a log line, a reading and a copied claim, and an hourly CronJob. */
import { mosquittoImageName } from "#test/lab/mosquitto-image.ts";
import { sampleImageName } from "../sample-image.ts";

export const workingBoard = "b2";
export const workingPods = 10;
export const cronJobName = "hourly";
export const boardJobName = "hourly";

const probe = { livenessProbe: { exec: { command: ["cat", "/etc/hostname"] }, periodSeconds: 10, timeoutSeconds: 5 } };
const eachMinute = (line: string) => ({ command: ["sh", "-c", `while :; do ${line}; busybox sleep 60; done`] });

function podSpec(container: object, rest: object = {}) {
  return {
    nodeSelector: { "kubernetes.io/hostname": workingBoard },
    terminationGracePeriodSeconds: 0,
    containers: [{ name: "main", image: sampleImageName, imagePullPolicy: "Never", ...container }],
    ...rest,
  };
}

const run = podSpec({ command: ["echo", "done"] }, { restartPolicy: "OnFailure" });

function deployment(name: string, replicas: number, spec: object) {
  const labels = { app: name };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}

/** The CronJob is due at `minute` of each hour. Readings go to the broker at `brokerUrl`. */
export function workingLoad(brokerUrl: string, minute: number): readonly object[] {
  const saving = { ...eachMinute("busybox date >>/data/notes"), volumeMounts: [{ name: "data", mountPath: "/data" }] };
  const claim = { name: "data", persistentVolumeClaim: { claimName: "notes" } };
  const sensing = eachMinute("mosquitto_pub -h readings -q 1 -t sensors/soil -m $RANDOM");
  return [
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "notes" },
      spec: {
        storageClassName: "local-copied",
        accessModes: ["ReadWriteOnce"],
        resources: { requests: { storage: "100Mi" } },
      },
    },
    {
      apiVersion: "bramble.io/v1",
      kind: "MqttBridge",
      metadata: { name: "readings" },
      spec: { url: brokerUrl, send: [{ topic: "sensors/#" }] },
    },
    deployment("probed", 3, podSpec(probe)),
    deployment("logging", 1, podSpec(eachMinute("busybox date"))),
    deployment("sensing", 1, podSpec({ ...sensing, image: mosquittoImageName })),
    deployment("saving", 1, podSpec(saving, { volumes: [claim] })),
    deployment("serving", 4, podSpec({})),
    {
      apiVersion: "batch/v1",
      kind: "CronJob",
      metadata: { name: cronJobName },
      spec: { schedule: `${minute} * * * *`, timeZone: "UTC", jobTemplate: { spec: { template: { spec: run } } } },
    },
  ];
}

/** A BoardJob with the CronJob's pod, which is due at these minutes of each hour. */
export function workingBoardJob(minutes: readonly number[]): object {
  const spec = { schedule: `${minutes.join(",")} * * * *`, timeZone: "UTC", template: { spec: run } };
  return { apiVersion: "bramble.io/v1", kind: "BoardJob", metadata: { name: boardJobName }, spec };
}
