/** The served kinds by group and version, in the order in which clients look for them. */
import type { AnyResource } from "#api/resource.ts";
import type { Verb } from "#api/subresources.ts";
import { memoize } from "#lib/memoize.ts";

export interface ServedVersion {
  readonly version: string;
  readonly resources: readonly AnyResource[];
}

export interface ServedGroup {
  /** Empty for the core group. */
  readonly name: string;
  /** The group's versions, the preferred one first. */
  readonly versions: readonly ServedVersion[];
}

/** Groups the kinds, ordering the groups by their first kind. Clients resolve short names in this order. */
export const servedGroups = memoize(groupKinds);

function groupKinds(resources: readonly AnyResource[]): readonly ServedGroup[] {
  return Array.from(
    Map.groupBy(resources, ({ group }) => group),
    ([name, ofGroup]) => ({
      name,
      versions: Array.from(
        Map.groupBy(ofGroup, ({ version }) => version),
        ([version, ofVersion]) => ({
          version,
          resources: ofVersion,
        }),
      ).sort((a, b) => comparePriority(a.version, b.version)),
    }),
  );
}

/** The verbs that discovery lists: none for a hidden version, as with Kubernetes' `ReplicationControllerDummy`. */
export function listedVerbs({ verbs, isHidden }: AnyResource): readonly Verb[] {
  return isHidden ? [] : verbs;
}

const stages = ["alpha", "beta", ""];
const shape = /^v(\d+)(?:(alpha|beta)(\d+))?$/u;

/** Orders versions as Kubernetes does: `v10`, `v2`, `v1`, `v2beta2`, `v1beta1`, `v1alpha1`, then others alphabetically. */
function comparePriority(a: string, b: string): number {
  const left = shape.exec(a);
  const right = shape.exec(b);
  if (left === null || right === null) return left === right ? (a < b ? -1 : 1) : left === null ? 1 : -1;
  const stage = ([, , name = ""]: RegExpExecArray) => stages.indexOf(name);
  const number = (match: RegExpExecArray, place: number) => Number(match[place] ?? 0);
  return stage(right) - stage(left) || number(right, 1) - number(left, 1) || number(right, 3) - number(left, 3);
}
