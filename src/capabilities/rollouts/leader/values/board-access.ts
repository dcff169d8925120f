/** Keeps boards from getting the variants of other boards. */
import { ApiError } from "../../../../api/api-error.ts";
import { reportedLabels } from "../../../../api/board-labels.ts";
import { isNode } from "../../../../api/kinds/kind-guards.ts";
import { secretResource } from "../../../../api/kinds/secret.ts";
import type { ApiObject } from "../../../../api/meta/object-meta.ts";
import { ofKind } from "../../../../apiserver/admission/admission.ts";
import { nodeOf } from "../../../../apiserver/authentication/well-known-groups.ts";
import { changedLabels } from "../../../../apiserver/authorization/node/restrict-node.ts";
import { readCollection } from "../../../../apiserver/storage/object-store.ts";
import { type Board, selectedLabels, selectsBoard, variantBaseName } from "../../contract/values/variant.ts";

export function isVariantForOthers(object: ApiObject, board: Board): boolean {
  return variantBaseName(object) !== undefined && !selectsBoard(object, board);
}

/** A board may not change those labels of its Node that select variants of Secrets. */
export const protectSecretSelectorLabels = ofKind(
  isNode,
  async ({ fleet }, { identity, resource, name, oldObject }, node) => {
    const board = nodeOf(identity);
    if (board === undefined) return;
    const changed = changedLabels(node.metadata.labels ?? {}, oldObject?.metadata.labels ?? {});
    const chosen = changed.filter((label) => !reportedLabels.has(label));
    if (chosen.length === 0) return;
    const secrets = await readCollection(fleet, secretResource, undefined);
    const selected = new Set(secrets.flatMap(({ object }) => selectedLabels(object)));
    const labels = chosen.filter((label) => selected.has(label));
    if (labels.length === 0) return;
    const why = `is not allowed to modify labels that select variants of Secrets: ${labels.join(", ")}`;
    throw ApiError.forbidden(resource, name, `node "${board}" ${why}`);
  },
);
