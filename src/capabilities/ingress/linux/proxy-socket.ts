/** Talks to the running HAProxy. Only its listings are read: the answers to other commands differ between versions. */
import { createConnection } from "node:net";
import { text } from "node:stream/consumers";
import { formatServerAddress, type ServerSlots, slotName } from "../board/server-slots.ts";

const answersWithinMs = 5_000;
/** The bit of `srv_admin_state` that `state maint` sets. */
const inMaintenance = 1;

/** Returns the pid of HAProxy's worker; undefined if none answers. Each reload starts a new worker. */
export async function queryWorkerPid(socket: string, timeoutMs = answersWithinMs): Promise<string | undefined> {
  return /^Pid: (\d+)$/m.exec(await sendCommand(socket, "show info", timeoutMs).catch(() => ""))?.[1];
}

/** Sends the commands, and rejects unless the servers then are those of `expected`. */
export async function changeServers(socket: string, commands: readonly string[], expected: ServerSlots): Promise<void> {
  for (const command of commands) await sendCommand(socket, command);
  const serving = parseActiveServers(await sendCommand(socket, "show servers state"));
  for (const [pool, servers] of expected) {
    for (const [index, server] of servers.entries()) {
      const name = `${pool}/${slotName(index)}`;
      const found = serving.get(name);
      const wanted = server && formatServerAddress(server);
      if (found !== wanted) throw new Error(`${name} is ${found ?? "unused"} and should be ${wanted ?? "unused"}`);
    }
  }
}

/** Parses HAProxy's server listing into addresses by `<pool>/<slot>`. Its `#` line names the columns. */
function parseActiveServers(listing: string): ReadonlyMap<string, string> {
  const rows = listing.split("\n").map((line) => line.trim().split(/\s+/));
  const columns = rows.find(([first]) => first === "#")?.slice(1) ?? [];
  const serving = new Map<string, string>();
  for (const row of rows) {
    const field = (name: string) => row[columns.indexOf(name)];
    // Skip the address 0.0.0.0: it marks an ExternalName server, whose address is resolved per request.
    if ((Number(field("srv_admin_state")) & inMaintenance) === 0 && field("srv_addr") !== "0.0.0.0")
      serving.set(`${field("be_name")}/${field("srv_name")}`, `${field("srv_addr")}:${field("srv_port")}`);
  }
  return serving;
}

function sendCommand(path: string, command: string, timeoutMs = answersWithinMs): Promise<string> {
  const socket = createConnection(path);
  socket.setTimeout(timeoutMs, () => socket.destroy(new Error("haproxy does not answer")));
  return text(socket.end(`${command}\n`));
}
