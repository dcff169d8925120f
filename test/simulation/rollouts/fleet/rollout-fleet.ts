/** The boards of a story and their voter, in one process and in virtual time. */

import crypto from "node:crypto";
import { rmSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import type { ApiRequest } from "#api/exchange.ts";
import { composeLeader } from "#capabilities/compose/leader/compose-leader.ts";
import { devicesLeader } from "#capabilities/devices/leader/devices-leader.ts";
import { rolloutsLeader } from "#capabilities/rollouts/leader/rollouts-leader.ts";
import { createTheftFinder } from "#capabilities/theft/leader/stolen-revisions.ts";
import type { Controller } from "#client/controller.ts";
import { BoardTurns } from "#controllers/daemon-set/board-turns.ts";
import { daemonSetController } from "#controllers/daemon-set/reconcile.ts";
import { garbageCollectorController } from "#controllers/garbage-collector/reconcile.ts";
import { nodeIpamController } from "#controllers/node-ipam/reconcile.ts";
import { nodeLifecycleController } from "#controllers/node-lifecycle/reconcile.ts";
import { podGcController } from "#controllers/pod-gc/reconcile.ts";
import { serviceAccountController } from "#controllers/service-account/reconcile.ts";
import { mergeHooks } from "#controllers/start-controllers.ts";
import { taintEvictionController } from "#controllers/taint-eviction/reconcile.ts";
import { assert } from "#lib/assert.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs, fleetDate } from "#lib/dates.ts";
import type { Logger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { schedulerController } from "#scheduler/scheduler.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { newUid, type SimulatedLeader, SimulatedVoter } from "../../rehearsal/fleet/simulated-voter.ts";
import { Timeline } from "../../rehearsal/fleet/timeline.ts";
import { beginningMs } from "../hours.ts";
import type { BoardPlan, Story } from "../story.ts";
import { type BoardEvents, type FleetContext, RolloutBoard } from "./rollout-board.ts";

const requestMsMax = 60_000;

export class RolloutFleet implements Disposable {
  readonly boards = new Map<string, RolloutBoard>();
  readonly #world: FleetContext;
  readonly #voter: SimulatedVoter;
  readonly #closing = new AbortController();

  private constructor(world: FleetContext, voter: SimulatedVoter) {
    this.#world = world;
    this.#voter = voter;
  }

  /** The fleet has no boards yet. `directory` is removed at the end. */
  static async open(
    seed: number,
    story: Story,
    directory: string,
    logWith: (clock: Clock) => Logger,
  ): Promise<RolloutFleet> {
    const timeline = new Timeline();
    const clock: Clock = {
      now: () => fleetDate(beginningMs + timeline.nowMs),
      monotonicMs: () => timeline.nowMs,
      after: (delayMs, action) => timeline.after(delayMs, action),
    };
    const environment = { clock, random: seededRandom(seed), log: logWith(clock) };
    crypto.randomUUID = () => newUid(environment.random);
    syncBuiltinESMExports();
    const voter = await SimulatedVoter.start(environment, { lead: (leader) => lead(leader, story) });
    return new RolloutFleet({ ...environment, story, directory, timeline, socket: voter.socket }, voter);
  }

  [Symbol.dispose](): void {
    this.#closing.abort(new Error("the story is over"));
    rmSync(this.#world.directory, { recursive: true, force: true });
  }

  /** Its monotonic time counts from `beginningMs`. */
  get clock(): Clock {
    return this.#world.clock;
  }

  addBoard(plan: BoardPlan, events: BoardEvents): void {
    this.boards.set(plan.name, new RolloutBoard(plan, this.#world, events));
  }

  board(name: string): RolloutBoard {
    const board = this.boards.get(name);
    assert(board !== undefined, `there is a board ${name}`);
    return board;
  }

  pass(durationMs: number): Promise<void> {
    // Only tests of the link read this record.
    this.#voter.socket.sent.length = 0;
    return this.#world.timeline.pass(durationMs);
  }

  leap(durationMs: number): void {
    this.#world.timeline.leap(durationMs);
  }

  changeLeader(): void {
    this.#voter.changeLeader();
  }

  /** Returns all that the command prints. */
  async bramble(line: string): Promise<{ readonly isOk: boolean; readonly text: string }> {
    const actions = { connect: async () => connectionTo(this.#voter.api) };
    const running = brambleCommand(line, { actions, nowMs: epochMs(this.clock.now()) });
    const { code, out, err } = await this.#world.timeline.finish(running, requestMsMax);
    return { isOk: code === 0, text: out + err };
  }

  /** Applies the object on the server's side, as its only author. `path` is that of its collection. */
  apply(path: string, object: object): Promise<void> {
    const body = JSON.parse(JSON.stringify(object));
    return this.#request({
      method: "PATCH",
      path: `${path}/${body.metadata.name}`,
      query: { fieldManager: "user", force: "true" },
      contentType: "application/apply-patch+yaml",
      body,
    });
  }

  create(path: string, body: object): Promise<void> {
    return this.#request({ method: "POST", path, body });
  }

  patch(path: string, body: object): Promise<void> {
    return this.#request({ method: "PATCH", path, contentType: "application/merge-patch+json", body });
  }

  remove(path: string): Promise<void> {
    return this.#request({ method: "DELETE", path });
  }

  /** Watches a collection to the end of the story. */
  follow<T>(path: string, onChange: (object: T, isGone: boolean) => void): void {
    const { signal } = this.#closing;
    const watch = async () => {
      for await (const { type, object } of this.#voter.api.watch(
        { method: "GET", path, query: { watch: "true" } },
        signal,
      )) {
        assert(type !== "ERROR", `the watch of ${path} goes on`);
        if (type !== "BOOKMARK") onChange(object as T, type === "DELETED");
      }
      assert(signal.aborted, `the watch of ${path} lasts`);
    };
    watch().catch((error: unknown) => signal.aborted || Promise.reject(error));
  }

  async #request(request: ApiRequest): Promise<void> {
    const { status, body } = await this.#world.timeline.finish(this.#voter.api.request(request), requestMsMax);
    const isGone = status === 404 && request.query === undefined;
    assert(status < 300 || isGone, `the API accepts ${request.method} ${request.path}: ${JSON.stringify(body)}`);
  }
}

/** The controllers that a DaemonSet depends on. The others would only cost time. */
function lead(leader: SimulatedLeader, { settings }: Story): readonly Controller[] {
  const extensions = [
    rolloutsLeader(leader, createTheftFinder(leader.informers)),
    devicesLeader(leader),
    ...(settings.project === undefined ? [] : [composeLeader(leader)]),
  ];
  const hooks = mergeHooks(extensions);
  const scheduler = schedulerController(leader, extensions);
  return [
    daemonSetController(leader, hooks, scheduler.createBound),
    ...(hooks.groupController
      ? [hooks.groupController(new BoardTurns(leader, hooks.podCreator, scheduler.createBound))]
      : []),
    nodeIpamController(leader, leader.podCidr),
    nodeLifecycleController(leader, leader.presence, hooks),
    taintEvictionController(leader, hooks),
    podGcController(leader),
    ...(settings.project === undefined ? [] : [garbageCollectorController(leader, leader.kinds)]),
    serviceAccountController(leader, leader.caPem),
    ...extensions.flatMap(({ controllers }) => controllers),
    scheduler,
  ];
}
