import { createSiblingTest, nameWorkload } from "#api/rules/applications/application-name.ts";
import { fullImageName } from "#api/rules/images/image-name.ts";
import { hrefOf } from "#dashboard/routes.ts";
import type { PodState, WorkloadState } from "#dashboard/state/fleet-state.ts";
import { omitDefaultNamespace } from "#dashboard/state/omit-default-namespace.ts";
import type { ImageUser } from "../contract/image-use.ts";
import type { BoardJobImage } from "../contract/list-board-job-images.ts";

export interface LinkedUser extends ImageUser {
  readonly href: string;
}

/** Finds, by the full name of each image, the workloads that ask for it and the pods that have it. */
export function indexImageUsers(
  workloads: ReadonlyMap<string, WorkloadState>,
  pods: Iterable<PodState>,
  ofJobs: readonly BoardJobImage[],
): ReadonlyMap<string, readonly LinkedUser[]> {
  const hasSiblings = createSiblingTest(workloads.values());
  const linkWorkload = (workload: WorkloadState) => {
    const { namespace, resource, name } = workload;
    return {
      name: omitDefaultNamespace(nameWorkload(workload, hasSiblings(workload))),
      href: hrefOf({ view: "workload", namespace, resource, name }),
    };
  };
  const uses: (LinkedUser & { readonly image: string })[] = [];
  for (const workload of workloads.values())
    for (const image of workload.images) uses.push({ ...linkWorkload(workload), image });
  for (const { namespace, name, image } of ofJobs) {
    const href = hrefOf({ view: "added", name: "board-jobs", path: [namespace, name] });
    uses.push({ name: omitDefaultNamespace(`${namespace}/${name}`), href, image });
  }
  for (const { key, namespace, name, phase, node, owner, containers, otherImages = [] } of pods) {
    if (phase === "Succeeded" || phase === "Failed") continue;
    const workload = owner && workloads.get(`${namespace}/${owner.resource}/${owner.name}`);
    const link = workload
      ? linkWorkload(workload)
      : { name: key, href: hrefOf({ view: "pod", namespace, name, tab: "log" }) };
    for (const image of [...containers.map((each) => each.image), ...otherImages])
      uses.push({ ...link, board: node, image });
  }
  return Map.groupBy(uses, ({ image }) => fullImageName(image));
}
