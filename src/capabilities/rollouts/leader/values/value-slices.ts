/** Merges a board's variants into the ConfigMaps and Secrets sent to it. Values for other boards are never sent. */

import { timeZoneAnnotation } from "#api/board-labels.ts";
import type { SliceContext } from "#boards/slice-extension.ts";
import type { SliceHooks } from "#boards/slice-hooks.ts";
import { contentVersion } from "#lib/content-version.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { nextVersionCondition } from "../../contract/next-version.ts";
import type { ListStolen } from "../../contract/values/own-values.ts";
import { ownValuesCondition } from "../../contract/values/own-values.ts";
import { type Resolved, resolvedDataFields, resolveValues } from "../../contract/values/resolve.ts";
import { isCopyName, readCopiedFamily, withStampedReferences } from "../../contract/values/stamped-copies.ts";
import { variantBaseName } from "../../contract/values/variant.ts";
import { FleetValues } from "./fleet-values.ts";
import { buildSentValues, listHiddenValues } from "./own-value-slices.ts";

function withResolvedValues(object: SliceObject, resolved: Resolved): SliceObject {
  const versions = [resolved.base, ...resolved.variants].map((layer) => layer.metadata.resourceVersion);
  return {
    ...object,
    ...resolvedDataFields(resolved),
    metadata: { ...object.metadata, resourceVersion: contentVersion(versions) },
  };
}

export function valueSlices({ informers, touch, touchAll }: SliceContext, listStolen: ListStolen): SliceHooks {
  const values = new FleetValues(informers);
  values.onChange((_, object) =>
    isCopyName(object.metadata.name) ? touchAll() : touch(values.boardsOf(object).map(({ name }) => name)),
  );
  const adapt = (board: string, object: SliceObject): SliceObject | undefined => {
    const { kind, metadata } = object;
    if (kind !== "ConfigMap" && kind !== "Secret") return object;
    const { namespace = "", name } = metadata;
    if (isCopyName(name)) {
      const { base, variants = [] } =
        readCopiedFamily(kind, name, (_, copy) => values.findStored(kind, namespace, copy)) ?? {};
      if (base === undefined || values.isWithheld(board, base)) return undefined;
      // The copy's own annotations list the variants of other boards.
      const resolved = resolveValues(base, variants, values.board(board));
      const annotations = listHiddenValues(resolved, values.board(board));
      return withResolvedValues({ ...object, metadata: { ...metadata, annotations } }, resolved);
    }
    const stored = values.findStored(kind, namespace, name);
    if (stored === undefined) return object;
    if (variantBaseName(stored) !== undefined) return values.isWithheld(board, stored) ? undefined : object;
    if (values.variantsOn(board, kind, namespace, name).length === 0) return object;
    return withResolvedValues(object, values.resolve(board, kind, stored));
  };
  return {
    adapt,
    adaptPod: withStampedReferences,
    objectsFor: (board, pods) => buildSentValues(values, board, pods, listStolen),
    reportedAnnotations: [timeZoneAnnotation],
    passingConditions: [nextVersionCondition, ownValuesCondition],
  };
}
