/** Says what the images of a workload's current version have cost each site's uplink. */

import { nodeResource } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { listContainers } from "#api/rules/template-containers.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { formatSiteCosts, sumReportedCosts } from "#capabilities/images/contract/image-costs.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { ApiClient } from "#client/api-client.ts";
import { viewAsSet } from "./rollout-objects.ts";

/** Empty if no site reports a cost, as in a fleet on one LAN, or if the user may not list Nodes. */
export async function describeVersionCosts(
  session: ObjectSession,
  workload: PlainObject,
  pods: readonly Pod[],
): Promise<string> {
  const newestFirst = pods.toSorted(({ metadata: one }, { metadata: other }) =>
    (other.creationTimestamp ?? "").localeCompare(one.creationTimestamp ?? ""),
  );
  const digests = listContainers(viewAsSet(workload)?.spec ?? workload["spec"]).flatMap(({ name, image }) =>
    newestFirst.flatMap((pod) => findDigest(pod, name, image) ?? []).slice(0, 1),
  );
  if (digests.length === 0) return "";
  const nodes = await new ApiClient(session.api).list(nodeResource).catch(ignoreStatus(httpStatus.forbidden));
  const lines = formatSiteCosts(sumReportedCosts(nodes?.items ?? [], digests));
  return lines === "" ? "" : `This version's images have cost each site's uplink:\n${lines}`;
}

/** The build that the pod's container runs, if it has this image. */
function findDigest(
  { spec, status }: Pod,
  container: string | undefined,
  image: string | undefined,
): string | undefined {
  const isNamed = ({ name }: { readonly name: string }) => name === container;
  if ([...(spec.initContainers ?? []), ...spec.containers].find(isNamed)?.image !== image) return undefined;
  const imageID = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].find(isNamed)?.imageID;
  return /@(sha256:[0-9a-f]{64})$/.exec(imageID ?? "")?.[1];
}
