/** The board must be able to run one more pod, and have enough free resources for its requests. */
import { findShortages, hasSpace } from "#api/rules/scheduling/shortages.ts";
import type { Filter } from "../candidate.ts";

export const resourcesFit: Filter = {
  name: "resources-fit",
  check: ({ pod }, { node, pods }) => hasSpace(pod, node, pods),
  explain: ({ pod }, { node, pods }) =>
    findShortages(pod, node, pods).map(({ name }) => (name === "pods" ? "Too many pods" : `Insufficient ${name}`)),
};
