/** Starts copying volumes once the board needs it: when its slice has a plan, or its disk has a record. */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { podsService, trafficFeed } from "#agent/agent-services.ts";
import { Lazy } from "#lib/lazy.ts";
import { definePart } from "#platform/board/board-part.ts";
import { claimsService } from "../board/board-claims.ts";
import { hasRoleInPlan } from "../board/copies/plan.ts";
import { getCopyPlan } from "../contract/copy-plan.ts";
import { copyReportsAnnotation } from "../contract/volume-names.ts";

export const copiesPart = definePart({
  name: "copies",
  // Depends on the pods, because copying pauses containers: so it starts after them, and stops before them.
  needs: { claims: claimsService, pods: podsService, traffic: trafficFeed },
  async start(context) {
    const { node, board, desired, onError } = context;
    const recordsDirectory = join(board.directory.path, "copies");
    const hasRecords = (await readdir(recordsDirectory).catch(() => [])).length > 0;
    const work = new Lazy(async () => new (await import("./copy-work.ts")).CopyWork(context, recordsDirectory));
    desired.followSlice(({ view }) => {
      if (work.started !== undefined) return;
      const isAsked = view.persistentVolumes
        .map(getCopyPlan)
        .some((plan) => plan !== undefined && hasRoleInPlan(plan, node));
      if (isAsked || hasRecords || view.node(node)?.metadata.annotations?.[copyReportsAnnotation]) work.start(onError);
    });
    return work;
  },
});
