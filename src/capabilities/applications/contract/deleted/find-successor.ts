/** Finds an application that was made anew under a deleted one's name, and would not see the restored data. */

import { findPodTemplate, matchReadObjects } from "#api/rules/applications/object-uses.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { type ReadApplication, readApplication } from "../read-application.ts";
import { type DeletedApplication, isWorkload } from "./deleted-application.ts";
import type { LocatedClaim } from "./locate-data.ts";

export async function findSuccessor(
  session: RequestSession,
  deleted: DeletedApplication,
  claims: readonly LocatedClaim[],
): Promise<ReadApplication | undefined> {
  const present = await readApplication(session.request, deleted);
  const former = deleted.objects.filter(isWorkload);
  const isFormer = ({ metadata }: PlainObject) => former.some((each) => each.metadata.uid === metadata.uid);
  if (present === undefined || present.workloads.length === 0 || present.workloads.some(isFormer)) return undefined;
  const isUsedBy = (workloads: readonly PlainObject[], claim: PlainObject) =>
    workloads.some((workload) => {
      const template = findPodTemplate(workload);
      return template !== undefined && matchReadObjects(workload, template)(claim);
    });
  const withData = claims.filter(({ place }) => place.type !== "none" && place.type !== "missing");
  const isLeftOut = ({ manifest }: LocatedClaim) =>
    isUsedBy(former, manifest) && !isUsedBy(present.workloads, manifest);
  return withData.some(isLeftOut) ? present : undefined;
}
