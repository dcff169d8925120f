/**
 * Finds paths that silently drop large packets, as VPN bridges and mesh Wi-Fi do, and lowers the MTU of their routes.
 * Only boards to which this one has just sent data are probed, so an idle fleet sends nothing.
 */
import type { Clock } from "#lib/clock.ts";
import type { Part } from "#lib/parts/part-loop.ts";

/** The MTUs to try. They are multiples of 16, because WireGuard pads its packets to that. */
const smallerMtus = [1_376, 1_328, 1_280, 1_200, 1_104, 992, 800, 576];
const smallBytes = 64;
/** The number of probes per size, because a link may lose packets of any size. */
const tries = 3;
const peersPerRound = 8;
/** A firewall may drop all probes, briefly or permanently. So the pause between probes grows, up to this limit. */
const silentAgainMsMax = 600_000;
/** How long an MTU limit lasts before the path is tested again. During that test, large packets are lost for seconds. */
const limitLastsMs = 3_600_000;

export interface PathMtuOptions {
  readonly clock: Clock;
  readonly everyMs: number;
  /** The reachable boards, with the bytes that the tunnel has sent to each and the MTU of its route. */
  readonly peers: () => readonly { readonly node: string; readonly sentBytes: number; readonly mtu: number }[];
  /** Whether the board answers a packet of this size within a second. Never rejects. */
  readonly carries: (node: string, bytes: number) => Promise<boolean>;
  /** Sets the route's MTU limit; undefined removes it. Resolves with the route's MTU once it has changed. */
  readonly limit: (node: string, mtu: number | undefined) => Promise<number>;
  readonly onLimited: (node: string, mtu: number) => void;
}

interface KnownPath {
  sentBytes: number;
  /** The bytes of probes sent since `sentBytes` was read. */
  probeBytes: number;
  nextMs: number;
  /** Set while no probe of any size is answered. */
  silentSinceMs?: number | undefined;
  limit?: { readonly mtu: number; readonly untilMs: number } | undefined;
}

export function pathMtuPart(options: PathMtuOptions): Part {
  const { clock, everyMs } = options;
  let paths = new Map<string, KnownPath>();
  return {
    name: "path-mtu",
    failure: {
      reason: "PathMtuNotChecked",
      message: "the board cannot check whether network paths lose large packets (path MTU)",
      remedy: "see journalctl -u bramble on the board",
      condition: "Degraded",
    },
    reconcileMsMax: Number.POSITIVE_INFINITY,
    async reconcile(_, signal) {
      const before = paths;
      paths = new Map();
      const due = options.peers().flatMap(({ node, sentBytes, mtu }) => {
        const known = before.get(node) ?? { sentBytes, probeBytes: 0, nextMs: 0 };
        const path = { ...known, sentBytes, probeBytes: 0 };
        paths.set(node, path);
        const hasData = sentBytes - known.sentBytes - known.probeBytes >= mtu;
        return hasData && clock.monotonicMs() >= path.nextMs ? [{ node, mtu, path }] : [];
      });
      const chosen = due.sort((one, other) => one.path.nextMs - other.path.nextMs).slice(0, peersPerRound);
      await Promise.all(chosen.map(({ node, mtu, path }) => checkPath(options, node, mtu, path, signal)));
      return { againMs: everyMs };
    },
  };
}

async function checkPath(
  options: PathMtuOptions,
  node: string,
  routeMtu: number,
  path: KnownPath,
  signal: AbortSignal,
) {
  const { clock, limit, onLimited } = options;
  const carries = async (bytes: number) => {
    for (let tried = 0; tried < tries; tried += 1) {
      signal.throwIfAborted();
      path.probeBytes += bytes + smallBytes;
      if (await options.carries(node, bytes)) return true;
    }
    return false;
  };
  const former = path.limit;
  const isExpired = former !== undefined && clock.monotonicMs() >= former.untilMs;
  if (isExpired) path.limit = undefined;
  const mtu = isExpired ? await limit(node, undefined) : routeMtu;
  const found = await findMtu(mtu, carries, former?.mtu);
  const nowMs = clock.monotonicMs();
  path.silentSinceMs = found === undefined ? (path.silentSinceMs ?? nowMs) : undefined;
  path.nextMs = nowMs + Math.min((nowMs - (path.silentSinceMs ?? nowMs)) / 4, silentAgainMsMax);
  if (found === undefined || found === mtu) return;
  path.limit = { mtu: found, untilMs: nowMs + limitLastsMs };
  await limit(node, found);
  if (found !== former?.mtu) onLimited(node, found);
}

/** The largest size up to `mtu` that the path carries; undefined if it carries no probes. `likely` is tried first. */
async function findMtu(
  mtu: number,
  carries: (bytes: number) => Promise<boolean>,
  likely = mtu,
): Promise<number | undefined> {
  if (await carries(mtu)) return mtu;
  if (!(await carries(smallBytes))) return undefined;
  for (const size of smallerMtus.filter((size) => size < mtu && size <= likely)) {
    // Tries the full size again, because the board may only have been busy or offline.
    if (await carries(size)) return (await carries(mtu)) ? mtu : size;
  }
  return undefined;
}
