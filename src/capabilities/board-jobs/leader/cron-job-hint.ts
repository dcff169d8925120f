/** Points the author of a CronJob that is bound to a site without the voters at BoardJobs. */
import { siteLabel } from "#api/board-labels.ts";
import { groupIntoSites } from "#api/board-sites.ts";
import { type CronJob, cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { forKind } from "#apiserver/admission/admission.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { sameJson } from "#lib/same-json.ts";

type Placement = Pick<PodSpec, "nodeName" | "nodeSelector" | "affinity">;

const hint =
  "this CronJob is bound to a site's boards, and does not run while that site is cut off from the voters; a BoardJob does: see `bramble create boardjob --help`";

export const hintAtBoardJobs = forKind(isCronJob, async ({ fleet, members }, { oldObject, warn }, cronJob) => {
  const placement = placementOf(cronJob);
  if (Object.values(placement).every((field) => field === undefined)) return undefined;
  if (oldObject !== undefined && isCronJob(oldObject) && sameJson(placementOf(oldObject), placement)) return undefined;
  const nodes = (await readCollection(fleet, nodeResource, undefined)).map(({ object }) => object as Node);
  const voters = members().flatMap(({ role, node }) => (role === "voter" ? node : []));
  if (isBoundToRemoteSites(placement, nodes, voters)) warn(hint);
  return undefined;
});

function isCronJob(object: ApiObject): object is CronJob {
  return object.kind === cronJobResource.kind && object.apiVersion.startsWith("batch/");
}

function placementOf({ spec }: CronJob): Placement {
  const { nodeName, nodeSelector, affinity } = spec.jobTemplate.spec.template.spec;
  return { nodeName, nodeSelector, affinity };
}

/** Whether no matching board is at the site that has most voters. While none matches, the site label decides. */
function isBoundToRemoteSites(placement: Placement, nodes: readonly Node[], voters: readonly string[]): boolean {
  const { nodeName, nodeSelector = {}, affinity } = placement;
  const matches = (node: Node) =>
    (!nodeName || nodeName === node.metadata.name) && matchesNodeSelectorAndAffinity(placement, node);
  const sites = groupIntoSites(nodes).filter(({ boards }) => boards.some(matches));
  if (sites.length > 0)
    return sites.every(
      ({ boards }) => boards.filter(({ metadata }) => voters.includes(metadata.name)).length <= voters.length / 2,
    );
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const expressions = terms.flatMap(({ matchExpressions = [] }) => matchExpressions);
  return siteLabel in nodeSelector || expressions.some(({ key, operator }) => key === siteLabel && operator === "In");
}
