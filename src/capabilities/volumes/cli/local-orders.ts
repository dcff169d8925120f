/**
 * Carries out an order in the command, with the leader's own steps. That is for fleets with a voter of an earlier release,
 * which would drop the order, and for users whose rights cover only some of what the leader might do.
 */

import { ApiError } from "#api/api-error.ts";
import type { Node } from "#api/kinds/node.ts";
import type { DrainOrder, DrainStatus } from "#api/kinds/node-drain.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { isMoveUnderWay, type MoveOrder, type MoveStatus } from "#api/kinds/volume-move.ts";
import { askEveryMs, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { isConflict } from "#client/refusal.ts";
import { Interruption } from "#lib/errors.ts";
import { Stopwatch } from "#lib/stopwatch.ts";
import type { TransferArchive } from "../contract/archive-transfer.ts";
import { type FleetState, findNode, findVolume } from "../contract/moves/fleet-state.ts";
import { readMove } from "../contract/moves/move-obstacles.ts";
import { isHeldForMove } from "../contract/moves/plan-move.ts";
import { stepDrain } from "../contract/moves/step-drain.ts";
import { stepMove } from "../contract/moves/step-move.ts";
import type { OrderBook, StepPorts } from "../contract/moves/step-ports.ts";
import { releaseHold } from "../contract/operations/claim-holds.ts";
import type { OtherData } from "../contract/volume-additions.ts";

interface Entry<Order, Status> {
  order: Order | undefined;
  status?: Status | undefined;
}

/** For `catch`: a refused order becomes false, so that the command goes on with the user's own rights. */
export function ignoreForbidden(thrown: unknown): false {
  if (!(thrown instanceof ApiError && thrown.reason === "Forbidden")) throw thrown;
  return false;
}

export class LocalOrders implements OrderBook {
  readonly isStored = false;
  /** By the names of the volumes and boards. */
  readonly moves = new Map<string, Entry<MoveOrder, MoveStatus>>();
  readonly drains = new Map<string, Entry<DrainOrder, DrainStatus>>();
  readonly #session: ObjectSession;
  readonly #ports: StepPorts;
  readonly #otherData: readonly OtherData[];
  #fleet: FleetState | undefined;
  #hasChanged = false;

  /** Only a drain needs `otherData`. */
  constructor(session: ObjectSession, transfer: TransferArchive, otherData: readonly OtherData[] = []) {
    this.#session = session;
    this.#otherData = otherData;
    const dateMs = () => session.io.nowMs();
    this.#ports = { session, transfer, orders: this, stopwatch: new Stopwatch(dateMs), dateMs };
  }

  /** Takes steps until all orders have ended, and calls `show` after each. An interruption calls the orders off. */
  run(readFleet: () => Promise<FleetState>, show: () => void): Promise<void> {
    const { io } = this.#session;
    if (io.terminalColumns !== undefined)
      io.err("Keep this command running: the leader needs release 0.8.0 on all voters, and your rights, to do this\n");
    return io.interruptible(async (signal) => {
      try {
        while (this.#isBusy()) {
          if (signal.aborted)
            for (const entry of [...this.moves.values(), ...this.drains.values()]) entry.order = undefined;
          this.#hasChanged = false;
          await retryUntilVoterAnswers(this.#session, async () => this.#step(await readFleet()));
          if (!signal.aborted) show();
          if (!this.#hasChanged) await io.pause(askEveryMs);
        }
      } catch (thrown) {
        await this.#releaseClaims();
        throw thrown;
      }
      if (signal.aborted) for (const { status } of this.moves.values()) if (status) io.err(`${status.message}\n`);
      signal.throwIfAborted();
    });
  }

  async saveMoveOrder({ metadata: { name } }: PersistentVolume, order: MoveOrder | undefined): Promise<void> {
    this.#save(this.moves, name, { order });
  }

  async saveMoveStatus({ metadata: { name } }: PersistentVolume, status: MoveStatus): Promise<void> {
    this.#save(this.moves, name, { status });
  }

  async removeDrainOrder({ metadata: { name } }: Node): Promise<void> {
    this.#save(this.drains, name, { order: undefined });
  }

  async saveDrainStatus({ metadata: { name } }: Node, status: DrainStatus | undefined): Promise<void> {
    this.#save(this.drains, name, { status });
  }

  #save<Order, Status>(
    entries: Map<string, Entry<Order, Status>>,
    name: string,
    change: Partial<Entry<Order, Status>>,
  ) {
    entries.set(name, { order: undefined, ...entries.get(name), ...change });
    this.#hasChanged = true;
  }

  #isBusy(): boolean {
    return (
      this.drains.values().some(({ order }) => order !== undefined) ||
      this.moves.values().some(({ order, status }) => order !== undefined || isMoveUnderWay(status))
    );
  }

  async #step(stored: FleetState): Promise<void> {
    this.#fleet = stored;
    try {
      for (const name of this.drains.keys()) {
        const fleet = this.#withOrders(stored);
        const node = findNode(fleet, name);
        if (node === undefined) throw ApiError.notFound({ group: "", plural: "nodes" }, name);
        await stepDrain(this.#ports, fleet, node, this.#otherData);
      }
      for (const name of this.moves.keys()) {
        const fleet = this.#withOrders(stored);
        const volume = findVolume(fleet, name);
        if (volume === undefined) this.moves.delete(name);
        else await stepMove(this.#ports, fleet, volume);
      }
    } catch (thrown) {
      if (!(isConflict(thrown) || thrown instanceof Interruption)) throw thrown;
    }
  }

  #withOrders(fleet: FleetState): FleetState {
    const nodes = fleet.nodes.map((node) => {
      const entry = this.drains.get(node.metadata.name);
      if (entry === undefined) return node;
      return { ...node, spec: { ...node.spec, drain: entry.order }, status: { ...node.status, drain: entry.status } };
    });
    const volumes = fleet.volumes.map((volume) => {
      const entry = this.moves.get(volume.metadata.name);
      if (entry === undefined) return volume;
      const { spec, status } = volume;
      return { ...volume, spec: { ...spec, move: entry.order }, status: { ...status, move: entry.status } };
    });
    return { ...fleet, nodes, volumes };
  }

  /** The last attempt when no step succeeds any more. It names the claims that stay held. */
  async #releaseClaims(): Promise<void> {
    for (const { status } of this.moves.values()) {
      if (status === undefined || this.#fleet === undefined) continue;
      for (const { claim } of readMove(this.#fleet, status).members)
        if (claim !== undefined && isHeldForMove(claim, status))
          await releaseHold(this.#session, claim, (now) => isHeldForMove(now, status));
    }
  }
}
