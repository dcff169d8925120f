/** The answer to `bramble status`: the same verdicts and problems as in the topics, computed on request. */

import { isConditionTrue } from "../api/meta/condition.ts";
import { parseTime } from "../api/meta/time.ts";
import { volumeOfClaim } from "../api/rules/volumes/volume-of-claim.ts";
import { boardLabel, dataMissingCondition } from "../api/volume-names.ts";
import { pathBackupTimeOf } from "../capabilities/backups/contract/claim-backup.ts";
import { handMadePathsOf, pathKey, writtenPathsOf } from "../capabilities/backups/contract/host-paths.ts";
import { objectKey } from "../client/object-cache.ts";
import type { ClaimOverview, Overview, PathOverview } from "../protocol/telemetry/overview.ts";
import { byVerdict } from "../protocol/telemetry/verdict.ts";
import type { Attentions } from "./attention/attention-watch.ts";
import { planAttention } from "./attention/plan.ts";
import { type FleetTopics, place } from "./fleet-topics.ts";
import type { FleetView } from "./topics/fleet-view.ts";
import { isOwnApplication } from "./verdicts/application.ts";

/** `known` has the dates of lasting problems. A `board` that is no voter learns only of its own pods and problems. */
export function overviewOf(topics: FleetTopics, known: Attentions, board: string | undefined): Overview {
  const view = topics.view();
  const troubles = topics.troubleView();
  const seesAll = board === undefined || troubles.isVoter(board);
  const applications = troubles.applications
    .filter((each) => isOwnApplication(each) && (seesAll || each.pods.some(({ spec }) => spec.nodeName === board)))
    .sort(
      (one, other) =>
        byVerdict(one.verdict, other.verdict) ||
        `${one.namespace} ${one.name}`.localeCompare(`${other.namespace} ${other.name}`),
    )
    .map((application) => {
      const { namespace, resource, name } = application;
      const { verdict, ready, desired, addresses = [] } = topics.applications.telemetry(application, view);
      return { namespace, resource, name, verdict, ready, desired, addresses };
    });
  const attention = Array.from(planAttention(troubles, known).attentions, ([id, entry]) => ({ id, ...entry }));
  const isOwn = ({ node }: { readonly node?: string | undefined }) => seesAll || node === board;
  return {
    applications,
    attention: attention.filter(isOwn),
    upgrade: topics.upgrade(),
    claims: claimsOf(topics, view).filter(isOwn),
    paths: pathsOf(topics, view).filter(isOwn),
  };
}

function claimsOf(topics: FleetTopics, view: FleetView): ClaimOverview[] {
  const { claims, volumes, pods } = topics.informers;
  const isOnline = (node: string) => view.presence(node).state !== "offline";
  return Array.from(claims.cache.values())
    .sort((one, other) => objectKey(one).localeCompare(objectKey(other)))
    .flatMap((claim) => {
      const { metadata } = claim;
      const volume = volumeOfClaim(claim, (name) => volumes.cache.get(name));
      if ((volume?.spec.local ?? volume?.spec.hostPath) === undefined) return [];
      const [handMade, ...more] = volume === undefined ? [] : handMadePathsOf(volume, pods.cache.values());
      const node = volume?.metadata.labels?.[boardLabel] ?? (more.length === 0 ? handMade?.board : undefined);
      const copies = topics.copiesOf(volume).map((copy) => ({ ...copy, isOnline: isOnline(copy.node) }));
      const isMissing = isConditionTrue(claim.status.conditions, dataMissingCondition) || undefined;
      return [{ ...place(metadata), node, isMissing, copies, ...agesOf(node, topics.backupTimeOf(claim), view) }];
    });
}

function pathsOf({ informers: { pods, backups } }: FleetTopics, view: FleetView): PathOverview[] {
  const schedules = Array.from(backups.cache.values());
  const paths = new Map<string, PathOverview>();
  for (const pod of pods.cache.values()) {
    for (const written of writtenPathsOf(pod)) {
      const { board: node, path } = written;
      const namespaces = new Set([...(paths.get(pathKey(written))?.namespaces ?? []), pod.metadata.namespace ?? ""]);
      const ages = agesOf(node, pathBackupTimeOf(written, schedules), view);
      paths.set(pathKey(written), { namespaces: Array.from(namespaces).sort(), path, node, ...ages });
    }
  }
  return Array.from(paths.values()).sort(
    (one, other) => one.path.localeCompare(other.path) || one.node.localeCompare(other.node),
  );
}

function agesOf(node: string | undefined, backupTime: string | undefined, { presence, nowMs }: FleetView) {
  const ageOf = (time: string | undefined) => Math.max(0, nowMs - (parseTime(time ?? "") ?? nowMs));
  const { state, since } = node === undefined ? {} : presence(node);
  return {
    ...(backupTime !== undefined && { backupAgeMs: ageOf(backupTime) }),
    ...(state === "offline" && { offlineMs: ageOf(since) }),
  };
}
