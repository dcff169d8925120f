/** What the pods of boards under test use: a load in CPU that all pods of a name share. */
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type { BoardStream, BoardStreams } from "#protocol/board-stream.ts";
import type { BoardUsage } from "#protocol/board-usage.ts";
import type { SimulatedBoard } from "./simulated-board.ts";

export class PodLoad implements BoardStreams {
  /** Billionths of a CPU, for all pods whose names begin so. */
  readonly cpuNanoCores = new Map<string, number>();
  /** Boards in the order in which they were asked. */
  readonly asked: string[] = [];
  #boards: ReadonlyMap<string, SimulatedBoard> = new Map();
  #clock: Clock | undefined;

  on(boards: ReadonlyMap<string, SimulatedBoard>, clock: Clock): void {
    this.#boards = boards;
    this.#clock = clock;
  }

  async open(node: string): Promise<BoardStream> {
    this.asked.push(node);
    const answer = new TextEncoder().encode(JSON.stringify(this.#usageOf(node)));
    return {
      write: async () => {},
      finish: () => {},
      resize: () => {},
      async *read() {
        yield answer;
      },
      ended: Promise.resolve({ type: "closed" }),
      close: () => {},
    };
  }

  #podsOf(board: SimulatedBoard | undefined) {
    return Array.from(board?.slice.values() ?? []).filter(({ kind }) => kind === "Pod");
  }

  #usageOf(node: string): BoardUsage {
    const all = Array.from(this.#boards.values()).flatMap((board) => this.#podsOf(board));
    const shareOf = (name: string) => {
      for (const [prefix, cpuNanoCores] of this.cpuNanoCores)
        if (name.startsWith(prefix))
          return Math.round(cpuNanoCores / all.filter(({ metadata }) => metadata.name.startsWith(prefix)).length);
      return 0;
    };
    const pods = this.#podsOf(this.#boards.get(node)).map(({ metadata: { name, namespace = "", uid } }) => ({
      namespace,
      name,
      uid: String(uid),
      containers: [{ name: "main", cpuNanoCores: shareOf(name), memoryBytes: 1_000_000 }],
    }));
    const measuredMs = this.#clock === undefined ? 0 : epochMs(this.#clock.now());
    return { measuredMs, windowMs: 1000, board: { cpuNanoCores: 0, memoryBytes: 0 }, pods };
  }
}
