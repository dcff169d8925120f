/**
 * A board for tests: a real agent with simulated environment. The engine survives restarts of the agent, as on a real
 * board.
 */

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NameResolution } from "#agent/pod/pod-files.ts";
import type { Mounts, NfsShare } from "#agent/ports/files.ts";
import type { BoardFacts } from "#agent/ports/machine.ts";
import type { NetworkPod, PodNetwork } from "#agent/ports/network.ts";
import type { Runtime } from "#agent/ports/runtime.ts";
import type { SliceStore } from "#agent/ports/slice-store.ts";
import type { HostPort } from "#api/kinds/host-ports.ts";
import type { BoardPolicyChange } from "#api/rules/network-policy/board-policies.ts";
import type { BoardServiceChange } from "#api/services/board-service.ts";
import { assert } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { sliceKey } from "#protocol/board-link.ts";
import type { FleetChange } from "#protocol/fleet-part.ts";
import { startTestAgent, type TestAgent, type TestAgentOptions } from "./start-test-agent.ts";
import { TestVoter } from "./test-voter.ts";

export const testFacts: BoardFacts = {
  hostname: "b1",
  arch: "amd64",
  model: "Raspberry Pi 4 Model B Rev 1.4",
  cpuCount: 4,
  memoryBytes: 1024 ** 3,
  storageBytes: 16 * 1024 ** 3,
  kernelVersion: "6.12.0",
  osImage: "Debian GNU/Linux 12",
  machineId: "m",
  systemUuid: "s",
  bootId: "b",
  hasAppArmor: false,
  addresses: ["10.99.0.1"],
};

/** A disk that counts its writes. */
export class TestSliceStore implements SliceStore {
  #objects: Map<string, SliceObject> | undefined;
  readonly #fleet = new Map<string, SliceObject>();
  readonly #kept: FleetChange[] = [];
  readonly #own = new Map<string, SliceObject>();
  writes = 0;
  /** How many of `writes` were calls of `changeSaved`. */
  keptWrites = 0;
  /** Called before each `changeSaved`; may throw. */
  beforeKeeping = () => {};

