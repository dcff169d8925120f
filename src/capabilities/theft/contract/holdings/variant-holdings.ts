/** Finds the per-board variants and the earlier values of Secrets and ConfigMaps that a stolen board had received. */
import { configMapResource } from "#api/kinds/config-map.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { readOriginal } from "#capabilities/rollouts/contract/values/stamped-copies.ts";
import { selectsBoard, type Values, variantBaseName } from "#capabilities/rollouts/contract/values/variant.ts";
import {
  configMapHolding,
  digestValues,
  type Holding,
  type HoldingFinder,
  type StolenBoard,
  secretHolding,
} from "../holding.ts";
import { findValuesPlace, selectReplacedDigests } from "../stolen-values.ts";

export const variantHoldings: HoldingFinder = {
  subject: "variants of Secrets and ConfigMaps",
  async find(board) {
    return (await listValues(board)).flatMap((variant) => {
      const { namespace = "", name } = variant.metadata;
      const base = variantBaseName(variant);
      if (!hadAsVariant(board, variant)) return [];
      const toHolding = variant.kind === "Secret" ? secretHolding : configMapHolding;
      return toHolding(namespace, name, `the board's variant of ${base}`);
    });
  },
};

/** A stamped value that equals the present one is left to the item of its Secret or ConfigMap. */
export const stampedValueHoldings: HoldingFinder = {
  subject: "earlier values of Secrets and ConfigMaps",
  async find(board) {
    const all = await listValues(board);
    return all.flatMap((copy): readonly Holding[] => {
      const original = readOriginal(copy);
      if (
        original === undefined ||
        !(isAmongHoldings(board, original) || hadAsVariant(board, original) || isAmongHoldings(board, copy))
      )
        return [];
      const { namespace = "", name } = original.metadata;
      const kind = copy.kind === "Secret" ? "Secret" : "ConfigMap";
      const present = all.find(
        (other) => other.kind === kind && other.metadata.namespace === namespace && other.metadata.name === name,
      );
      const id = `${kind.toLowerCase()}/${namespace}/${copy.metadata.name}`;
      const what = `earlier values of ${name}`;
      const covered = present !== undefined && isAmongHoldings(board, present) ? digestValues(present) : {};
      const digests = selectReplacedDigests({ digests: digestValues(copy) }, covered);
      const keys = Object.keys(digests).join(", ");
      if (keys === "") return [];
      const advice = `If the earlier passwords in these keys still work anywhere, end them there: ${keys}.`;
      return [{ id, what, advice, values: { kind, namespace, name }, digests }];
    });
  },
};

async function listValues({ list }: StolenBoard): Promise<readonly Values[]> {
  return [...(await list(secretResource)), ...(await list(configMapResource))];
}

/** Whether the object is a variant that selects the board, and the board had its base. */
function hadAsVariant(board: StolenBoard, object: Values): boolean {
  const base = variantBaseName(object);
  if (base === undefined) return false;
  const isSelected = selectsBoard(object, { name: board.name, labels: board.node?.metadata.labels });
  return isSelected && isAmongHoldings(board, object, base);
}

function isAmongHoldings({ holdings }: StolenBoard, { kind, metadata }: Values, name = metadata.name): boolean {
  return holdings
    .map(findValuesPlace)
    .some((place) => place?.kind === kind && place.namespace === metadata.namespace && place.name === name);
}
