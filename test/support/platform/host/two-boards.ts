/** Two boards on a cable, with real networks and pods that answer on port 8080 with their name. Needs root. */

import { endpointAnnotation, publicKeyAnnotation } from "#api/mesh-annotations.ts";
import type { Clock } from "#lib/clock.ts";
import type { BoardNetwork } from "#network/board-network.ts";
import type { MeshNode } from "#network/render/mesh.ts";
import { type NetworkOptions, startNetwork } from "#platform/host/network/start-network.ts";
import type { RunCommand } from "#platform/host/run-command.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { type BareBoard, cable, inSandbox, startBareBoard } from "./bare-board.ts";
import { bareBoardContext } from "./bare-board-context.ts";
import { answerIn, ask } from "./traffic.ts";

/** Looks again after a moment where a board waits a minute. */
const impatientClock: Clock = { ...systemClock, after: (ms, action) => systemClock.after(Math.min(ms, 500), action) };

interface Pod {
  readonly pid: number;
  readonly run: RunCommand;
}

type Overrides = (board: BareBoard) => Partial<NetworkOptions>;

export class TwoBoards {
  readonly #boards: readonly [BareBoard, BareBoard];
  readonly #networks: BoardNetwork[] = [];
  readonly #overrides: Overrides;
  readonly pods = new Map<string, Pod>();

  private constructor(boards: readonly [BareBoard, BareBoard], overrides: Overrides) {
    this.#boards = boards;
    this.#overrides = overrides;
  }

  /** `pods` are the addresses by name: `10.42.1.2` is on the first board, `10.42.2.2` on the second. */
  static async start(pods: Readonly<Record<string, string>>, overrides: Overrides = () => ({})): Promise<TwoBoards> {
    const both = new TwoBoards([await startBareBoard(), await startBareBoard()], overrides);
    await cable(both.board(1), "10.99.0.1/24", both.board(2), "10.99.0.2/24");
    for (const n of [1, 2]) both.#networks.push(await both.#open(n));
    for (const network of both.#networks) network.update(both.#nodes());
    for (const [name, address] of Object.entries(pods)) await both.addPod(name, address);
    const [first] = both.pods.values();
    const [last = ""] = Object.values(pods).slice(-1);
    await eventually(
      "pods reach each other",
      async () => first !== undefined && (await ask(first.run, { at: `${last}:8080` }))[0]?.includes("10.42.") === true,
      20_000,
    );
    return both;
  }

  board(n: number): BareBoard {
    const board = this.#boards[n - 1];
    if (board === undefined) throw new Error(`no board ${n}`);
    return board;
  }

  network(n: number): BoardNetwork {
    const network = this.#networks[n - 1];
    if (network === undefined) throw new Error(`no network ${n}`);
    return network;
  }

  pod(name: string): Pod {
    const pod = this.pods.get(name);
    if (pod === undefined) throw new Error(`no pod ${name}`);
    return pod;
  }

  async addPod(name: string, address: string): Promise<void> {
    const n = Number(address.split(".")[2]);
    const pid = await this.board(n).sandbox();
    await this.network(n).podNetwork.attach({ uid: name.repeat(12), netns: pid, address, hostPorts: [] });
    await answerIn(pid, name, 8080);
    this.pods.set(name, { pid, run: inSandbox(pid) });
  }

  /** The network of a board whose bramble has stopped is taken over by another one. */
  async reopen(n: number): Promise<void> {
    this.#networks[n - 1] = await this.#open(n);
    this.network(n).update(this.#nodes());
  }

  async stop(): Promise<void> {
    for (const network of this.#networks) await network.tearDown();
    for (const board of this.#boards) await board.stop();
  }

  #open(n: number): Promise<BoardNetwork> {
    const board = this.board(n);
    return startNetwork({
      node: `b${n}`,
      podCidrFleet: "10.42.0.0/16",
      serviceCidr: "10.43.0.0/16",
      dataDir: board.directory,
      listenPort: 51820,
      keptPorts: [22],
      ...bareBoardContext(board, impatientClock),
      run: board.run,
      ownNet: board.ownNet,
      ...this.#overrides(board),
    });
  }

  #nodes(): MeshNode[] {
    return this.#networks.map(({ publicKey }, index) => ({
      metadata: {
        name: `b${index + 1}`,
        annotations: { [publicKeyAnnotation]: publicKey, [endpointAnnotation]: `10.99.0.${index + 1}:51820` },
      },
      spec: { podCIDR: `10.42.${index + 1}.0/24` },
    }));
  }
}
