/** Tells the boards of metered sites who fetches registries' layers for them, and those fetchers from which repositories. */
import { nodeResource } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { repositoryOf } from "#api/rules/images/image-name.ts";
import type { SliceContext } from "#boards/slice-extension.ts";
import type { SliceHooks } from "#boards/slice-hooks.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import { contentVersion } from "#lib/content-version.ts";
import { sameJson } from "#lib/same-json.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { type ImageFetchers, imageFetchersKey } from "../contract/image-fetchers.ts";
import { type FetcherPlan, listFetcherFacts, planFetchers } from "./plan-fetchers.ts";

/** Adds nothing to the slices of a fleet without a metered board. */
export function fetcherSlices(
  { informers, touch }: SliceContext,
  listRegistryImages: (pod: Pod) => readonly string[],
): Required<Pick<SliceHooks, "objectsFor" | "boardsHoldingPodsOf">> {
  const nodes = informers.for(nodeResource);
  let plan: FetcherPlan | undefined;
  nodes.onChange((change) => {
    const facts = oldAndNewObjects(change).map(listFetcherFacts);
    if (plan === undefined || (facts.length === 2 && sameJson(facts[0], facts[1]))) return;
    const before = plan;
    plan = planFetchers([...nodes.cache.values()]);
    const askers = sameJson(before.fetchers, plan.fetchers)
      ? before.metered.symmetricDifference(plan.metered)
      : before.metered.union(plan.metered);
    if (askers.size > 0) touch([...askers, ...[...before.fetchers, ...plan.fetchers].map(({ name }) => name)]);
  });
  return {
    boardsHoldingPodsOf: (board) => (plan?.metered.has(board) ? plan.fetchers.map(({ name }) => name) : []),
    objectsFor(board, _, podsOf) {
      plan ??= planFetchers([...nodes.cache.values()]);
      const { metered, fetchers } = plan;
      if (metered.has(board)) return [toSliceObject({ fetchers, repositories: [] })];
      if (!fetchers.some(({ name }) => name === board)) return [];
      const images = Array.from(metered).flatMap(podsOf).flatMap(listRegistryImages);
      const repositories = [...new Set([...new Set(images)].map(repositoryOf))].sort();
      return repositories.length === 0 ? [] : [toSliceObject({ fetchers: [], repositories })];
    },
  };
}

function toSliceObject(spec: ImageFetchers): SliceObject {
  const { kind, name } = imageFetchersKey;
  return { apiVersion: "bramble.io/v1", kind, metadata: { name, resourceVersion: contentVersion(spec) }, spec };
}
