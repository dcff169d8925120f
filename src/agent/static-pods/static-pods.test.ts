/** A board's own manifests, on a real voter without a wire. */
import { mkdir, mkdtemp, rm, unlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { eventResource } from "#api/kinds/event.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { manifestFolder } from "#platform/manifests/manifest-folder.ts";
import { startTestAgent } from "#test/support/agent/start-test-agent.ts";
import { TestMounts, TestSliceStore, testFacts } from "#test/support/agent/test-board.ts";
import { BoardCable } from "#test/support/boards/board-cable.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { makePod } from "#test/support/client/objects.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { readKeptManifests } from "./kept-manifests.ts";

const web =
  "apiVersion: v1\nkind: Pod\nmetadata:\n  name: web\nspec:\n  containers:\n  - name: main\n    image: busybox:test\n";

/** A fleet and an agent start in one process, which takes its time on a busy machine. */
const timeoutMs = 20_000;

describe("static pods", { timeout: 4 * timeoutMs }, () => {
  let fleet: SmallFleet;
  let engine: SimulatedRuntime;
  let cable: BoardCable;
  let directory: string;
  let folder: string;
  let store: TestSliceStore;
  let stopAgent: () => Promise<void>;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "bramble-static-"));
    folder = join(directory, "manifests");
    await mkdir(folder);
    store = new TestSliceStore();
    fleet = await SmallFleet.start(["b1"]);
    engine = new SimulatedRuntime({ clock: fleet.test.clock, images: ["busybox:test"], registry: () => false });
    cable = new BoardCable("b2");
    await start();
    cable.plugInto(fleet.socket);
  });
  afterEach(async () => {
    await stopAgent();
    await fleet.stop();
    await rm(directory, { recursive: true, force: true });
  });

  async function start(): Promise<void> {
    const agent = await startTestAgent({
      node: "b2",
      dataDir: directory,
      runtime: engine,
      mounts: new TestMounts(),
      link: cable,
      sliceStore: store,
      facts: { ...testFacts, hostname: "b2" },
      manifests: [manifestFolder(folder)],
      clock: fleet.test.clock,
    });
    stopAgent = async () => agent[Symbol.asyncDispose]();
  }

  /** Files take real time, and everything else virtual time. */
  const until = (what: string, holds: () => boolean | Promise<boolean>) =>
    eventually(
      what,
      async () => {
        await fleet.pass(200);
        return holds();
      },
      timeoutMs,
    );
  const place = { namespace: "default", name: "web-b2" };
  const mirror = () => fleet.client.find(podResource, place);
  const shownRunning = () => until("the mirror runs", async () => (await mirror())?.status.phase === "Running");
  const mains = () =>
    engine.containers.filter(({ labels, state }) => labels["bramble.io/container"] === "main" && state === "running");
  const eventsOf = async (reason: string) =>
    (await fleet.client.list(eventResource, {})).items.filter((event) => event.reason === reason);

  it("run from a folder, are shown as mirror pods, and outlive these", async () => {
    await writeFile(join(folder, "web.yaml"), web);
    await shownRunning();
    const first = await mirror();
    const node = await fleet.client.get(nodeResource, { name: "b2" });
    expect(first).toMatchObject({
      metadata: {
        annotations: { "kubernetes.io/config.source": "file", "kubernetes.io/config.mirror": expect.any(String) },
        ownerReferences: [{ kind: "Node", name: "b2", uid: node.metadata.uid, controller: true }],
      },
      spec: { nodeName: "b2", tolerations: expect.arrayContaining([{ operator: "Exists", effect: "NoExecute" }]) },
      status: { containerStatuses: [{ ready: true }] },
    });
    const [container] = mains();
    await fleet.client.delete(podResource, place);
    await until("another mirror", async () => {
      const next = await mirror();
      return next !== undefined && next.metadata.uid !== first?.metadata.uid && next.status.phase === "Running";
    });
    expect(mains()).toEqual([container]);

    await unlink(join(folder, "web.yaml"));
    await until("both are gone", async () => mains().length === 0 && (await mirror()) === undefined);
  });

  it("go on without a voter, over a restart and while their manifest has a mistake", async () => {
    await writeFile(join(folder, "web.yaml"), web);
    await shownRunning();
    const [container] = mains();
    cable.unplug();
    await stopAgent();
    await writeFile(join(folder, "web.yaml"), web.replace("kind: Pod", "kind: Deployment"));
    await writeFile(join(folder, "other.yaml"), web.replaceAll("web", "other"));
    await start();
    await until("the other pod runs", () => mains().length === 2);
    expect(mains()).toContainEqual(container);
    const { problems } = await readKeptManifests(directory);
    expect(problems).toEqual([
      {
        path: join(folder, "web.yaml"),
        reason: expect.stringMatching(/^it describes a Deployment.*last good version go on$/),
      },
    ]);
    cable.plugInto(fleet.socket);
    await until("an event", async () => (await eventsOf("InvalidStaticPod")).length === 1);
    await writeFile(join(folder, "web.yaml"), web.replace("busybox:test", "busybox:test\n    args: [new]"));
    await until("a new container", () => mains().length === 2 && !mains().some(({ id }) => id === container?.id));
    expect((await readKeptManifests(directory)).problems).toEqual([]);
  });

  it("cannot take the name of a pod in the API", async () => {
    await fleet.client.create(
      podResource,
      makePod("web-b2", { metadata: { uid: undefined, resourceVersion: undefined }, spec: { nodeName: "b1" } }),
    );
    await writeFile(join(folder, "web.yaml"), web);
    await until("an event", async () => (await eventsOf("FailedMirrorPod")).length === 1);
    expect(await mirror()).toMatchObject({ spec: { nodeName: "b1" } });
    await until("the static pod runs all the same", () => mains().length === 1);
  });
});
