/** The answer to `bramble status`: the same verdicts and problems as in the topics, computed on request. */

import { parseTime } from "#api/meta/time.ts";
import { boardLabel } from "#api/volume-names.ts";
import { objectKey } from "#client/object-cache.ts";
import { withoutLogLines } from "#protocol/telemetry/news.ts";
import type { ClaimOverview, Overview, WorkloadOverview } from "#protocol/telemetry/overview.ts";
import { compareVerdicts } from "#protocol/telemetry/verdict.ts";
import type { Attentions } from "./attention/attention-watch.ts";
import { planAttention, type TroubleView } from "./attention/plan.ts";
import { addedFields } from "./extension.ts";
import type { FleetTopics } from "./fleet-topics.ts";
import { type FleetView, isOfflineIn } from "./topics/fleet-view.ts";
import { namespacedName } from "./topics/topic-of.ts";
import { type Application, isOwnApplication } from "./verdicts/application.ts";

/** Builds the overview. `known` has the dates of lasting problems. A non-voter `board` sees only its own entries. */
export function buildOverview(topics: FleetTopics, known: Attentions, board: string | undefined): Overview {
  const view = topics.buildView();
  const troubles = topics.troubleView();
  const seesAll = board === undefined || troubles.isVoter(board);
  const list = (all: readonly Application[] = []) =>
    all
      .filter((each) => isOwnApplication(each) && (seesAll || each.pods.some(({ spec }) => spec.nodeName === board)))
      .sort(
        (one, other) =>
          compareVerdicts(one.verdict, other.verdict) ||
          `${one.namespace} ${one.name}`.localeCompare(`${other.namespace} ${other.name}`),
      )
      .map((each) => describeWorkload(each, topics, view));
  const attention = Array.from(planAttention(troubles, topics.additions, known).attentions, ([id, entry]) => ({
    id,
    ...withoutLogLines(entry),
  }));
  const isOwn = ({ node }: { readonly node?: string | undefined }) => seesAll || node === board;
  const { upgrade, paths, directories, sites, bridges } = addedFields(topics.additions, (each) =>
    each.overviewFields?.(view, troubles.applications),
  );
  return {
    applications: list(troubles.applications),
    projects: list(troubles.projects),
    attention: attention.filter(isOwn),
    upgrade,
    claims: listLocalClaims(topics, view).filter(isOwn),
    paths: paths?.filter(isOwn),
    directories: directories?.filter(isOwn),
    writes: listWrites(topics, view, troubles).filter(isOwn),
    sites: seesAll ? sites : undefined,
    bridges: bridges?.filter(isOwn),
  };
}

function describeWorkload(workload: Application, topics: FleetTopics, view: FleetView): WorkloadOverview {
  const { namespace, resource, name } = workload;
  const telemetry = topics.applications.buildTelemetry(workload, view);
  const { application, project, revision, verdict, ready, desired, addresses = [], images, versions } = telemetry;
  const boards = new Set(workload.pods.flatMap(({ spec }) => spec.nodeName ?? []));
  return {
    namespace,
    resource,
    name,
    ...(application && { application }),
    project,
    revision,
    verdict,
    ready,
    desired: telemetry.boards?.length ?? desired,
    addresses,
    images,
    versions,
    offlineBoards: Array.from(boards).filter(isOfflineIn(view)),
  };
}

function listWrites({ informers }: FleetTopics, view: FleetView, { metrics }: TroubleView) {
  return Array.from(informers.nodes.cache.values()).flatMap(({ metadata: { name: node } }) => {
    const writes = view.presence(node).state === "online" ? metrics(node)?.metrics.diskWrites : undefined;
    return writes === undefined ? [] : [{ node, ...writes }];
  });
}

/** The claims with a volume on a board's disk. */
function listLocalClaims(topics: FleetTopics, view: FleetView): ClaimOverview[] {
  return Array.from(topics.informers.claims.cache.values())
    .filter((claim) => !topics.additions.some((each) => each.holdsNoData?.(claim)))
    .sort((one, other) => objectKey(one).localeCompare(objectKey(other)))
    .flatMap((claim) => {
      const volume = topics.volumeOf(claim);
      if (volume === undefined || (volume.spec.local ?? volume.spec.hostPath) === undefined) return [];
      const entry = {
        ...namespacedName(claim.metadata),
        node: volume.metadata.labels?.[boardLabel],
        copies: [],
        ...addedFields(topics.additions, (each) => each.claimOverviewFields?.(claim, volume, view)),
      };
      return [{ ...entry, ...offlineAge(entry.node, view) }];
    });
}

/** For how long the board has been offline, if it is. */
export function offlineAge(node: string | undefined, view: FleetView): Pick<ClaimOverview, "offlineMs"> {
  const { state, since } = node === undefined ? {} : view.presence(node);
  return state === "offline" ? { offlineMs: ageOf(since, view) } : {};
}

/** Returns the milliseconds since `time`, or 0 if it is unknown or in the future. */
export function ageOf(time: string | undefined, { nowMs }: FleetView): number {
  return Math.max(0, nowMs - (parseTime(time ?? "") ?? nowMs));
}
