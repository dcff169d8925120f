/** Who held a pod's name, and when: written by the containers themselves into one file, which all boards of a lab share. */
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";

export interface Holder {
  /** The pod's uid, and when the container began. */
  readonly id: string;
  /** Seconds since the machine's start: all boards of a lab have the same clock. */
  readonly firstSeconds: number;
  readonly lastSeconds: number;
}

/** Ten times a second. The line is one write, so that those of two holders never mix. */
const hold = `read since _ < /proc/uptime; name=$(hostname)
while read now _ < /proc/uptime; do echo "$POD_UID/$since $now" >> "/names/$name"; sleep 0.1; done`;

/** A StatefulSet whose pods leave a lost board at once, and write down into `directory` that they run. */
export function holdingStatefulSet(name: string, directory: string, boards: readonly string[]) {
  const labels = { app: name };
  const anyOf = { key: "kubernetes.io/hostname", operator: "In", values: boards };
  const env = [{ name: "POD_UID", valueFrom: { fieldRef: { fieldPath: "metadata.uid" } } }];
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          terminationGracePeriodSeconds: 1,
          tolerations: [
            { key: "node.kubernetes.io/unreachable", operator: "Exists", effect: "NoExecute", tolerationSeconds: 0 },
          ],
          affinity: {
            nodeAffinity: {
              requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [anyOf] }] },
            },
          },
          containers: [
            {
              name,
              image: "bramble/hello:1",
              command: ["sh", "-c", hold],
              env,
              volumeMounts: [{ name: "names", mountPath: "/names" }],
            },
          ],
          volumes: [{ name: "names", hostPath: { path: directory } }],
        },
      },
    },
  };
}

export function emptyNames(directory: string): void {
  for (const file of readdirSync(directory)) rmSync(join(directory, file));
}

/** Those of one pod's name, in the order in which they began. */
export function holdersOf(directory: string, podName: string): readonly Holder[] {
  const lines = readFileSync(join(directory, podName), "utf8").trimEnd().split("\n");
  const byId = Map.groupBy(lines, (line) => line.split(" ")[0] ?? "");
  return Array.from(byId, ([id, own]) => {
    const times = own.map((line) => Number(line.split(" ")[1]));
    return { id, firstSeconds: Math.min(...times), lastSeconds: Math.max(...times) };
  }).sort((one, other) => one.firstSeconds - other.firstSeconds);
}
