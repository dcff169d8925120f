/** A record of the rows that a database has acknowledged. It is on the machine's end of a lab's LAN, so no board's fault changes it. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import type { Endpoint } from "#lib/endpoint.ts";
import type { Lab } from "./lab.ts";
import { uplinkAddress } from "./lab-names.ts";
import { eventually } from "./wait-until.ts";

export interface LedgerEntry {
  readonly id: string;
  /** The board whose database has committed the row. */
  readonly board: string;
  /** The arrival of the report, by `performance.now()`. The commit was earlier. */
  readonly acknowledgedMs: number;
}

export interface Ledger extends Disposable {
  /** Takes a line `ID|BOARD` for each row. */
  readonly endpoint: Endpoint;
  /** In the order of their arrival. */
  readonly entries: readonly LedgerEntry[];
  /** Waits for an entry that arrives after this call, from any board or from the given one. */
  next(board?: string): Promise<LedgerEntry>;
}

export async function openLedger(lab: Lab): Promise<Ledger> {
  const [host = ""] = uplinkAddress(lab.record.subnet).split("/");
  const entries: LedgerEntry[] = [];
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    const lines = createInterface(socket);
    // A writer that is killed resets its connection.
    lines.on("error", () => {});
    lines.on("line", (line) => {
      const [id = "", board] = line.split("|");
      if (board !== undefined) entries.push({ id, board, acknowledgedMs: performance.now() });
    });
  });
  await once(server.listen(0, host), "listening");
  const { port } = server.address() as AddressInfo;
  return {
    endpoint: { host, port },
    entries,
    next(board) {
      const known = entries.length;
      return eventually(() => {
        const entry = entries.slice(known).find((each) => board === undefined || each.board === board);
        if (entry === undefined) throw new Error(`the ledger gets no row from ${board ?? "any board"}`);
        return entry;
      });
    },
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
