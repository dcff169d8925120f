/** Warnings about selectors that are valid, but can match nothing. */

import type { NodeSelector, NodeSelectorTerm } from "../kinds/node-selector.ts";
import type { PodSpec } from "../kinds/pod-spec.ts";
import type { LabelSelector } from "../meta/label-selector.ts";
import { parseLabelInteger } from "../selectors/label-selector.ts";
import { labelValue } from "../validation/names.ts";

const required = "requiredDuringSchedulingIgnoredDuringExecution";
const preferred = "preferredDuringSchedulingIgnoredDuringExecution";

/** Warns about affinity and topology spread terms that can match nothing. `path` is the pod spec's field path. */
export function placementWarnings({ affinity, topologySpreadConstraints }: PodSpec, path: string): string[] {
  const spread = collectItemWarnings(topologySpreadConstraints, `${path}.topologySpreadConstraints`, podTermWarnings);
  if (affinity === undefined) return spread;
  const nodes = `${path}.affinity.nodeAffinity`;
  return [
    ...nodeSelectorWarnings(affinity.nodeAffinity?.[required], `${nodes}.${required}`),
    ...collectItemWarnings(affinity.nodeAffinity?.[preferred], `${nodes}.${preferred}`, ({ preference }, at) =>
      nodeTermWarnings(preference, `${at}.preference`),
    ),
    ...(["podAffinity", "podAntiAffinity"] as const).flatMap((name) => [
      ...collectItemWarnings(affinity[name]?.[required], `${path}.affinity.${name}.${required}`, podTermWarnings),
      ...collectItemWarnings(
        affinity[name]?.[preferred],
        `${path}.affinity.${name}.${preferred}`,
        ({ podAffinityTerm }, at) => podTermWarnings(podAffinityTerm, `${at}.podAffinityTerm`),
      ),
    ]),
    ...spread,
  ];
}

export function nodeSelectorWarnings(selector: NodeSelector | undefined, path: string): string[] {
  return collectItemWarnings(selector?.nodeSelectorTerms, `${path}.nodeSelectorTerms`, nodeTermWarnings);
}

function nodeTermWarnings({ matchExpressions }: NodeSelectorTerm, path: string): string[] {
  return collectItemWarnings(matchExpressions, `${path}.matchExpressions`, ({ operator, values }, at) =>
    collectItemWarnings(values, `${at}.values`, (value, place) => {
      if (operator === "Gt" || operator === "Lt")
        return parseLabelInteger(value) === undefined
          ? [`${place}: ${operator} needs a whole number, and matches no node`]
          : [];
      const wrong = labelValue(value);
      return wrong === undefined ? [] : [`${place}: ${value} is invalid, ${wrong}`];
    }),
  );
}

function podTermWarnings(term: { readonly labelSelector?: LabelSelector | undefined }, path: string): string[] {
  if (term.labelSelector !== undefined) return [];
  return [`${path}.labelSelector: a null labelSelector results in matching no pod`];
}

function collectItemWarnings<Item>(
  items: readonly Item[] | undefined,
  path: string,
  warningsOf: (item: Item, path: string) => readonly string[],
): string[] {
  return items?.flatMap((item, index) => warningsOf(item, `${path}[${index}]`)) ?? [];
}
