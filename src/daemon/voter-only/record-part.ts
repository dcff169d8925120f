/** Maintains the fleet's record of a voter-only machine: its version, its features and its health table. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { parseVoterOnlyRecord, voterOnlyRecord, voterOnlyRecordName } from "#api/rules/voter-only.ts";
import type { HealthTable } from "#lib/parts/health-table.ts";
import type { Part } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import { bramble } from "#platform/host/release.ts";
import { declaredFeatures } from "#previous-release/contract/declared-features.ts";
import type { VoterMembership } from "../voter/voter-membership.ts";

/** How often the record is checked, since a user may delete it. An unchanged record is not rewritten. */
const checkEveryMs = 60_000;
const withoutLeaderMs = 500;

export function recordPart(
  membership: Pick<VoterMembership, "identity" | "client" | "lacksLeader">,
  health: Pick<HealthTable, "rows">,
): Part {
  return {
    name: "record",
    failure: {
      reason: "VoterNotRecorded",
      message: "this voter cannot report its version and its faults to the fleet",
      remedy: "let it write its ConfigMap in kube-system, which a quota or an admission policy may forbid",
      condition: "Degraded",
    },
    async reconcile(_, signal) {
      const { client, identity, lacksLeader } = membership;
      const { node, voterId } = identity;
      if (client === undefined || voterId === undefined || lacksLeader) return { againMs: withoutLeaderMs };
      const record = voterOnlyRecord({
        node,
        voterId,
        version: bramble.version,
        features: declaredFeatures,
        health: health.rows,
      });
      const stored = await client.find(configMapResource, voterOnlyRecordName(node), signal);
      if (stored === undefined) await client.create(configMapResource, record, signal);
      else if (!sameJson(parseVoterOnlyRecord(stored), parseVoterOnlyRecord(record)))
        await client.update(configMapResource, record, signal);
      return { againMs: checkEveryMs };
    },
  };
}
