import { expect, it } from "vitest";
import { ApiError } from "#api/api-error.ts";
import { podSchema } from "#api/kinds/pod.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { seededRandom } from "#lib/random.ts";
import { requireMovable } from "./claim-operations.ts";

const refusal = "pod web-1 runs only on pi-1";

function buildPodSpec(board: string) {
  return { containers: [{ name: "web", image: "web" }], nodeSelector: { "kubernetes.io/hostname": board } };
}

function buildMetadata(name: string, ownerKind: string) {
  const owner = { apiVersion: "apps/v1", kind: ownerKind, name: "web", uid: "1", controller: true };
  return { name, namespace: "shop", ownerReferences: [owner] };
}

/** Checks a pod that is pinned to pi-1, although its Deployment names pi-2 by now. */
function checkMove(board: string, { paused = false, mayRead = true } = {}): Promise<void> {
  const replicaSet = {
    apiVersion: "apps/v1",
    kind: "ReplicaSet",
    metadata: buildMetadata("web", "Deployment"),
    spec: { template: { spec: buildPodSpec("pi-1") } },
  };
  const deployment = {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "web", namespace: "shop" },
    spec: { paused, template: { spec: buildPodSpec("pi-2") } },
  };
  const session: RequestSession = {
    async request({ path }) {
      if (!mayRead) throw ApiError.forbidden({ group: "apps", plural: "replicasets" }, "web", "no role allows it");
      return path.includes("/deployments/") ? deployment : replicaSet;
    },
    io: {
      nowMs: () => 0,
      random: seededRandom(1),
      async pause() {},
      out() {},
      err() {},
      interruptible: (action) => action(new AbortController().signal),
    },
  };
  const metadata = buildMetadata("web-1", "ReplicaSet");
  const pod = podSchema.parse({ apiVersion: "v1", kind: "Pod", metadata, spec: buildPodSpec("pi-1") });
  return requireMovable(session, pod, board, { force: false });
}

it("judges a pinned pod by the template of its Deployment", async () => {
  await expect(checkMove("pi-2")).resolves.toBeUndefined();
  await expect(checkMove("pi-3")).rejects.toThrow("pod web-1 runs only on pi-2");
});

it("ignores the template of a paused Deployment, because the next pod does not get it", async () => {
  await expect(checkMove("pi-2", { paused: true })).rejects.toThrow(refusal);
});

it("judges the pod itself if the user may not read its workload", async () => {
  await expect(checkMove("pi-1", { mayRead: false })).resolves.toBeUndefined();
  await expect(checkMove("pi-2", { mayRead: false })).rejects.toThrow(refusal);
});
