/** What one board of a lab uses: IP bytes in both directions, processor time and memory. */

import { defaultPorts } from "#api/services/kept-ports.ts";
import { hasErrorCode } from "#lib/errors.ts";
import { runIn } from "#test/lab/in-namespace.ts";
import type { Lab } from "#test/lab/lab.ts";
import { boardNamespace } from "#test/lab/lab-names.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { portOf } from "#test/lab/lan.ts";
import { processesIn } from "#test/lab/namespace-processes.ts";
import { readCounters } from "#test/lab/port-bytes.ts";
import { boardMemory } from "../board-memory.ts";
import { familyCpuSeconds } from "../process-figures.ts";

export interface BoardUse {
  readonly seconds: number;
  readonly bytes: number;
  /** Parts of `bytes`. */
  readonly mqttBytes: number;
  readonly apiBytes: number;
  /** WireGuard, and what boards ask their neighbours. */
  readonly udpBytes: number;
  /** Of all its programs, outside of containers. */
  readonly cpuSeconds: number;
  /** The same, at the end. */
  readonly memoryMb: number;
}

const eitherPort = (port: number) => [`tcp sport ${port}`, `tcp dport ${port}`];
const kinds = { mqtt: eitherPort(defaultPorts.mqtt), api: eitherPort(defaultPorts.api), udp: ["ip protocol udp"] };

/** The result tells what the board has used since. A board has one meter at a time. */
export async function startMeter(lab: Lab, board: string): Promise<() => Promise<BoardUse>> {
  const { namespace } = portOf(lab.record, boardNamed(lab.record, board));
  await runIn(namespace)(["nft", "-f", "-"], renderCounters(board));
  const before = await lab.bytes(board);
  const cpuSecondsBefore = boardCpuSeconds(lab, board);
  const startMs = performance.now();
  return async () => {
    const read = await readCounters(namespace);
    const { sent, received } = await lab.bytes(board);
    return {
      seconds: (performance.now() - startMs) / 1_000,
      bytes: sent + received - before.sent - before.received,
      mqttBytes: read(`${board}_mqtt`),
      apiBytes: read(`${board}_api`),
      udpBytes: read(`${board}_udp`),
      cpuSeconds: boardCpuSeconds(lab, board) - cpuSecondsBefore,
      memoryMb: boardMemory(lab.record.name, board).allMb,
    };
  };
}

function renderCounters(board: string): string {
  const table = `table bridge kinds_${board}`;
  const rules = Object.entries(kinds).flatMap(([kind, matches]) =>
    matches.map((match) => `${match} counter name ${board}_${kind}`),
  );
  return `add ${table}
    delete ${table}
    ${table} {
      ${Object.keys(kinds)
        .map((kind) => `counter ${board}_${kind} {}`)
        .join("\n")}
      chain count {
        ${rules.join("\n")}
      }
      chain sent { type filter hook prerouting priority 100; iifname "${board}" meta protocol ip jump count; }
      chain received { type filter hook postrouting priority 100; oifname "${board}" meta protocol ip jump count; }
    }\n`;
}

/** A program that ends leaves its time to its parent, which is on the board too. */
function boardCpuSeconds(lab: Lab, board: string): number {
  const programs = processesIn([boardNamespace(lab.record.name, board)]).filter(({ pids }) => pids.length === 2);
  return programs.reduce((sum, { pid }) => sum + cpuSecondsIfThere(pid), 0);
}

function cpuSecondsIfThere(pid: number): number {
  try {
    return familyCpuSeconds(pid);
  } catch (error) {
    if (hasErrorCode(error, "ENOENT") || hasErrorCode(error, "ESRCH")) return 0;
    throw error;
  }
}
