/** A real voter in virtual time. Its connections, its disk and the boards' container engines are simulated. */

import { leaderIdentity } from "#api/leader-identity.ts";
import { FleetPresence } from "#boards/presence/fleet-presence.ts";
import type { PresenceChannel } from "#boards/presence/presence-reporter.ts";
import type { SliceHooks } from "#boards/slice-hooks.ts";
import { startBoards } from "#boards/start-boards.ts";
import { runPeers } from "#capabilities/board-jobs/leader/run-peers.ts";
import { ApiClient } from "#client/api-client.ts";
import type { Environment } from "#client/controller.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, type ExtensionOptions, TestApi } from "#test/support/apiserver/test-api.ts";
import { TestJobReports } from "#test/support/capabilities/board-jobs/test-job-reports.ts";
import { offlineLeader } from "#test/support/offline-leader.ts";
import { VoterSocket } from "./board-cable.ts";
import { offlineSlices } from "./offline-slices.ts";
import type { PodLoad } from "./pod-load.ts";
import { SimulatedBoard } from "./simulated-board.ts";

const turnsMax = 4000;

export class SmallFleet {
  readonly test: TestApi;
  readonly client: ApiClient;
  readonly socket = new VoterSocket();
  readonly environment: Environment;
  readonly boards = new Map<string, SimulatedBoard>();
  readonly jobReports = new TestJobReports();
  /** How often the voter has put an object into a slice that it computes. */
  plannedObjects = 0;
  /** The time that schedules go by. */
  timeMs: () => number | undefined = () => this.test.clock.nowMs();
  readonly #abort = new AbortController();
  readonly #channel: PresenceChannel;
  #ended: Promise<unknown> = Promise.resolve();
  #leading = new AbortController();
  #led: Promise<unknown> = Promise.resolve();

  private constructor(test: TestApi) {
    this.test = test;
    this.client = new ApiClient(test.api.asTransport(administrator));
    this.environment = { clock: test.clock, random: seededRandom(5), log: silentLogger };
    const handlers: ((from: string, payload: Uint8Array) => void)[] = [];
    this.#channel = {
      sendToLeader: (payload) => {
        for (const handler of handlers) handler("b1.00000001", payload);
      },
      onMessage: (handler) => void handlers.push(handler),
    };
  }

  /** `load` says what the boards' pods use; without it nobody knows. */
  static async start(boardNames: readonly string[], load?: PodLoad, options?: ExtensionOptions): Promise<SmallFleet> {
    const fleet = new SmallFleet(await TestApi.open(undefined, undefined, load, options));
    load?.on(fleet.boards, fleet.test.clock);
    fleet.#run();
    for (const name of boardNames) fleet.addBoard(name);
    return fleet;
  }

  #run(): void {
    const { client, environment, socket } = this;
    const count: SliceHooks["adapt"] = (_, object) => {
      this.plannedObjects += 1;
      return object;
    };
    this.#lead();
    this.#ended = startBoards(
      {
        ...environment,
        client,
        informers: new SharedInformers(client, environment),
        links: socket,
        extensions: [...offlineSlices, runPeers(this.jobReports), () => ({ adapt: count })],
        presence: this.#channel,
        voters: () => [{ node: "b1", address: "10.99.0.1:8883" }],
        onVotersChange: () => () => {},
      },
      this.#abort.signal,
    );
  }

  #lead(): void {
    const { environment } = this;
    const client = new ApiClient(this.test.api.asTransport(leaderIdentity));
    const { signal } = this.#leading;
    const presence = new FleetPresence(this.#channel, environment.clock);
    presence.startLeaderTerm(signal);
    const context = { ...environment, client, informers: new SharedInformers(client, environment) };
    const apiServers = { current: () => ({ addresses: ["10.99.0.1"], port: 6443 }), onChange: () => {} };
    const caPem = "the CA of a fleet under test\n";
    const facts = { presence, caPem, apiServers, timeMs: this.timeMs, jobReports: this.jobReports };
    const { controllers, scheduler } = offlineLeader(context, facts);
    this.#led = runControllers(context, [...controllers, scheduler], signal);
  }

  /** Aborts the controllers at any point, and starts others that continue from the state in the API. */
  async changeLeader(): Promise<void> {
    this.#leading.abort(new Error("another voter leads"));
    await this.#led;
    this.#leading = new AbortController();
    this.#lead();
  }

  addBoard(name: string, { isMetered = false } = {}): SimulatedBoard {
    const board = new SimulatedBoard(name, this.environment, isMetered);
    this.boards.set(name, board);
    board.cable.plugInto(this.socket);
    return board;
  }

  /** Advances virtual time in small steps until the condition holds. */
  async until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    for (let turn = 0; turn < turnsMax; turn += 1) {
      if (await condition()) return;
      await this.pass(20);
    }
    throw new Error(`never happened: ${what}`);
  }

  /** Advances virtual time by `durationMs` and completes everything that is due in it. */
  async pass(durationMs: number): Promise<void> {
    for (let passed = 0; passed < durationMs; passed += 20) {
      this.test.clock.advance(Math.min(20, durationMs - passed));
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  async stop(): Promise<void> {
    this.#abort.abort(new Error("the test is over"));
    this.#leading.abort(new Error("the test is over"));
    await Promise.all([this.#ended, this.#led]);
    await this.test.store.close();
  }
}
