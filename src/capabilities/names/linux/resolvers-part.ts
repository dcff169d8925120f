/**
 * Follows the board's own resolvers, and reports when none answers. They are probed only after the name server has
 * waited for them, so a board whose pods need no outside names sends nothing.
 */
import { type Clock, msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { Part } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import { type BoardResolvers, readBoardResolvers } from "#platform/host/network/board-resolvers.ts";
import { askNameServer } from "./ask-name-server.ts";
import type { Names } from "./start-names.ts";

/** How often the board's resolvers are read again. A DHCP lease may come late, or the network may change. */
const checkMs = 3 * pulseMs;
const answerMsMax = 3_500;
/** The time between two probes, unless pods are asking a silent resolver. */
const askAgainMs = 30_000;
/** Probing of the resolvers stops this long after the last query that was waiting for them. */
const neededMs = 60_000;
/** The longest time for which silent resolvers are probed and reported after the last query. */
const neededMsMax = 24 * 3_600_000;

export interface ResolversOptions {
  readonly clock: Clock;
  readonly known: BoardResolvers;
  readonly names: Pick<Names, "isWaiting" | "forwarders">;
  readonly onChange: (resolvers: BoardResolvers) => void;
  /** Another root directory, for tests. */
  readonly root?: string;
}

export function resolversPart({ clock, known, names, onChange, root }: ResolversOptions): Part {
  let last = known;
  let neededUntilMs = 0;
  let neededForMs = neededMs;
  let queriedAtMs = 0;
  let nextMs = 0;
  let isSilent = false;
  let hadSome = false;
  const findFaults = async (): Promise<readonly Fault[]> => {
    const nowMs = clock.monotonicMs();
    if (names.isWaiting()) {
      // The fault must outlast the pauses between queries, or each query would raise a new alert.
      if (isSilent && nowMs >= neededUntilMs) neededForMs = Math.min(2 * (nowMs - queriedAtMs), neededMsMax);
      neededUntilMs = nowMs + neededForMs;
      queriedAtMs = nowMs;
    }
    const { forwarders } = names;
    hadSome ||= forwarders.length > 0;
    // Having no resolver is a fault only if the board had one before, because some sites have none.
    if (forwarders.length === 0) return hadSome ? [lost] : [];
    if (nowMs >= neededUntilMs) return [];
    if (nowMs >= nextMs) {
      isSilent = !(await Promise.all(forwarders.map(isResolverAnswering))).includes(true);
      nextMs = isSilent && nowMs < queriedAtMs + neededMs ? nowMs : nowMs + askAgainMs;
      if (!isSilent) {
        neededUntilMs = 0;
        neededForMs = neededMs;
      }
    }
    return isSilent ? [resolverSilentFault(forwarders)] : [];
  };
  return {
    name: "resolvers",
    failure: resolverSilentFault(["of the board"]),
    async reconcile() {
      const now = readBoardResolvers(root);
      // Ignore an empty resolv.conf: it is about to be rewritten.
      if (now.own !== "" && !sameJson(now, last)) {
        onChange(now);
        last = now;
        nextMs = 0;
      }
      return { faults: await findFaults(), againMs: msUntilNextInterval(clock, checkMs) };
    },
  };
}

/** Whether a resolver (`address` or `address@port`) answers at all, even with a refusal. */
async function isResolverAnswering(forwarder: string): Promise<boolean> {
  const [address = "", port = "53"] = forwarder.split("@");
  return (await askNameServer({ address, port: Number(port) }, ".", "SOA", answerMsMax)) !== undefined;
}

const lost: Fault = {
  reason: "ResolverLost",
  message: "pods cannot resolve names outside the fleet: the board's /etc/resolv.conf names no resolver any more",
  remedy:
    "check the board's DHCP lease, or name a server there; if the board should have no name server, restart bramble",
  condition: "Degraded",
};

function resolverSilentFault(forwarders: readonly string[]): Fault {
  return {
    reason: "ResolverSilent",
    message: `pods cannot resolve names outside the fleet: the resolver ${forwarders.join(", ")} does not answer`,
    remedy: "check the site's router and uplink, or name another server in the board's /etc/resolv.conf",
    condition: "Degraded",
  };
}
