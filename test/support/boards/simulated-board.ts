/** A simulated board that runs the pods of its slice at once. It has a real session, but no container engine. */

import { AgentSession } from "#agent/link/agent-session.ts";
import { FleetHolder } from "#agent/link/fleet-holder.ts";
import { FleetSession } from "#agent/link/fleet-session.ts";
import { SliceHolder } from "#agent/link/slice-holder.ts";
import { persistentVolumeSchema } from "#api/kinds/persistent-volume.ts";
import { stoppedByOrder } from "#api/kinds/pod-disruption.ts";
import { formatTime } from "#api/meta/time.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { boardsToReclaim } from "#api/rules/volumes/reclaiming.ts";
import { buildReadinessCondition } from "#capabilities/rollouts/contract/next-version.ts";
import type { Environment } from "#client/controller.ts";
import type { Clock } from "#lib/clock.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { TestSliceStore } from "#test/support/agent/test-board.ts";
import { BoardCable } from "./board-cable.ts";

/** A standby's slice has a pod that is bound to another board. */
function isOnOtherBoard(pod: SliceObject, board: string): boolean {
  return (pod["spec"] as { nodeName?: string }).nodeName !== board;
}

function readOrder({ metadata }: SliceObject): string | undefined {
  return Object(metadata["annotations"])[containerOrderAnnotation.key];
}

function readAnnouncedVersion({ metadata }: SliceObject): string | undefined {
  return JSON.parse(Object(metadata["annotations"])[nextVersionAnnotation] ?? "{}").version;
}

function hasStopOrder(pod: SliceObject): boolean {
  return JSON.parse(readOrder(pod) ?? "{}").action === "stop";
}

export class SimulatedBoard {
  readonly cable: BoardCable;
  readonly store = new TestSliceStore();
  /** The fleet part that it has received, by `sliceKey`. */
  readonly fleet = new Map<string, SliceObject>();
  readonly #clock: Clock;
  readonly #session: AgentSession;
  readonly #holder: SliceHolder;
  readonly #running = new Map<string, SliceObject>();
  /** By uid: how often an order has started the pod's containers again. */
  readonly #restarts = new Map<string, number>();
  /** By uid: the last status, without the answer to an announcement. */
  readonly #statuses = new Map<string, Readonly<Record<string, unknown>>>();
  /** Uids of pods in the order of their start. */
  readonly started: string[] = [];
  /** What its next session gives as its kubelet's version. */
  version = "test";
  /** While false, pods run but do not become ready. */
  healthy = true;
  /** Whether it has the images of an announced version at once. If not, the test gives its answers. */
  fetchesAtOnce = true;
  /** The exit code of pods that end as soon as they start; undefined for those that run on. */
  endsAtOnce: (pod: SliceObject) => number | undefined = () => undefined;

  /** The status of pods that do not simply run; undefined for the others. */
  statusOf: (pod: SliceObject) => Readonly<Record<string, unknown>> | undefined = () => undefined;

  /** Whether a deleted pod keeps running. Call `act` when that has changed. */
  keeps: (pod: SliceObject) => boolean = () => false;

