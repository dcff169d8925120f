/** `bramble volume promote --board` with a real API server. The test answers for the leader. */
import { beforeEach, expect, it } from "vitest";
import { administrator, type Loose, TestApi } from "../../../../test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "../../../../test/support/cli/bramble-command.ts";
import { overviewPath } from "../../../protocol/telemetry/overview.ts";
import { copyPlanOrder, createInitialPlan } from "../../volumes/contract/copy-plan.ts";

const core = "/api/v1/namespaces/default";
const volumes = "/api/v1/persistentvolumes";
const copied = ["first", "second"];
let api: TestApi;

const patch = (path: string, body: object) => api.send("PATCH", path, body, "application/merge-patch+json");
const planOn = (source: string) => copyPlanOrder.entry({ ...createInitialPlan(source), keepers: ["b1"] });

async function addPod(name: string, claims: readonly string[]): Promise<void> {
  const owner = { apiVersion: "apps/v1", kind: "StatefulSet", name, uid: "u", controller: true };
  const used = claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  const spec = { nodeName: "b2", volumes: used, containers: [{ name: "a", image: "a" }] };
  await api.send("POST", `${core}/pods`, { metadata: { name, ownerReferences: [owner] }, spec });
}

beforeEach(async () => {
  api = await TestApi.open();
  await api.send("POST", "/api/v1/nodes", {
    metadata: { name: "b1" },
    status: { conditions: [{ type: "Ready", status: "True" }] },
  });
  await api.send("POST", "/api/v1/nodes", { metadata: { name: "b2" } });
  const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "local" };
  for (const name of [...copied, "alone"]) {
    const spec = { ...storage, volumeName: name, resources: { requests: { storage: "1Mi" } } };
    const { uid } = (await api.send("POST", `${core}/persistentvolumeclaims`, { metadata: { name }, spec })).body
      .metadata;
    await api.send("POST", volumes, {
      metadata: { name, labels: { "bramble.io/board": "b2" }, annotations: planOn("b2") },
      spec: {
        ...storage,
        capacity: { storage: "1Mi" },
        hostPath: { path: "/a" },
        claimRef: { namespace: "default", name, uid },
      },
    });
    await addPod(name, [name]);
  }
  await addPod("stateless", []);
});

function promote(words: string, refused: readonly string[] = []) {
  const copies = [{ node: "b1", state: "Complete", ageMs: 90_000, isOnline: true }];
  const claims = copied.map((name) => ({ namespace: "default", name, node: "b2", offlineMs: 60_000, copies }));
  const transport = api.api.asTransport(administrator);
  const withOverview: Loose = {
    request: (request: Loose, signal: Loose) =>
      request.path === overviewPath
        ? { status: 200, body: { applications: [], attention: [], claims } }
        : transport.request(request, signal),
  };
  return brambleCommand(`volume promote ${words}`, {
    actions: { connect: async () => connectionTo(withOverview) },
    async meanwhile() {
      for (const { metadata } of (await api.get(volumes)).body.items) {
        if (metadata.annotations["bramble.io/promote-to"] === undefined) continue;
        const board = refused.includes(metadata.name) ? "b2" : "b1";
        const annotations = { ...planOn(board), "bramble.io/promote-to": null };
        await patch(`${volumes}/${metadata.name}`, {
          metadata: { labels: { "bramble.io/board": board }, annotations },
        });
      }
    },
  });
}

const listPods = async () => (await api.get(`${core}/pods`)).body.items.map(({ metadata }: Loose) => metadata.name);

it("shows what is lost and what is left, and changes nothing without consent", async () => {
  const { code, out } = await promote("--board b2");
  expect(out).toContain("default/first (first): from the copies on b1, 90s old. Lost: the changes of the 30s before");
  expect(out).toMatch(
    /left as they are:\n.*default\/alone \(alone\): there is no complete copy of alone; no backup has/,
  );
  expect([code, await listPods()]).toEqual([1, ["alone", "first", "second", "stateless"]]);
});

it("goes on past an application that fails, and does the rest when it is run again", async () => {
  const failed = await promote("--board b2 --yes", ["first"]);
  expect(failed).toMatchObject({ code: 1, err: expect.stringContaining("Failed: the claim default/first: ") });
  expect(await listPods()).toEqual(["alone", "first"]);
  const again = await promote("--board b2 --yes");
  expect(again).toMatchObject({ code: 0, out: expect.stringContaining("bramble boards remove b2 --leave-claims") });
  expect(again.out).not.toContain("second");
  expect(await listPods()).toEqual(["alone"]);
});

it.each([
  ["--board b1", "b1 is online and has its data"],
  ["--board b9", "the fleet has no board b9"],
  ["first --board b2", "name either a claim, or a board"],
])("refuses %s", async (words, message) => {
  expect((await promote(words)).err).toContain(message);
});
