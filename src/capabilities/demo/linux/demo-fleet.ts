/** The demo's fleet: its boards in this process, behind one port that leads to a voter with power. */

import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import pLimit from "p-limit";
import { ApiError } from "#api/api-error.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { defaultPorts } from "#api/services/kept-ports.ts";
import { keyringText, newEncryptionKey } from "#apiserver/encryption/keyring.ts";
import { defaultPodCidr } from "#cli/cli-actions.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { Board } from "#platform/board/board.ts";
import { BoardCredentials } from "#platform/board/board-credentials.ts";
import { FleetDirectory, type FleetFiles } from "#platform/host/fleet-directory.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { type AuthorityPems, createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import type { Member } from "#replication/ports.ts";
import { defaultReplicationTuning } from "#replication/tuning.ts";
import { explainLimit } from "../contract/explain-limit.ts";
import type { PlannedBoard } from "../contract/plan-boards.ts";
import type { PlugRequest } from "../contract/plug.ts";
import { demoApiPlugin } from "../leader/api-plugin.ts";
import { DemoBoard } from "./demo-board.ts";
import type { DemoMachinery, DemoVoter } from "./demo-machinery.ts";
import { loopback, Relay } from "./relay.ts";

const fleet = "demo";
/** The time for the answer to leave a voter whose own plug is pulled. */
const answerMs = 200;

export interface DemoFleetOptions {
  readonly directory: string;
  /** The visitor's port; 0 for any free one. */
  readonly port: number;
  readonly boards: readonly PlannedBoard[];
  readonly machinery: DemoMachinery;
  readonly log: Logger;
  readonly fail: (error: unknown) => void;
}

export class DemoFleet implements AsyncDisposable {
  readonly #options: DemoFleetOptions;
  readonly #boards: DemoBoard[] = [];
  readonly #relays = new DisposableStack();
  /** One plug moves at a time. */
  readonly #hand = pLimit(1);
  #isClosed = false;

  constructor(options: DemoFleetOptions) {
    this.#options = options;
  }

  /** The voter that leads, or else any that has power. */
  get voter(): DemoVoter | undefined {
    const voters = this.#boards.flatMap(({ voter }) => voter ?? []);
    return voters.find(({ store }) => store.leadership.role === "leader") ?? voters[0];
  }

  /** Founds the fleet, and powers its boards. Throws `UsageError` if the port is taken. */
  async start(): Promise<{ readonly port: number; readonly kubeconfigPath: string }> {
    const { directory, boards, machinery, fail } = this.#options;
    const pems = await createFleetAuthority(fleet);
    const findServer = () => this.voter?.addresses.api;
    const { port } = this.#relays.use(await Relay.open({ port: this.#options.port, findServer, caPem: pems.caPem }));
    const prepared = await Promise.all(
      boards.map(async (plan) => ({
        plan,
        files: await (plan.isVoter ? this.#prepareFounder(plan.name, port, pems) : prepareBoard(plan.name, pems)),
      })),
    );
    const members = prepared.flatMap(({ files }): readonly Member[] => files.identity.members);
    const voters = members.map(({ address }) => address);
    const secrets = { caKeyPem: pems.caKeyPem, encryptionKeys: keyringText([newEncryptionKey()]) };
    for (const { plan, files } of prepared) {
      const own = new FleetDirectory(join(directory, plan.name));
      const identity = { ...files.identity, voters, ...(plan.isVoter && { members }) };
      await own.write({ ...files, ...(plan.isVoter && secrets), identity });
      this.#boards.push(new DemoBoard({ board: await this.#readBoard(own), plan, machinery, fail }));
    }
    for (const board of this.#boards) await board.plugIn();
    return { port, kubeconfigPath: new FleetDirectory(join(directory, "pi-1")).adminKubeconfigPath };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#hand(() => Promise.all(this.#boards.map((board) => board.unplug())));
    this.#relays.dispose();
  }

  /** All boards share one address, because macOS has no other on loopback. So each broker gets a port of its own. */
  async #prepareFounder(node: string, api: number, pems: AuthorityPems) {
    const { machinery } = this.#options;
    const findServer = () => this.#findBoard(node)?.voter?.addresses.broker;
    const { port: mqtt } = this.#relays.use(await Relay.open({ port: 0, findServer }));
    const place = { address: loopback, ports: { ...defaultPorts, api, mqtt }, podCidr: defaultPodCidr };
    return machinery.foundingFiles(
      { ...place, fleet, node, voterId: machinery.newVoterId(node), bootstrap: true },
      pems,
    );
  }

  async #readBoard(directory: FleetDirectory): Promise<Board> {
    const { machinery, log } = this.#options;
    const identity = await directory.readIdentity();
    const time = new FleetClock(systemClock, 0);
    time.trustMachineClock("timeServer");
    return {
      identity,
      credentials: new BoardCredentials(await directory.readPki()),
      directory,
      environment: { clock: time, random: systemRandom, log: log.with({ node: identity.node }) },
      time,
      history: defaultReplicationTuning,
      telemetry: { telemetryIntervalMs: 5_000, metered: false, homeAssistant: false, serverNames: [] },
      ingressPorts: { http: 0, https: 0 },
      staticPods: {},
      confinement: {
        listensAt: { address: loopback, port: 0 },
        apiPlugin: demoApiPlugin((request) => this.setPlug(request)),
        extensionTransport: {
          request() {
            throw new Error(explainLimit("call another server"));
          },
        },
        leaderExtensions: machinery.leaderExtensions(identity.node),
        sliceExtensions: machinery.sliceExtensions,
      },
    };
  }

  #findBoard(name: string): DemoBoard | undefined {
    return this.#boards.find((board) => board.name === name);
  }

  /** Resolves once the board has started, or just before it stops. Throws `ApiError`. */
  setPlug({ board: name, isPluggedIn }: PlugRequest): Promise<void> {
    const answer = Promise.withResolvers<void>();
    const move = async () => {
      const board = this.#findBoard(name);
      if (board === undefined || this.#isClosed) return answer.reject(ApiError.notFound(nodeResource, name));
      if (isPluggedIn) return board.plugIn().then(answer.resolve);
      const off = this.#boards.find((other) => other !== board && other.isVoter && other.voter === undefined);
      if (board.isVoter && off !== undefined) {
        const why = `the fleet needs two of its three voters to decide anything: plug ${off.name} in first`;
        return answer.reject(ApiError.badRequest(why));
      }
      answer.resolve();
      await pause(answerMs);
      await board.unplug();
    };
    this.#hand(move).catch(this.#options.fail);
    return answer.promise;
  }
}

/** The files that a board which does not vote would get by joining, apart from the voters' addresses. */
async function prepareBoard(node: string, pems: AuthorityPems): Promise<FleetFiles> {
  const { caPem } = pems;
  const { keyPem, csrPem } = await createKeyAndCsr(node);
  const certificatePem = await openFleetAuthority(pems).signBoard({ csrPem, node, address: loopback, fleet });
  const place = { address: loopback, ports: defaultPorts, podCidr: defaultPodCidr };
  return {
    identity: {
      formatVersion: 1,
      fleet,
      node,
      ...place,
      voters: [],
      members: [],
      bootstrap: false,
    },
    pki: { caPem, certificatePem: `${certificatePem.trim()}\n${caPem}`, keyPem },
  };
}
