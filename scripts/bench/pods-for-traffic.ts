/** Three pods of the sample image: two on the first board, and one on the second. */
import { z } from "zod";
import type { Lab } from "#test/lab/lab.ts";
import { sampleImageName } from "../sample-image.ts";

export interface TrafficPod {
  readonly name: string;
  readonly address: string;
}

const podListSchema = z.object({
  items: z.array(z.object({ metadata: z.object({ name: z.string() }), status: z.object({ podIP: z.string() }) })),
});
const boards = { near: "b1", nearby: "b1", far: "b2" } as const;

export async function podsForTraffic(lab: Lab): Promise<Readonly<Record<keyof typeof boards, TrafficPod>>> {
  const items = Object.entries(boards).map(([name, nodeName]) => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, labels: { app: "traffic", place: nodeName === "b1" ? "near" : "far" } },
    spec: { nodeName, containers: [{ name: "hello", image: sampleImageName, imagePullPolicy: "Never" }] },
  }));
  await lab.kubectl(["create", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await lab.kubectl(["wait", "--for=condition=Ready", "--timeout=25s", "pod", "-l", "app=traffic"]);
  const listed = podListSchema.parse(JSON.parse(await lab.kubectl(["get", "pods", "-l", "app=traffic", "-o", "json"])));
  const podNamed = (name: string): TrafficPod => {
    const pod = listed.items.find(({ metadata }) => metadata.name === name);
    if (pod === undefined) throw new Error(`the pod ${name} is missing`);
    return { name, address: pod.status.podIP };
  };
  return { near: podNamed("near"), nearby: podNamed("nearby"), far: podNamed("far") };
}
