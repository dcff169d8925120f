/** A person who works on a lab's fleet beside others: with a namespace, and a folder on a laptop. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { type Pod, podResource, podStatusText } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { ApiClient } from "#client/api-client.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import type { Lab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { administratorOf, serverOf } from "./lab-kubeconfig.ts";
import { labDirectory } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { eventually } from "./wait-until.ts";

/** Command lines are split at spaces; further arguments stay whole. All requests go to the first board. */
export interface LabUser {
  readonly namespace: string;
  /** It is removed with the lab. */
  readonly folder: string;
  /** For repeated questions, which cost much less this way than with a command. */
  readonly client: ApiClient;
  /** Runs in the namespace. */
  kubectl(line: string, ...args: string[]): Promise<string>;
  /** Runs in the folder. A command that takes a namespace needs `-n`. */
  bramble(line: string, ...args: string[]): Promise<string>;
  create(...objects: readonly object[]): Promise<void>;
  /** Waits until exactly `count` pods of the namespace match and all are Ready. Ignores pods that are being deleted. */
  readyPods(count: number, labelSelector?: string): Promise<readonly Pod[]>;
  /** Begins to delete the namespace. A test that fails does not get here, so its pods can still be examined. */
  leave(): Promise<void>;
}

const commandSecondsMax = 180;

/** Creates the namespace and the folder. */
export async function addLabUser(lab: Lab, namespace: string): Promise<LabUser> {
  const folder = join(labDirectory(lab.record.name), "laptops", namespace);
  mkdirSync(folder, { recursive: true });
  await lab.kubectl(["create", "namespace", namespace]);
  // A restore of the fleet replaces the lab's certificate.
  const clients = new Map<string, ApiClient>();
  const findClient = () => clients.getOrInsertComputed(`${administratorOf(lab.record.name).cert}`, () => connect(lab));
  const onLaptop = ["env", `--chdir=${folder}`, `HOME=${folder}`, `KUBECONFIG=${lab.kubeconfig}`] as const;
  return {
    namespace,
    folder,
    get client() {
      return findClient();
    },
    kubectl: (line, ...args) => lab.kubectl(["-n", namespace, ...line.split(" "), ...args]),
    bramble: (line, ...args) =>
      runLongCommand([...onLaptop, "timeout", `${commandSecondsMax}`, brambleProgram, ...line.split(" "), ...args]),
    async create(...items) {
      const list = JSON.stringify({ apiVersion: "v1", kind: "List", items });
      // To validate, kubectl would parse the whole OpenAPI document each time.
      await lab.kubectl(["create", "-n", namespace, "--validate=false", "-f", "-"], list);
    },
    readyPods: (count, labelSelector = "") =>
      eventually(async () => {
        const { items } = await findClient().list(podResource, { namespace, labelSelector });
        const pods = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
        const states = pods.map((pod) => (isPodReady(pod) ? "Ready" : `${pod.metadata.name}: ${podStatusText(pod)}`));
        expect(states, `the pods in ${namespace}`).toEqual(Array(count).fill("Ready"));
        return pods;
      }),
    async leave() {
      await lab.kubectl(["delete", "namespace", namespace, "--wait=false"]);
    },
  };
}

export function connect({ record }: Lab): ApiClient {
  const { ca, cert, key } = administratorOf(record.name);
  const server = new URL(serverOf(boardNamed(record, "b1"))).host;
  return new ApiClient(new HttpsTransport({ server, caPem: `${ca}`, certificatePem: `${cert}`, keyPem: `${key}` }));
}
