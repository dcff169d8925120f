/** A slow or lossy link: a port leaves the bridge, and `link-shaper.py` carries its frames there and back. */
import { spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "#lib/errors.ts";
import { firstLine } from "./first-line.ts";
import { batchIn } from "./in-namespace.ts";
import { namespacePath } from "./lab-names.ts";
import type { LinkShape } from "./lab-record.ts";
import { processesIn, signal } from "./namespace-processes.ts";
import { waitUntil } from "./wait-until.ts";

export const bridge = "lan";
/** A shaped link's port on the bridge, and the loose end from which the shaper takes what the bridge sends. */
export const lanEnd = (board: string): string => `${board}-lan`;
const looseEnd = (board: string): string => `${board}-loose`;

const program = join(import.meta.dirname, "link-shaper.py");

/** The end of a board's cable, or of a site's uplink, at a bridge. */
export interface Port {
  readonly namespace: string;
  readonly bridge: string;
  readonly name: string;
  /** The directory for the log of its shaper. */
  readonly logs: string;
}

/** Replaces whatever shape the link has. Throws `UsageError` where Python is missing. */
export async function shapeLink(port: Port, shape: LinkShape): Promise<void> {
  await straightenLink(port);
  const outer = lanEnd(port.name);
  const loose = looseEnd(port.name);
  await batchIn(port.namespace, [
    `link add ${outer} type veth peer name ${loose}`,
    `link set ${loose} up`,
    `link set ${port.name} nomaster`,
    `link set ${outer} master ${port.bridge} up`,
  ]);
  const numbers = [shape.delayMs, shape.jitterMs, shape.lossPercent].map(String);
  const enter = [`--net=${namespacePath(port.namespace)}`, "/usr/bin/python3", program, port.name, loose];
  mkdirSync(port.logs, { recursive: true });
  const log = openSync(join(port.logs, "link-shaper.log"), "a");
  const child = spawn("nsenter", [...enter, ...numbers], { detached: true, stdio: ["ignore", "pipe", log] });
  closeSync(log);
  if ((await firstLine(child)) === "ready") return;
  await straightenLink(port);
  throw new UsageError("The link shaper did not start; it needs Python: apt-get install python3-minimal");
}

/** Puts the port back on its bridge; nothing happens to a link without a shape. */
export async function straightenLink(port: Port): Promise<void> {
  const shapers = () =>
    processesIn([port.namespace]).filter(({ command }) => command.includes(program) && command.includes(port.name));
  if (shapers().length === 0) return;
  for (const { pid } of shapers()) signal(pid, "SIGKILL");
  await waitUntil("the link shaper has ended", 5_000, () => shapers().length === 0);
  await batchIn(port.namespace, [`link del ${lanEnd(port.name)}`, `link set ${port.name} master ${port.bridge}`]);
}
