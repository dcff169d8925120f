/** A real API with the controllers of drains, moves, operations and copies. Its boards b1 and b2 answer plans without any files. */

import type { Identity } from "#api/exchange.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { podResource } from "#api/kinds/pod.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { boardLabel, localVolumeFinalizer } from "#api/volume-names.ts";
import { getCopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { type CopyReport, serializeCopyReports } from "#capabilities/volumes/contract/copy-report.ts";
import { verificationRequests } from "#capabilities/volumes/contract/copy-verification.ts";
import { copyReportsAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { volumeCopiesController } from "#capabilities/volumes/leader/copies/reconcile.ts";
import { drainsController } from "#capabilities/volumes/leader/drains/reconcile.ts";
import { claimOperationsController } from "#capabilities/volumes/leader/orders/reconcile.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { volumeAdditions } from "#daemon/lists/volume-additions.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo, type Trial } from "#test/support/cli/bramble-command.ts";

export const podsPath = "/api/v1/namespaces/default/pods";
export const claimsPath = "/api/v1/namespaces/default/persistentvolumeclaims";
export const volumesPath = "/api/v1/persistentvolumes";

const boards = ["b1", "b2"];
const noStreams: BoardStreams = { open: () => Promise.reject(new Error("this fleet sends no archives")) };

function openContext(api: TestApi) {
  const environment = { clock: api.clock, random: seededRandom(1), log: silentLogger };
  const client = new ApiClient(api.api.asTransport(administrator));
  return { ...environment, client, informers: new SharedInformers(client, environment) };
}

/** Starts the controllers of drains, moves and operations, until the signal aborts. Nobody plans copies. */
export function leadOrders(api: TestApi, signal: AbortSignal, streams: BoardStreams = noStreams): void {
  const context = openContext(api);
  const controllers = [
    claimOperationsController(context, streams),
    drainsController(context, volumeAdditions.otherData),
  ];
  void runControllers(context, controllers, signal);
}

/** Like `leadOrders`, with the controller of copies. */
export function leadMoves(api: TestApi, signal: AbortSignal, streams: BoardStreams = noStreams): void {
  leadOrders(api, signal, streams);
  const context = openContext(api);
  void runControllers(context, [volumeCopiesController(context, volumeAdditions.standbys)], signal);
}

/** Advances the virtual clock in small steps, and lets the controllers work after each. */
export async function passTime({ clock }: TestApi, durationMs: number): Promise<void> {
  for (let passedMs = 0; passedMs < durationMs; passedMs += 50) {
    clock.advance(50);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

export class MovingFleet implements Disposable {
  readonly api: TestApi;
  /** While false, no copy gets complete. */
  isCopying = true;
  /** The boards that are Ready, but send no new reports. */
  readonly silent = new Set<string>();
  /** The names of the pods that the boards have ended, in that order. */
  readonly ended: string[] = [];
  readonly #client: ApiClient;
  #term = new AbortController();

  private constructor(api: TestApi) {
    this.api = api;
    this.#client = new ApiClient(api.api.asTransport(administrator));
  }

  static async open(): Promise<MovingFleet> {
    const fleet = new MovingFleet(await TestApi.open());
    const status = { conditions: [{ type: "Ready", status: "True" }] };
    for (const name of boards) await fleet.create("/api/v1/nodes", { metadata: { name }, status });
    fleet.elect();
    return fleet;
  }

  /** Ends the controllers wherever they are, and starts others that know only the stored state. */
  elect(): void {
    this.#term.abort(new Error("another voter leads"));
    this.#term = new AbortController();
    leadMoves(this.api, this.#term.signal);
  }

  [Symbol.dispose](): void {
    this.#term.abort(new Error("the test has ended"));
  }

  async create(path: string, object: object): Promise<Loose> {
    const { status, body } = await this.api.send("POST", path, object);
    if (status >= 300) throw new Error(JSON.stringify(body));
    return body;
  }

  async read(path: string): Promise<Loose> {
    return (await this.api.get(path)).body;
  }

  patch(path: string, body: object): Promise<Loose> {
    return this.api.send("PATCH", path, body, "application/merge-patch+json");
  }

  /** Creates the volume `pv-NAME` on b1. A retained one has lost its claim. */
  async addVolume(name: string, { isRetained = false } = {}): Promise<void> {
    const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "local" };
    const spec = { ...storage, volumeName: `pv-${name}`, resources: { requests: { storage: "1Mi" } } };
    const claim = isRetained ? undefined : await this.create(claimsPath, { metadata: { name }, spec });
    await this.create(volumesPath, {
      metadata: { name: `pv-${name}`, labels: { [boardLabel]: "b1" }, finalizers: [localVolumeFinalizer] },
      spec: {
        ...storage,
        capacity: { storage: "1Mi" },
        local: { path: `pv-${name}` },
        claimRef: { namespace: "default", name, uid: claim?.metadata.uid ?? "deleted" },
        nodeAffinity: nodeAffinityForBoard("b1"),
      },
    });
    await this.patch(`${volumesPath}/pv-${name}/status`, { status: { phase: isRetained ? "Released" : "Bound" } });
  }

  /** Creates a Ready pod of a ReplicaSet on b1. */
  async addPod(name: string, claims: readonly string[] = [], more: object = {}): Promise<void> {
    const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name, uid: "u", controller: true };
    const volumes = claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
    await this.create(podsPath, {
      metadata: { name, labels: { app: name }, ownerReferences: [owner] },
      spec: { nodeName: "b1", volumes, containers: [{ name: "a", image: "a" }], ...more },
    });
    const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
    await this.patch(`${podsPath}/${name}/status`, { status });
  }

  async boardOf(name: string): Promise<string> {
    return (await this.read(`${volumesPath}/pv-${name}`)).metadata.labels[boardLabel];
  }

  /** Runs the command, while time passes for the leader and the boards. */
  bramble(line: string, { meanwhile, ...trial }: Trial = {}, user: Identity = administrator) {
    return brambleCommand(line, {
      ...trial,
      actions: { connect: async () => connectionTo(this.api.api.asTransport(user)), ...trial.actions },
      meanwhile: async (delayMs) => {
        await this.pass(delayMs);
        await meanwhile?.(delayMs);
      },
    });
  }

  async pass(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 500) {
      await passTime(this.api, 500);
      await this.#answer();
    }
  }

  async #answer(): Promise<void> {
    for (const pod of (await this.#client.list(podResource)).items) {
      if (pod.metadata.deletionTimestamp === undefined) continue;
      this.ended.push(pod.metadata.name);
      await this.#client.remove(podResource, pod, { gracePeriodSeconds: 0 });
    }
    const { items } = await this.#client.list(persistentVolumeResource);
    for (const name of boards.filter((board) => !this.silent.has(board))) {
      const reports = items.flatMap((volume) => {
        const report = this.#reportOn(volume, name);
        return report === undefined ? [] : [[volume.metadata.name, report] as const];
      });
      const annotations = { [copyReportsAnnotation]: serializeCopyReports(new Map(reports)) };
      await this.#client.mergePatch(nodeResource, { name }, { metadata: { annotations } });
    }
  }

  #reportOn(volume: PersistentVolume, board: string): CopyReport | undefined {
    const plan = getCopyPlan(volume);
    if (plan === undefined) return undefined;
    const { epoch, round, stage, takeover } = plan;
    if (board === plan.source) return { cleared: epoch, ...(takeover && { took: epoch }) };
    if (plan.moveTo !== board) return takeover ? {} : { cleared: epoch };
    const copy = {
      epoch,
      verified: [...verificationRequests(plan, undefined, board)],
      ...(stage === "lastPass" && { round }),
    };
    return { isKept: true, ...(this.isCopying && { copy }) };
  }
}
