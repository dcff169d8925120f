/** Merges a board's variants into the ConfigMaps and Secrets sent to it. Values for other boards are never sent. */

import type { SliceExtension } from "../../../../boards/slice-extension.ts";
import { contentVersion } from "../../../../lib/content-version.ts";
import type { SliceObject } from "../../../../protocol/board-link.ts";
import { nextVersionCondition, timeZoneAnnotation } from "../../contract/next-version.ts";
import { resolvedDataFields } from "../../contract/values/resolve.ts";
import { variantBaseName } from "../../contract/values/variant.ts";
import { FleetValues } from "./fleet-values.ts";

export const valueSlices: SliceExtension = ({ informers, touch }) => {
  const values = new FleetValues(informers);
  values.onChange((_, object) => touch(values.boardsOf(object).map(({ name }) => name)));
  const adapt = (board: string, object: SliceObject): SliceObject | undefined => {
    const { kind, metadata } = object;
    if (kind !== "ConfigMap" && kind !== "Secret") return object;
    const { namespace = "", name } = metadata;
    const stored = values.findStored(kind, namespace, name);
    if (stored === undefined) return object;
    if (variantBaseName(stored) !== undefined) return values.isWithheld(board, stored) ? undefined : object;
    if (values.variantsOn(board, kind, namespace, name).length === 0) return object;
    const resolved = values.resolve(board, kind, stored);
    const versions = [stored, ...resolved.variants].map((layer) => layer.metadata.resourceVersion);
    return {
      ...object,
      ...resolvedDataFields(resolved),
      metadata: { ...metadata, resourceVersion: contentVersion(versions) },
    };
  };
  return {
    adapt,
    reportedAnnotations: [timeZoneAnnotation],
    passingConditions: [nextVersionCondition],
  };
};
