/** A machine at the far end of a lab's uplink, whose bytes are counted, and whose link can be slowed and cut. */
import { runCommandWithPrefix } from "#platform/host/run-command.ts";
import { boardAddress, boardNamespace, namespacePath } from "./lab-names.ts";
import type { LabBoard, LabRecord } from "./lab-record.ts";
import { layCable, setPort } from "./lan.ts";

export interface LabUplink {
  readonly address: string;
  /** The command line that enters the machine. */
  readonly prefix: readonly string[];
  /** What the machine has sent, with all headers. */
  sentBytes(): Promise<number>;
  /** As tc writes rates: `20mbit`. */
  limitTo(rate: string): Promise<void>;
  /** Packets vanish in both directions, and nobody is told. */
  setCut(isCut: boolean): Promise<void>;
}

/** Behind all boards. */
const number = 250;

/** It goes with the lab. */
export async function layUplink(lab: LabRecord): Promise<LabUplink> {
  const address = boardAddress(lab.subnet, number);
  const far: LabBoard = {
    name: `b${number}`,
    system: "",
    number,
    address,
    engine: "docker" as const,
    voter: false,
    runOptions: [],
  };
  await layCable(lab, far);
  await setPort(lab, far, "up");
  const prefix = ["nsenter", `--net=${namespacePath(boardNamespace(lab.name, far.name))}`];
  const run = runCommandWithPrefix(...prefix);
  await run(["ip", "link", "set", "lo", "up"]);
  const drop = (hook: string) => `chain ${hook} { type filter hook ${hook} priority 0; policy drop; }\n`;
  return {
    address,
    prefix,
    sentBytes: async () => Number(/eth0:\s*(?:\d+\s+){8}(\d+)/.exec(await run(["cat", "/proc/self/net/dev"]))?.[1]),
    async limitTo(rate) {
      await run([
        "tc",
        "qdisc",
        "replace",
        "dev",
        "eth0",
        "root",
        "tbf",
        "rate",
        rate,
        "burst",
        "256kb",
        "latency",
        "100ms",
      ]);
    },
    async setCut(isCut) {
      await run(["nft", "-f", "-"], isCut ? `table ip cut {\n${drop("input")}${drop("output")}}\n` : "flush ruleset\n");
    },
  };
}
