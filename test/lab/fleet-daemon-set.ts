/** A DaemonSet behind an ordinary Service on all boards of a large lab. By default it rolls out a quarter at a time. */
import { z } from "zod";
import { messageOf } from "#lib/errors.ts";
import type { RunCommand } from "#platform/host/run-command.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import type { FleetApi } from "./fleet-api.ts";
import type { Lab } from "./lab.ts";
import { waitUntil } from "./wait-until.ts";

const rolloutMsMax = 900_000;

const progressSchema = z.object({
  metadata: z.object({ generation: z.number() }),
  status: z
    .object({ observedGeneration: z.number(), updatedNumberScheduled: z.number(), numberReady: z.number() })
    .partial()
    .default({}),
});

interface DaemonSetShape {
  readonly maxUnavailable?: number | string;
  readonly hasService?: boolean;
}

/** Creates both, or changes one variable. The pods have no probe, which simulated boards could not answer. */
export async function applyDaemonSet(
  lab: Lab,
  name: string,
  version: number,
  { maxUnavailable = "25%", hasService = true }: DaemonSetShape = {},
): Promise<void> {
  const labels = { app: name };
  const env = [{ name: "VERSION", value: String(version) }];
  const containers = [{ name: "hello", image: sampleImageName, imagePullPolicy: "IfNotPresent", env }];
  const daemonSet = {
    selector: { matchLabels: labels },
    updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable } },
    template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 3, containers } },
  };
  const service = { selector: labels, ports: [{ port: 80, targetPort: 8080 }] };
  const items = [
    { apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name }, spec: daemonSet },
    ...(hasService ? [{ apiVersion: "v1", kind: "Service", metadata: { name }, spec: service }] : []),
  ];
  await lab.kubectl(
    ["apply", "--validate=false", "-f", "-"],
    JSON.stringify({ apiVersion: "v1", kind: "List", items }),
  );
}

/** Waits until so many pods have the DaemonSet's latest template and are ready. */
export async function waitForRollout(api: FleetApi, name: string, pods: number, everyMs = 1_000): Promise<void> {
  let lastSeen = "";
  const isDone = async () => {
    const text = await api.send("GET", `/apis/apps/v1/namespaces/default/daemonsets/${name}`);
    const { metadata, status } = progressSchema.parse(JSON.parse(text));
    lastSeen = JSON.stringify(status);
    const isCurrent = status.observedGeneration === metadata.generation;
    return isCurrent && status.updatedNumberScheduled === pods && status.numberReady === pods;
  };
  // An election on a busy machine does not end the wait.
  const askPatiently = () =>
    isDone().catch((error: unknown) => {
      lastSeen = messageOf(error);
      return false;
    });
  await waitUntil(`the DaemonSet ${name} is ready on ${pods} boards`, rolloutMsMax, askPatiently, everyMs).catch(
    (cause: unknown) => {
      throw new Error(`${messageOf(cause)}; last seen: ${lastSeen}`, { cause });
    },
  );
}

/** Runs the board's programs in the network of its pod. */
export async function enterPodNetwork(lab: Lab, board: string): Promise<RunCommand> {
  const [container = ""] = (
    await lab.docker(board, "ps", "--quiet", "--filter=label=bramble.io/container=hello")
  ).split("\n");
  if (container === "") throw new Error(`no pod runs on ${board}`);
  const pid = (await lab.docker(board, "inspect", "--format={{.State.Pid}}", container)).trim();
  return (command) => lab.on(board)(["nsenter", "--target", pid, "--net", ...command]);
}