  async loadSaved(): Promise<readonly SliceObject[]> {
    return [...this.#own.values()];
  }

  async changeSaved(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void> {
    this.beforeKeeping();
    this.#write();
    this.keptWrites += 1;
    for (const key of removes) this.#own.delete(key);
    for (const object of upserts) this.#own.set(sliceKey(object), JSON.parse(JSON.stringify(object)));
  }

  async load(): Promise<readonly SliceObject[] | undefined> {
    return this.#objects && [...this.#objects.values()];
  }

  async loadFleet(): Promise<readonly SliceObject[]> {
    return [...this.#fleet.values()];
  }

  keepFleet(change: FleetChange): void {
    this.#kept.push(change);
  }

  async writeFleet(): Promise<void> {
    this.#write();
  }

  async change(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void> {
    this.#write();
    this.#objects ??= new Map();
    for (const key of removes) this.#objects.delete(key);
    for (const object of upserts) this.#objects.set(sliceKey(object), object);
  }

  async replace(objects: readonly SliceObject[]): Promise<void> {
    this.#write();
    this.#objects = new Map(objects.map((object) => [sliceKey(object), object]));
  }

  /** A store with what this one has written. */
  clone(): TestSliceStore {
    const clone = new TestSliceStore();
    clone.#objects = this.#objects && new Map(this.#objects);
    for (const [key, object] of this.#fleet) clone.#fleet.set(key, object);
    for (const [key, object] of this.#own) clone.#own.set(key, object);
    return clone;
  }

  #write(): void {
    this.writes += 1;
    for (const { upserts, removes } of this.#kept.splice(0)) {
      for (const key of removes) this.#fleet.delete(key);
      for (const object of upserts) this.#fleet.set(sliceKey(object), object);
    }
  }
}

const sshPort = 22;

/** Addresses and ports by pod uid. The board keeps the port of SSH. */
class TestNetwork implements PodNetwork {
  readonly attached = new Map<string, string>();
  readonly hostPorts = new Map<string, readonly HostPort[]>();

  async attach({ uid, address, hostPorts }: NetworkPod): Promise<readonly number[]> {
    this.attached.set(uid, address);
    this.hostPorts.set(uid, hostPorts);
    return hostPorts.map(({ port }) => port).filter((port) => port === sshPort);
  }

  adopt({ uid, hostPorts }: NetworkPod): void {
    this.hostPorts.set(uid, hostPorts);
  }

  isAttached(podUid: string): boolean {
    return this.attached.has(podUid);
  }

  async detach(podUid: string): Promise<void> {
    this.attached.delete(podUid);
  }
}

/** Uses plain directories, and records the mounts. */
export class TestMounts implements Mounts {
  readonly memory = new Set<string>();
  /** Directories and files at which something else would be mounted. */
  readonly bound = new Set<string>();
  /** Paths on servers that do not answer. */
  readonly silent = new Set<string>();
  /** Mounted directories of NFS servers by their places. */
  readonly shares = new Map<string, NfsShare>();
  /** Mounted disks by their places. */
  readonly devices = new Map<string, string>();
  /** Options of mounted directories of the board, by their places. */
  readonly options = new Map<string, readonly string[]>();

  async mountMemory(directory: string): Promise<void> {
    this.memory.add(directory);
  }

  async requireAnswer(path: string): Promise<void> {
    if (this.silent.has(path)) throw new Error(`the file system of ${path} does not answer`);
  }

  async mountNfs(place: string, share: NfsShare): Promise<void> {
    this.shares.set(place, share);
  }

  async mountDevice(device: string, place: string): Promise<void> {
    this.devices.set(place, device);
  }

  async mountWithOptions(_directory: string, place: string, options: readonly string[]): Promise<void> {
    this.options.set(place, options);
  }

  async mountOpened(_descriptor: number, place: string): Promise<void> {
    this.bound.add(place);
  }

  async mountBelow(directory: string): Promise<string | undefined> {
    return [...this.memory, ...this.shares.keys()].find((path) => path.startsWith(`${directory}/`));
  }

  async unmountBelow(directory: string): Promise<void> {
    for (const mounts of [this.memory, this.bound, this.shares, this.devices, this.options])
      for (const path of mounts.keys()) if (path.startsWith(`${directory}/`)) mounts.delete(path);
  }
}

export class TestBoard {
  readonly voter = new TestVoter();
  readonly store = new TestSliceStore();
  readonly network = new TestNetwork();
  readonly mounts: Mounts;
  /** The reasons of the agent's events, also of those that still wait for a report. */
  readonly recordedReasons: string[] = [];
  /** All reported changes of Services. */
  readonly services: BoardServiceChange[] = [];
  readonly policies: BoardPolicyChange[] = [];
  readonly dataDir: string;
  facts = testFacts;
  /** Options for agents that are started later. */
  options: Partial<TestAgentOptions> = {};
  readonly #runtime: Runtime;
  readonly #clock: Clock;
  #agent: TestAgent | undefined;

  private constructor(dataDir: string, runtime: Runtime, clock: Clock, mounts: Mounts) {
    this.mounts = mounts;
    this.dataDir = dataDir;
    this.#runtime = runtime;
    this.#clock = clock;
  }

  static async make(runtime: Runtime, clock: Clock, mounts: Mounts = new TestMounts()): Promise<TestBoard> {
    return new TestBoard(await mkdtemp(join(tmpdir(), "bramble-board-")), runtime, clock, mounts);
  }

  async startAgent(): Promise<void> {
    const { dataDir, network, mounts, facts } = this;
    const own = { node: "b1", dataDir, network, mounts, facts, link: this.voter, sliceStore: this.store };
    this.#agent = await startTestAgent(
      { ...own, runtime: this.#runtime, clock: this.#clock, ...this.options },
      (context) => {
        context.reporter.node.annotate({ "bramble.io/wireguard-public-key": "key" });
        context.reporter.events.onRecord((_, reason) => this.recordedReasons.push(reason));
        context.desired.services.subscribe((change) => this.services.push(change));
        context.desired.policies.subscribe((change) => this.policies.push(change));
      },
    );
  }

  get agent(): TestAgent {
    assert(this.#agent !== undefined, "the agent has been started");
    return this.#agent;
  }

  setNameResolution(resolution: NameResolution): void {
    this.#agent?.nameResolution.send(resolution);
  }

  async shutDownPods(): Promise<void> {
    await this.#agent?.shutDownPods(async () => {});
  }

  async endPodsBeforeEngine(): Promise<void> {
    await this.#agent?.endPodsBeforeEngine();
  }

  async stopAgent(): Promise<void> {
    await this.#agent?.[Symbol.asyncDispose]();
    this.#agent = undefined;
  }

  async remove(): Promise<void> {
    await this.stopAgent();
    await rm(this.dataDir, { recursive: true, force: true });
  }
}

export const nodeObject = {
  apiVersion: "v1",
  kind: "Node",
  metadata: { name: "b1", uid: "node-b1" },
  spec: { podCIDR: "10.42.1.0/24" },
};

/** A pod bound to `b1` with one container `main`; `spec` replaces or adds fields. */
export function podObject(name: string, spec: object = {}, metadata: object = {}) {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default", uid: `uid-${name}`, ...metadata },
    spec: {
      nodeName: "b1",
      containers: [{ name: "main", image: "busybox:test", command: ["sleep", "3600"] }],
      terminationGracePeriodSeconds: 1,
      ...spec,
    },
  };
}
