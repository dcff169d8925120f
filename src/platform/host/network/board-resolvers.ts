/** The board's name servers, for its own programs and for pods, read again when they may have changed. */
import { readFile } from "node:fs/promises";
import { networkInterfaces } from "node:os";
import { type Clock, pulseMs, untilNext } from "../../../lib/clock.ts";
import { parseResolvConf } from "../../../lib/resolv-conf.ts";
import { sameJson } from "../../../lib/same-json.ts";

export interface BoardResolvers {
  /** `/etc/resolv.conf` */
  readonly own: string;
  /** The same for pods: a stub on loopback is out of their reach, and systemd keeps the servers behind its own elsewhere. */
  readonly forPods: string;
  /** Names and indexes of the interfaces that link-local servers in `own` are on. */
  readonly interfaces: readonly (readonly [string, number])[];
}

/** A lease may come long after the board has started, and its link may move to another network. */
const checkMs = 6 * pulseMs;

export async function readBoardResolvers(root = "/"): Promise<BoardResolvers> {
  const own = await readText(`${root}etc/resolv.conf`);
  const { nameservers } = parseResolvConf(own);
  const isStub = nameservers.length > 0 && nameservers.every((server) => /^(127\.|::1$)/.test(server));
  const forPods = (isStub && (await readText(`${root}run/systemd/resolve/resolv.conf`))) || own;
  return { own, forPods, interfaces: interfacesOf(nameservers) };
}

/** Asks the kernel only if a server's address names an interface. */
function interfacesOf(nameservers: readonly string[]): BoardResolvers["interfaces"] {
  const names = nameservers.flatMap((server) => server.split("%").slice(1));
  if (names.length === 0) return [];
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) => {
    const index = addresses.find(({ scopeid }) => scopeid)?.scopeid;
    return index !== undefined && names.includes(name) ? [[name, index] as const] : [];
  });
}

/** Calls back with what differs from `known`. Returns a function that unsubscribes. */
export function watchBoardResolvers(
  known: BoardResolvers,
  clock: Clock,
  onChange: (resolvers: BoardResolvers) => void,
  root = "/",
): () => void {
  let last = known;
  let cancel = () => {};
  let isOver = false;
  const look = async () => {
    const now = await readBoardResolvers(root);
    if (isOver) return;
    // An empty file is about to be written anew, and without servers there is nothing to hand on.
    if (now.own !== "" && !sameJson(now, last)) {
      onChange(now);
      last = now;
    }
    cancel = clock.after(untilNext(clock, checkMs), () => void look());
  };
  void look();
  return () => {
    isOver = true;
    cancel();
  };
}

function readText(path: string): Promise<string> {
  return readFile(path, "utf8").catch(() => "");
}
