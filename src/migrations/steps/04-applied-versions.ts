/** A source's list of applied objects may name them in a removed API version, in which the source could not prune them. */

import { findSuccessor } from "#api/removed-versions.ts";
import { isOfKind } from "#api/resource.ts";
import { manifestSourceResource } from "#capabilities/sources/contract/manifest-source.ts";
import type { ObjectStep } from "../step.ts";

export const appliedVersions: ObjectStep = {
  format: 7,
  kinds: [manifestSourceResource.kind],
  migrateObject(source) {
    if (!isOfKind(manifestSourceResource, source)) return source;
    const { objects: applied = [] } = source.status;
    if (applied.every(({ apiVersion, kind }) => findSuccessor(apiVersion, kind) === undefined)) return source;
    const objects = applied.map((each) => ({
      ...each,
      apiVersion: findSuccessor(each.apiVersion, each.kind) ?? each.apiVersion,
    }));
    return { ...source, status: { ...source.status, objects } };
  },
};
