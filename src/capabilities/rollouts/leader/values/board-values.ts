/** Overlays the ConfigMaps and Secrets of a slice with the board's variants. No other board's values leave the voter. */

import { contentVersion } from "../../../../lib/content-version.ts";
import type { SliceObject } from "../../../../protocol/board-link.ts";
import { contentOf } from "../../contract/values/resolve.ts";
import { baseNameOf } from "../../contract/values/variant.ts";
import type { FleetValues } from "./fleet-values.ts";

/** Calls `touch` with the boards that a changed variant selects, or did. Returns `SliceSource.withValues`. */
export function boardValues(
  values: FleetValues,
  touch: (boards: readonly string[]) => void,
): (board: string, object: SliceObject) => SliceObject | undefined {
  values.onChange((_, object) => touch(values.boardsOf(object).map(({ name }) => name)));
  return (board, object) => {
    const { kind, metadata } = object;
    if (kind !== "ConfigMap" && kind !== "Secret") return object;
    const { namespace = "", name } = metadata;
    const stored = values.stored(kind, namespace, name);
    if (stored === undefined) return object;
    if (baseNameOf(stored) !== undefined) return values.isWithheld(board, stored) ? undefined : object;
    if (values.variantsOn(board, kind, namespace, name).length === 0) return object;
    const resolved = values.resolve(board, kind, stored);
    const versions = [stored, ...resolved.variants].map((layer) => layer.metadata.resourceVersion);
    return { ...object, ...contentOf(resolved), metadata: { ...metadata, resourceVersion: contentVersion(versions) } };
  };
}
