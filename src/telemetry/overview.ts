/** The answer to `bramble status`: the same verdicts and problems as in the topics, computed on request. */

import { parseTime } from "../api/meta/time.ts";
import { backupTimeOf } from "../api/rules/backup/claim-backup.ts";
import { volumeOfClaim } from "../api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "../api/volume-names.ts";
import { objectKey } from "../client/object-cache.ts";
import type { ClaimOverview, Overview } from "../protocol/telemetry/overview.ts";
import { byVerdict } from "../protocol/telemetry/verdict.ts";
import type { Attentions } from "./attention/attention-watch.ts";
import { planAttention } from "./attention/plan.ts";
import { type FleetTopics, place } from "./fleet-topics.ts";
import type { FleetView } from "./topics/fleet-view.ts";
import { isOwnApplication } from "./verdicts/application.ts";

/** `known` has the dates of lasting problems. A `board` that is no voter learns only of its own pods and problems. */
export function overviewOf(topics: FleetTopics, known: Attentions, board: string | undefined): Overview {
  const [view, troubles] = [topics.view(), topics.troubleView()];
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
  };
}

function claimsOf(topics: FleetTopics, { presence, nowMs }: FleetView): ClaimOverview[] {
  const { claims, volumes, backups } = topics.informers;
  const isOnline = (node: string) => presence(node).state !== "offline";
  const offlineMs = (node: string) => Math.max(0, nowMs - (parseTime(presence(node).since ?? "") ?? nowMs));
  return Array.from(claims.cache.values())
    .sort((one, other) => objectKey(one).localeCompare(objectKey(other)))
    .flatMap((claim) => {
      const { metadata } = claim;
      const volume = volumeOfClaim(claim, (name) => volumes.cache.get(name));
      if ((volume?.spec.local ?? volume?.spec.hostPath) === undefined) return [];
      const node = volume?.metadata.labels?.[boardLabel];
      const copies = topics.copiesOf(volume).map((copy) => ({ ...copy, isOnline: isOnline(copy.node) }));
      const backupMs = parseTime(backupTimeOf(claim, node, backups.cache.values()) ?? "");
      const backup = backupMs !== undefined && { backupAgeMs: Math.max(0, nowMs - backupMs) };
      return [
        { ...place(metadata), node, copies, ...backup, ...(node && !isOnline(node) && { offlineMs: offlineMs(node) }) },
      ];
    });
}
