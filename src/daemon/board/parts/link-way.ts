/** Lets the link of a plain board fall back to a voter's API port or to a proxy, and reports the way that it takes. */
import { isSameWay, type LinkWay, linkWayAnnotation, linkWayReport } from "#api/link-way.ts";
import { Lazy } from "#lib/lazy.ts";
import type { RunningPart } from "#platform/board/board-part.ts";
import type { WayContext } from "../link-way/start-keeper.ts";

/** The code for other ways is loaded after this time without a link, just before its first search. */
const loadAfterMs = 9_000;

/** Call it before the link gets its voters, so that it begins with the way that has worked last. */
export async function startLinkWay(context: WayContext): Promise<RunningPart> {
  const { board, link, isConnected, services, clock, onError } = context;
  isConnected.subscribe(() => link.home && recordWay(context, link.home.way));
  if (link.setWays === undefined || board.identity.voterId !== undefined) return { stop() {} };
  let lostAtMs = 0;
  let cancelLoad = () => {};
  const keeper = new Lazy(async () => (await import("../link-way/start-keeper.ts")).startKeeper(context, lostAtMs));
  isConnected.follow((connected) => {
    cancelLoad();
    if (connected) return;
    lostAtMs = clock.monotonicMs();
    cancelLoad = clock.after(loadAfterMs, () => keeper.start(onError));
  });
  if (services.names.value.way !== undefined) await keeper.get();
  return {
    stop() {
      cancelLoad();
      return keeper.stop();
    },
  };
}

function recordWay({ node, desired, reporter, services: { names } }: WayContext, used: LinkWay): void {
  const way = used.kind === "mqttPort" ? undefined : used;
  const reported = desired.slice.value.view.node(node)?.metadata.annotations?.[linkWayAnnotation];
  const hasChanged = !isSameWay(way, names.value.way);
  if (way !== undefined || reported || hasChanged)
    reporter.node.annotate({ [linkWayAnnotation]: way === undefined ? "" : linkWayReport.text(way) });
  if (hasChanged) names.send({ ...names.value, way });
}
