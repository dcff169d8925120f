/** Adds the copies of claims to their topics, and reports the problems of volumes and claims. */

import { nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { epochMs } from "#lib/dates.ts";
import { boardTroubleId, type TroubleSource } from "#telemetry/attention/plan.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { isOfflineIn } from "#telemetry/topics/fleet-view.ts";
import { isDataBehind } from "../../contract/data-instances.ts";
import { dataMissingCondition } from "../../contract/volume-names.ts";
import { listBoardDirectories } from "./board-directories.ts";
import { listCopiesWithAges } from "./claim-copies.ts";
import { findCopyTrouble, listBoardsOfDelayedCopy } from "./copy-troubles.ts";
import {
  adviseOnLostBoard,
  findFullClaimTrouble,
  findHaltedOperationTrouble,
  findMissingDataTrouble,
  findSplitClaimTrouble,
  findStrayDataTrouble,
} from "./data-troubles.ts";
import { findUnclaimedVolumeTrouble } from "./unclaimed-volumes.ts";

export const volumesTelemetry: TelemetryExtension = ({ clock, informers, boards }) => {
  const nodes = informers.for(nodeResource).cache;
  const volumes = informers.for(persistentVolumeResource).cache;
  const copiesAt = (volume: PersistentVolume | undefined, nowMs: number) =>
    listCopiesWithAges(volume, { node: (name) => nodes.get(name), ages: (node) => boards.copyAges(node), nowMs });
  return {
    ...volumeTroubles,
    judgeData(claim) {
      const { phase } = claim.status.operation ?? {};
      const isUnderWay = phase !== undefined && !["Halted", "Succeeded", "Failed"].includes(phase);
      if (isUnderWay && claim.spec.operation?.action !== "Save") return "restoring";
      if (!isConditionTrue(claim.status.conditions, dataMissingCondition)) return undefined;
      return isDataBehind(claim) ? "undecided" : "missing";
    },
    claimFields(claim, volume) {
      const nowMs = epochMs(clock.now());
      const copies = copiesAt(volume, nowMs).map(({ ageMs, ...copy }) => ({
        ...copy,
        ...(ageMs !== undefined && { time: formatTime(nowMs - ageMs) }),
      }));
      const isMissing = isConditionTrue(claim.status.conditions, dataMissingCondition);
      return { ...(copies.length > 0 && { copies }), ...(isMissing && { isMissing }) };
    },
    overviewFields: () => ({
      directories: listBoardDirectories({ nodes: Array.from(nodes.values()), volumes: Array.from(volumes.values()) }),
    }),
    claimOverviewFields: (claim, volume, view) => ({
      isMissing: isConditionTrue(claim.status.conditions, dataMissingCondition) || undefined,
      copies: copiesAt(volume, view.nowMs).map((copy) => ({ ...copy, isOnline: !isOfflineIn(view)(copy.node) })),
    }),
  };
};

export const volumeTroubles: TroubleSource = {
  findInBoard(found, node, view) {
    const { name } = node.metadata;
    found.add(`node.${name}.strays`, findStrayDataTrouble(node, view));
    const id = boardTroubleId(name, "offline");
    found.add(id, adviseOnLostBoard(found.troubles.get(id), name, view));
  },
  findInFleet(found, { nodes, volumes, claims, allClaims = [] }) {
    for (const volume of volumes)
      found.add(`volume.${volume.metadata.name}`, findUnclaimedVolumeTrouble(volume, nodes));
    for (const claim of claims) {
      const id = `claim.${claim.namespace}.${claim.name}`;
      found.add(id, findFullClaimTrouble(claim, found.wasFoundBefore(id)));
    }
    for (const claim of allClaims) {
      const { trouble, fromMs = 0 } = findCopyTrouble(claim, allClaims) ?? {};
      if (trouble === undefined) continue;
      const causedBy = listBoardsOfDelayedCopy(claim, volumes);
      found.addFrom(`copy.${trouble.namespace}.${trouble.name}`, { ...trouble, causedBy }, fromMs);
    }
    for (const claim of allClaims)
      found.add(`data.${claim.metadata.namespace}.${claim.metadata.name}`, findMissingDataTrouble(claim, nodes));
    for (const claim of allClaims)
      found.add(`split.${claim.metadata.namespace}.${claim.metadata.name}`, findSplitClaimTrouble(claim));
    for (const claim of allClaims)
      found.add(`halted.${claim.metadata.namespace}.${claim.metadata.name}`, findHaltedOperationTrouble(claim));
  },
};
