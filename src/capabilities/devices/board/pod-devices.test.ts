import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { SimulatedDevices } from "#test/support/capabilities/devices/board/simulated-devices.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime } from "#test/support/lib/pass-time.ts";

const resource = "devices.bramble.io/zigbee";
const model = { vendor: "10C4", product: "ea60" };
const deviceObject = (spec: object = {}) => ({
  apiVersion: "bramble.io/v1",
  kind: "Device",
  metadata: { name: "zigbee" },
  spec: { usb: { ...model, serial: "A" }, ...spec },
});
const asking = (name: string, metadata: object = {}, spec: object = {}) => {
  const resources = { limits: { [resource]: "1" }, requests: { [resource]: "1" } };
  const containers = ["main", "helper"].map((name) => ({
    name,
    image: "busybox:test",
    ...(name === "main" && { resources }),
  }));
  return podObject(name, { containers, ...spec }, metadata);
};

describe("a board with Devices", () => {
  let bench: AgentBench;
  let sticks: SimulatedDevices;
  let loads: number;

  const containerOf = (pod: string, name = "main") =>
    bench.running().find(({ labels }) => labels[label.pod] === pod && labels[label.container] === name);
  const filesOf = (pod: string, name?: string) => {
    const container = containerOf(pod, name);
    return (
      container &&
      (bench.engine.specOf(container.id).devices ?? []).map(({ source, target }) => `${source} ${target}`).join()
    );
  };
  const waitingOf = (pod: string) =>
    bench.statusOf(pod)?.containerStatuses?.find(({ name }) => name === "main")?.state.waiting;
  const offered = () => Object(bench.board.voter.nodes.at(-1))?.status?.allocatable?.[resource];
  const pass = (ms: number) => passTime(bench.clock, ms, 500);
  const runsWith = (pod: string, files: string) => eventually(`${pod} has ${files}`, () => filesOf(pod) === files);
  const waitsFor = (pod: string, reason: string) => eventually(reason, () => waitingOf(pod)?.reason === reason);

  async function start(...objects: readonly object[]): Promise<void> {
    bench.board.voter.put(nodeObject, ...objects);
    await bench.board.startAgent();
    bench.board.voter.connect();
  }

  async function startWithStick(): Promise<void> {
    sticks.plug("1", 0, "A");
    await start(deviceObject(), asking("web"));
    await runsWith("web", "c 188 0 /dev/zigbee");
    await bench.settled("web", "Running");
  }

  beforeEach(async () => {
    [bench, sticks, loads] = [await agentBench(), new SimulatedDevices(), 0];
    const deviceFiles = async () => {
      loads += 1;
      return sticks;
    };
    bench.board.options = { deviceFiles };
  });
  afterEach(() => bench.board.remove());

  it("loads nothing without one, and stops looking when the last one is deleted", async () => {
    await start(podObject("plain"));
    await bench.settled("plain", "Running");
    await pass(10_000);
    expect(loads).toBe(0);
    sticks.plug("1", 0, "A");
    bench.board.voter.put(deviceObject());
    await eventually("it is offered", () => offered() === "1");
    bench.board.voter.remove("Device /zigbee");
    await eventually("it is withdrawn", () => offered() === undefined);
    const { calls } = sticks;
    await pass(10_000);
    expect(sticks.calls).toBe(calls);
  });

  it("ends its pods for a shutdown while a device does not answer", async () => {
    await start(deviceObject(), podObject("plain"));
    await bench.settled("plain", "Running");
    const scan = Promise.withResolvers<[]>();
    const asked = vi.spyOn(sticks, "scan").mockReturnValue(scan.promise);
    sticks.plug("1", 0, "A");
    await pass(10_000);
    expect(asked).toHaveBeenCalled();
    const ending = bench.board.shutDownPods();
    await eventually("no container runs", () => bench.running().length === 0).finally(() => scan.resolve([]));
    await ending;
  });

  it("gives the stick only to the container that asks, under the path that the pod names", async () => {
    sticks.plug("1", 0, "B");
    sticks.plug("2", 1, "A");
    await start(deviceObject(), asking("web", { annotations: { [resource]: "/dev/ttyACM0" } }));
    await runsWith("web", "c 188 1 /dev/ttyACM0");
    await eventually("the other container runs without it", () => filesOf("web", "helper") === "");
  });

  it("gives it back under another name at once, again and again, without a voter", async () => {
    await startWithStick();
    bench.board.voter.disconnect();
    for (const minor of [1, 2, 0, 0, 1]) {
      sticks.unplug("1");
      await pass(18_000);
      await eventually("the container is stopped", () => containerOf("web") === undefined);
      sticks.plug("1", minor, "A");
      await pass(500);
      await runsWith("web", `c 188 ${minor} /dev/zigbee`);
    }
  });

  it("withdraws a missing stick, and says what the pod waits for", async () => {
    await startWithStick();
    sticks.unplug("1");
    await pass(18_000);
    await waitsFor("web", "DeviceMissing");
    expect(waitingOf("web")?.message).toContain('(USB 10C4:ea60, serial number "A") is not plugged into b1');
    expect(offered()).toBeUndefined();
  });

  it("stops a container at once when its number goes to another stick", async () => {
    await startWithStick();
    sticks.unplug("1");
    sticks.plug("2", 0, "B");
    await pass(1_500);
    await waitsFor("web", "DeviceMissing");
  });

  it("leaves a container alone that resets its stick at its start, and restarts it after a later replugging", async () => {
    await startWithStick();
    const first = containerOf("web")?.id;
    const reports = bench.board.voter.nodes.length;
    const replug = async () => {
      sticks.unplug("1");
      await pass(3_000);
      sticks.plug("1", 0, "A");
      await pass(1_000);
    };
    await replug();
    await pass(70_000);
    expect(containerOf("web")?.id).toBe(first);
    expect(bench.board.voter.nodes.slice(reports).filter((node) => !JSON.stringify(node).includes(resource))).toEqual(
      [],
    );
    await replug();
    await eventually("it is restarted", () => bench.restarts("web") === 1);
  });

  it("ends the restarts if each reset brings another number", async () => {
    await startWithStick();
    for (const minor of [1, 0, 1]) {
      sticks.plug("1", minor, "A");
      await pass(1_500);
      await runsWith("web", `c 188 ${minor} /dev/zigbee`);
    }
    sticks.plug("1", 0, "A");
    await pass(30_000);
    await eventually("it says why", () => bench.board.voter.eventReasons.includes("DeviceKeepsResetting"));
    expect(filesOf("web")).toBe("c 188 1 /dev/zigbee");
  });

  it("does not guess between two sticks without serial numbers, and leaves a running pod its own", async () => {
    sticks.plug("1", 0);
    await start(deviceObject({ usb: model }), asking("web"));
    await runsWith("web", "c 188 0 /dev/zigbee");
    const first = containerOf("web")?.id;
    sticks.plug("2", 1);
    await pass(20_000);
    expect([containerOf("web")?.id, offered()]).toEqual([first, undefined]);
    expect(JSON.stringify(bench.board.voter.nodes.at(-1))).toContain("2 devices match it, at the ports 1 and 2");
    bench.board.voter.put(deviceObject({ usb: { ...model, port: "2" }, nodeName: "b1" }));
    await runsWith("web", "c 188 1 /dev/zigbee");
  });

  it("keeps pods that were bound by hand from unknown and forbidden Devices, and takes a Device back", async () => {
    sticks.plug("1", 0, "A");
    await start(asking("web"));
    await eventually("it is unknown", () => waitingOf("web")?.message?.includes("b1 has no Device zigbee") === true);
    bench.board.voter.put(deviceObject({ namespaces: ["home"] }));
    const isForbidden = () => waitingOf("web")?.message?.includes("the namespace default may not use") === true;
    await eventually("it is forbidden", isForbidden);
    expect(containerOf("web")).toBeUndefined();
    bench.board.voter.put(deviceObject({ namespaces: ["*"] }));
    await runsWith("web", "c 188 0 /dev/zigbee");
    await bench.settled("web", "Running");
    bench.board.voter.put(deviceObject({ namespaces: [] }));
    await eventually("it is taken back", () => isForbidden() && containerOf("web") === undefined);
  });

  it("refuses a path that would cover one of the container's own files", async () => {
    sticks.plug("1", 0, "A");
    await start(deviceObject(), asking("web", { annotations: { [resource]: "/dev/null" } }));
    await waitsFor("web", "CreateContainerConfigError");
    expect(waitingOf("web")?.message).toContain("must not be /dev/null");
  });

  it("lets one pod have it at a time, also across a restart of the agent, unless it is shared", async () => {
    await startWithStick();
    const first = containerOf("web")?.id;
    await bench.board.stopAgent();
    await start(asking("another"), asking("third"));
    await waitsFor("another", "DeviceInUse");
    expect(containerOf("web")?.id).toBe(first);
    bench.board.voter.remove("Pod default/web");
    await eventually(
      "one of the others has it",
      () => [filesOf("another"), filesOf("third")].filter(Boolean).length === 1,
    );
    bench.board.voter.put(deviceObject({ shared: true }));
    await runsWith("another", "c 188 0 /dev/zigbee");
    await runsWith("third", "c 188 0 /dev/zigbee");
    expect(offered()).toBe("110");
  });
});
