/** A Deployment of the sample image on a lab, and how many of its pods serve. */
import { z } from "zod";
import { FleetApi } from "#test/lab/fleet-api.ts";
import type { Lab } from "#test/lab/lab.ts";
import { pauseAfterCheck } from "#test/lab/wait-until.ts";
import { sampleImageName } from "../sample-image.ts";

const podListSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ deletionTimestamp: z.string().optional() }),
      spec: z.object({ nodeName: z.string().optional() }),
      status: z.object({
        phase: z.string().optional(),
        conditions: z.array(z.object({ type: z.string(), status: z.string() })).optional(),
      }),
    }),
  ),
});

type ListedPod = z.infer<typeof podListSchema>["items"][number];

/** When the last pod had reached each state, in ms since the beginning. */
export interface PodsReached {
  readonly boundMs: number;
  readonly runningMs: number;
  readonly readyMs: number;
}

/** A list costs the voter more with each pod in it. */
const checkEveryMs = (pods: number) => 10 + 3 * pods;
const deadlineMs = 180_000;

export class DeployedPods {
  readonly #lab: Lab;
  readonly #name: string;
  readonly #api: FleetApi;

  constructor(lab: Lab, name: string) {
    const [voter] = lab.record.boards;
    if (voter === undefined) throw new Error("a lab has boards");
    this.#lab = lab;
    this.#name = name;
    // Looking must not cost the voter more than the pods do.
    this.#api = new FleetApi(lab.record.name, voter, { keepsConnection: true, isPatient: true });
  }

  /** `tolerationSeconds`: how long pods of a board that is lost are waited for. */
  async apply(replicas: number, tolerationSeconds: number): Promise<void> {
    const labels = { app: this.#name };
    const tolerations = ["not-ready", "unreachable"].map((taint) => ({
      key: `node.kubernetes.io/${taint}`,
      operator: "Exists",
      effect: "NoExecute",
      tolerationSeconds,
    }));
    const manifest = {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: this.#name },
      spec: {
        replicas,
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: {
            terminationGracePeriodSeconds: 0,
            tolerations,
            containers: [{ name: "hello", image: sampleImageName, imagePullPolicy: "Never" }],
          },
        },
      },
    };
    await this.#lab.kubectl(["apply", "-f", "-"], JSON.stringify(manifest));
  }

  /** How many are Ready on boards other than `lost`, and not on their way out. */
  async ready(lost?: string): Promise<number> {
    const pods = await this.#list();
    return pods.filter(
      (pod) => pod.metadata.deletionTimestamp === undefined && pod.spec.nodeName !== lost && isReady(pod),
    ).length;
  }

  /** Waits until `replicas` pods are Ready. */
  async whenReady(replicas: number, begunAtMs: number): Promise<PodsReached> {
    const reached: { boundMs?: number; runningMs?: number; readyMs?: number } = {};
    while (performance.now() - begunAtMs < deadlineMs) {
      const askedAtMs = performance.now();
      const pods = await this.#list();
      const nowMs = performance.now() - begunAtMs;
      const areAll = (is: (pod: ListedPod) => boolean) => pods.filter(is).length === replicas;
      if (areAll(({ spec }) => spec.nodeName !== undefined)) reached.boundMs ??= nowMs;
      if (areAll(({ status }) => status.phase === "Running")) reached.runningMs ??= nowMs;
      if (areAll(isReady)) return { boundMs: nowMs, runningMs: nowMs, ...reached, readyMs: nowMs };
      await pauseAfterCheck(askedAtMs, checkEveryMs(replicas));
    }
    throw new Error(`${replicas} pods were not Ready within ${deadlineMs / 1_000} s`);
  }

  async #list(): Promise<readonly ListedPod[]> {
    const path = `/api/v1/namespaces/default/pods?labelSelector=app%3D${this.#name}`;
    return podListSchema.parse(JSON.parse(await this.#api.send("GET", path))).items;
  }

  async remove(): Promise<void> {
    await this.#lab.kubectl(["delete", "deployment", this.#name, "--cascade=foreground", "--timeout=120s"]);
  }
}

function isReady({ status }: ListedPod): boolean {
  return status.conditions?.some(({ type, status: is }) => type === "Ready" && is === "True") ?? false;
}
