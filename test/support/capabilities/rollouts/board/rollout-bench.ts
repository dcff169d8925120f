/** One board running the DaemonSet `sensor`. Image tags select each pod's behaviour, and the test acts as leader. */
import { vi } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { type Pod, podSchema } from "#api/kinds/pod.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import { trialAnnotation } from "#capabilities/rollouts/contract/trial.ts";
import { agentBench } from "#test/support/agent/agent-bench.ts";
import { nodeObject, podObject } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { waitForDisk } from "#test/support/lib/pass-time.ts";

export type RolloutBench = Awaited<ReturnType<typeof rolloutBench>>;

export interface SensorOptions {
  readonly trial?: object;
  readonly next?: object;
  readonly container?: object;
  readonly metadata?: object;
}

/** The pod `sensor-<tag>` with the image `sensor:<tag>`. */
export function sensorPod(tag: string, { trial, next, container, metadata }: SensorOptions = {}) {
  const owner = { apiVersion: "apps/v1", kind: "DaemonSet", name: "sensor", uid: "set", controller: true };
  const annotations = {
    ...(trial && { [trialAnnotation]: JSON.stringify(trial) }),
    ...(next && { [nextVersionAnnotation]: JSON.stringify(next) }),
  };
  const ports = [{ containerPort: 80, hostPort: 8080 }];
  return podObject(
    `sensor-${tag}`,
    { containers: [{ name: "main", image: `sensor:${tag}`, ports, ...container }] },
    { labels: { app: "sensor", "controller-revision-hash": tag }, annotations, ownerReferences: [owner], ...metadata },
  );
}

export function announcement(tag: string, more: object = {}) {
  return { version: tag, images: [{ image: `sensor:${tag}`, policy: "IfNotPresent" }], pullSecrets: [], ...more };
}

export async function rolloutBench() {
  const bench = await agentBench({
    images: [],
    registry: (image) => image !== "sensor:missing",
    endsAtOnce({ image, env, command }) {
      if (command?.[0] === "true") return 0;
      return image === "sensor:crashes" ? 7 : env.includes("LIMIT=bad") ? 9 : undefined;
    },
  });
  const { board, engine, clock } = bench;
  const apps = () => bench.running().filter(({ labels }) => labels[label.role] === "app");
  const world = {
    /** Whether the link would be there now. */
    hasLink: () => !apps().some(({ labels }) => labels[label.image] === "sensor:cuts"),
    /** The power fails before the change of the engine or of the kept pods with this number. */
    cutAt: Number.POSITIVE_INFINITY,
    changes: 0,
    boots: 0,
    /** The most containers of the application that ever ran at once. */
    runningMax: 0,
    /** Pulls wait for this promise. */
    download: Promise.resolve(),
    pulls: [] as { readonly image: string; readonly signal: AbortSignal }[],
  };
  let isConnected = false;
  let isOff = false;
  const losePower = () => {
    isOff = true;
    engine.losePower();
  };
  const change = () => {
    world.changes += 1;
    if (world.changes === world.cutAt) losePower();
  };
  board.store.beforeKeeping = () => {
    change();
    if (isOff) throw new Error("the power is off");
  };
  for (const name of ["create", "start", "stop", "remove"] as const) {
    const call = engine[name].bind(engine) as (...given: unknown[]) => Promise<unknown>;
    const counted = async (...given: unknown[]) => {
      change();
      const result = await call(...given);
      world.runningMax = Math.max(world.runningMax, apps().length);
      return result;
    };
    Object.assign(engine, { [name]: counted });
  }
  const pull = engine.pull.bind(engine);
  Object.assign(engine, {
    async pull(image: string, signal = new AbortController().signal) {
      world.pulls.push({ image, signal });
      await Promise.race([world.download, new Promise((_, reject) => signal.addEventListener("abort", reject))]);
      await pull(image);
    },
  });
  // This voter pins no builds.
  const send = board.voter.send.bind(board.voter);
  board.voter.send = (kind, payload) => (kind === "image" ? Promise.reject(new Error("no pins")) : send(kind, payload));

  async function step(stepMs: number): Promise<void> {
    if (isOff) {
      board.voter.disconnect();
      await board.stopAgent();
      [isConnected, isOff] = [false, false];
      world.boots += 1;
      board.facts = { ...board.facts, bootId: `boot-${world.boots}` };
      engine.comeBack();
      await board.startAgent();
    }
    if (world.hasLink() !== isConnected) {
      isConnected = !isConnected;
      if (isConnected) board.voter.connect();
      else board.voter.disconnect();
    }
    // Virtual time stands still while the agent waits for real files, or for its code.
    await vi.dynamicImportSettled();
    await waitForDisk();
    clock.advance(stepMs);
  }

  /** Waits until `holds` returns true. Resolves with the virtual time that passed. */
  async function until(what: string, holds: () => boolean, limitMs = 300_000): Promise<number> {
    const startMs = clock.nowMs();
    while (isOff || !holds()) {
      if (clock.nowMs() - startMs > limitMs) throw new Error(`not within ${limitMs} ms of virtual time: ${what}`);
      await step(2_000);
    }
    return clock.nowMs() - startMs;
  }

  const images = () => apps().map(({ labels }) => labels[label.image]);
  board.voter.put(nodeObject);
  await board.startAgent();
  await step(0);
  await eventually("the board reports", () => board.voter.nodes.length > 0);
  return {
    ...bench,
    world,
    apps,
    images,
    until,
    losePower,
    runs: (tag: string) => until(`sensor:${tag} runs`, () => images().join() === `sensor:${tag}`),
    async pass(durationMs: number): Promise<void> {
      for (let leftMs = durationMs; leftMs > 0; leftMs -= 4_000) await step(Math.min(4_000, leftMs));
      await step(0);
    },
    /** The pod with the status that the board has last reported. */
    reported: (tag: string): Pod =>
      podSchema.parse({ ...sensorPod(tag), status: bench.statusOf(`sensor-${tag}`) ?? {} }),
  };
}
