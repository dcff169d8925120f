/** Chooses the boards that fetch registries' layers for metered sites. Pure. */
import { lanAnnotation, siteLabel } from "#api/board-labels.ts";
import { groupIntoSites } from "#api/board-sites.ts";
import type { Node } from "#api/kinds/node.ts";
import { voterLabel } from "#api/rules/voter-roles.ts";
import type { ImageFetchers } from "../contract/image-fetchers.ts";
import { meteredAnnotation, sharesAnnotation, sharesImages } from "../contract/image-settings.ts";

export interface FetcherPlan {
  /** The boards that ask: those of sites with a metered board. */
  readonly metered: ReadonlySet<string>;
  readonly fetchers: ImageFetchers["fetchers"];
}

/** The later ones serve while the first is away. Readiness does not count, because each change would reach all slices. */
const fetchersMax = 3;

const isMetered = ({ metadata }: Node) => metadata.annotations?.[meteredAnnotation] === "true";

/** The fields of a Node on which the plan depends. */
export function listFetcherFacts({ metadata: { labels, annotations }, status }: Node): readonly unknown[] {
  const told = [meteredAnnotation, sharesAnnotation, lanAnnotation].map((key) => annotations?.[key]);
  return [labels?.[siteLabel], labels?.[voterLabel], told, status.addresses];
}

/** Voters come first, because only they get a pod's credentials. */
export function planFetchers(nodes: readonly Node[]): FetcherPlan {
  if (!nodes.some(isMetered)) return { metered: new Set(), fetchers: [] };
  const atMeteredSites = new Set(groupIntoSites(nodes).flatMap(({ boards }) => (boards.some(isMetered) ? boards : [])));
  const sorted = nodes.toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
  const fetchers = sorted
    .filter((node) => !atMeteredSites.has(node) && sharesImages(node.metadata.annotations, false))
    .map(({ metadata: { name, labels } }) => ({ name, isVoter: labels?.[voterLabel] !== undefined }))
    .sort((one, other) => Number(other.isVoter) - Number(one.isVoter))
    .slice(0, fetchersMax);
  const metered = fetchers.length === 0 ? [] : sorted.filter((node) => atMeteredSites.has(node));
  return {
    metered: new Set(metered.map(({ metadata }) => metadata.name)),
    fetchers: metered.length === 0 ? [] : fetchers,
  };
}
