import { beforeEach, expect, it } from "vitest";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import type { ContainerChange, Runtime } from "../ports/runtime.ts";
import { label } from "./observed-pod.ts";
import { PodContainers } from "./pod-containers.ts";

let engine: SimulatedRuntime;
let containers: PodContainers;
let questions: string[];

const counting: Pick<Runtime, "list" | "inspect"> = {
  list(of) {
    questions.push("list");
    return engine.list(of);
  },
  inspect(id) {
    questions.push("inspect");
    return engine.inspect(id);
  },
};

beforeEach(() => {
  engine = new SimulatedRuntime({ clock: new VirtualClock(), images: ["busybox:test"] });
  questions = [];
  containers = new PodContainers("uid-web", counting);
  const note = (change: ContainerChange) => void containers.recordEvent(change);
  engine.events(label.uid, () => {}, note, new AbortController().signal).catch(() => {});
});

async function start(name: string): Promise<string> {
  const labels = { [label.uid]: "uid-web" };
  const id = await engine.create({ ...plainContainer, name, image: "busybox:test", labels });
  await engine.start(id);
  return id;
}

const states = async () => (await containers.read()).map(({ id, state }) => [id, state]);

it("lists a pod's containers once, and then inspects those that have changed", async () => {
  const first = await start("first");
  expect(await states()).toEqual([[first, "running"]]);
  containers.invalidateCache();
  const second = await start("second");
  expect(await states()).toHaveLength(2);
  questions = [];

  expect(await states()).toHaveLength(2);
  expect(questions).toEqual([]);
  engine.exit(first, 1);
  expect(await states()).toEqual([
    [first, "exited"],
    [second, "running"],
  ]);
  await engine.remove(first);
  expect(await states()).toEqual([[second, "running"]]);
  expect(questions).toEqual(["inspect", "inspect"]);
});

it.each([
  ["a runtime that cannot tell", undefined, ["list"]],
  ["a container that may have changed", () => false, ["list"]],
  ["an unchanged container", () => true, []],
])("a routine check asks the engine only if it must: %s", async (_, isUnchanged, expected) => {
  containers = new PodContainers("uid-web", { ...counting, ...(isUnchanged && { isUnchanged }) });
  await start("web");
  await containers.read();
  questions = [];
  containers.verifyCache();
  await containers.read();
  expect(questions).toEqual(expected);
});

it("does not report the start of a container that runs already as a change", async () => {
  const id = await start("web");
  await containers.read();
  const change = { id, labels: {}, hasStarted: true };
  expect(containers.recordEvent(change)).toBe(false);
  expect(containers.recordEvent({ ...change, hasStarted: false })).toBe(true);
  expect(containers.recordEvent(change)).toBe(true);
});

it.each(["inspects", "lists"])("reads a container again that was restarted by hand while it %s", async (way) => {
  const id = await start("web");
  await containers.read();
  if (way === "lists") containers.invalidateCache();
  engine.exit(id, 1);
  // The engine has answered, and the answer is on its way.
  const reading = containers.read();
  await engine.start(id);
  expect(await reading).toMatchObject([{ state: "exited" }]);
  expect(await states()).toEqual([[id, "running"]]);
});

it("lists all containers after the engine did not answer", async () => {
  const id = await start("web");
  await containers.read();
  engine.exit(id, 1);
  engine.goDown();
  await expect(containers.read()).rejects.toThrow();
  engine.comeBack();
  expect(await states()).toEqual([[id, "exited"]]);
  expect(questions.at(-1)).toBe("list");
});