  constructor(name: string, environment: Environment, isMetered = false) {
    this.cable = new BoardCable(name);
    this.#clock = environment.clock;
    this.#holder = new SliceHolder(this.store);
    const holder = new FleetHolder(this.store, isMetered);
    const fleet = new FleetSession({
      link: this.cable,
      holder,
      ...environment,
      onChange: ({ upserts, removes }) => {
        for (const key of removes) this.fleet.delete(key);
        for (const object of upserts) this.fleet.set(sliceKey(object), object);
      },
    });
    const readVersion = () => this.version;
    this.#session = new AgentSession({
      link: this.cable,
      slice: this.#holder,
      fleetHeld: () => fleet.stateForHello(),
      get version() {
        return readVersion();
      },
      ...environment,
      onSlice: () => this.act(),
    });
    this.reportNode();
  }

  get slice(): ReadonlyMap<string, SliceObject> {
    return this.#holder.objects;
  }

  reportNode(
    labels: Readonly<Record<string, string>> = {},
    annotations?: Readonly<Record<string, string>>,
    declaredFeatures?: readonly string[],
  ): void {
    const { node } = this.cable;
    this.#session.report({
      type: "node",
      node: {
        apiVersion: "v1",
        kind: "Node",
        metadata: { name: node, labels: { "kubernetes.io/hostname": node, ...labels }, annotations },
        status: {
          capacity: { cpu: "4", memory: "1Gi", pods: "110" },
          allocatable: { cpu: "4", memory: "1Gi", pods: "110" },
          conditions: [{ type: "Ready", status: "True", reason: "AgentReady" }],
          declaredFeatures,
          addresses: [{ type: "InternalIP", address: `10.99.0.${node.slice(1)}` }],
        },
      },
    });
  }

  act(): void {
    const wanted = new Map<string, SliceObject>();
    for (const object of this.slice.values()) {
      const { uid, deletionTimestamp, name, namespace = "" } = object.metadata;
      if (typeof uid !== "string") continue;
      if (object.kind === "Pod" && isOnOtherBoard(object, this.cable.node)) continue;
      if (object.kind === "Pod" && (deletionTimestamp === undefined || this.keeps(object))) wanted.set(uid, object);
      else if (object.kind === "Pod") this.#session.report({ type: "podGone", namespace, name, uid });
      const volume = object.kind === "PersistentVolume" ? persistentVolumeSchema.parse(object) : undefined;
      const isRecycled = volume !== undefined && boardsToReclaim(volume).includes(this.cable.node);
      if (volume !== undefined && (isRecycled || deletionTimestamp !== undefined))
        this.#session.report({ type: "volumeGone", name, uid });
    }
    for (const uid of this.#running.keys()) if (!wanted.has(uid)) this.#running.delete(uid);
    for (const [uid, pod] of wanted) {
      const known = this.#running.get(uid);
      this.#running.set(uid, pod);
      if (known !== undefined && readOrder(known) === readOrder(pod)) {
        const status = this.#statuses.get(uid);
        const isAsked = this.fetchesAtOnce && readAnnouncedVersion(known) !== readAnnouncedVersion(pod);
        if (isAsked && status !== undefined) this.#sendStatus(pod, uid, status);
        continue;
      }
      if (known === undefined) this.started.push(uid);
      else if (!hasStopOrder(pod)) this.#restarts.set(uid, (this.#restarts.get(uid) ?? 0) + 1);
      this.#reportStatus(pod, uid);
    }
  }

  /** Reports each running pod again, with the status that `statusOf` now gives it. */
  reportPods(): void {
    for (const [uid, pod] of this.#running) this.#reportStatus(pod, uid);
  }

  /** The containers of a running pod end. */
  endPod(podName: string, exitCode: number): void {
    const pod = Array.from(this.#running.values()).find(({ metadata }) => metadata.name === podName);
    if (pod !== undefined) this.#reportEnd(pod, exitCode);
  }

  #reportEnd({ metadata: { name, namespace = "", uid = "" } }: SliceObject, exitCode: number): void {
    const lastTransitionTime = formatTime(this.#clock.now());
    const conditions = ["ContainersReady", "Ready"].map((type) => ({ type, status: "False", lastTransitionTime }));
    const state = { terminated: { exitCode, finishedAt: lastTransitionTime } };
    const container = { name: "main", state, ready: false, restartCount: 0, image: "", imageID: "" };
    const status = { phase: exitCode === 0 ? "Succeeded" : "Failed", conditions, containerStatuses: [container] };
    this.#statuses.delete(String(uid));
    this.#session.report({ type: "podStatus", namespace, name, uid: String(uid), status });
  }

  #followOrder(pod: SliceObject, uid: string) {
    if (readOrder(pod) === undefined) return {};
    const ready = !hasStopOrder(pod);
    const state = ready ? { running: {} } : { terminated: { exitCode: 143, reason: stoppedByOrder } };
    const common = { state, ready, restartCount: this.#restarts.get(uid) ?? 0, image: "", imageID: "" };
    const { containers } = pod["spec"] as { containers: { name: string }[] };
    return { containerStatuses: containers.map(({ name }) => ({ name, ...common })) };
  }

  #reportStatus(object: SliceObject, uid: string): void {
    const exitCode = this.endsAtOnce(object);
    if (exitCode !== undefined) {
      this.#reportEnd(object, exitCode);
      return;
    }
    const own = this.statusOf(object);
    const status = this.healthy && own === undefined ? "True" : "False";
    const lastTransitionTime = formatTime(this.#clock.now());
    const conditions = ["ContainersReady", "Ready"].map((type) => ({ type, status, lastTransitionTime }));
    const podIP = `10.42.${this.cable.node.slice(1)}.${this.started.indexOf(uid) + 2}`;
    const pod = {
      phase: "Running" as const,
      startTime: lastTransitionTime,
      podIP,
      conditions,
      ...this.#followOrder(object, uid),
      ...own,
    };
    this.#sendStatus(object, uid, pod);
  }

  #sendStatus(pod: SliceObject, uid: string, status: Readonly<Record<string, unknown>>): void {
    this.#statuses.set(uid, status);
    const { name, namespace = "" } = pod.metadata;
    const version = this.fetchesAtOnce ? readAnnouncedVersion(pod) : undefined;
    const answer = version && buildReadinessCondition(version, { reason: "Ready", message: "it has the images" });
    const conditions = [status["conditions"] ?? [], answer || []].flat();
    this.#session.report({ type: "podStatus", namespace, name, uid, status: { ...status, conditions } });
  }
}
