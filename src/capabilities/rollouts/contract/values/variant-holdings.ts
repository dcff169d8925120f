/** Finds the per-board variants of Secrets that a stolen board had received. */
import { secretResource } from "../../../../api/kinds/secret.ts";
import { type HoldingFinder, secretHolding } from "../../../theft/contract/holding.ts";
import { selectsBoard, variantBaseName } from "./variant.ts";

export const variantHoldings: HoldingFinder = {
  subject: "variants of Secrets",
  async find({ name, node, holdings, list }) {
    const board = { name, labels: node?.metadata.labels };
    return (await list(secretResource)).flatMap((variant) => {
      const { namespace = "" } = variant.metadata;
      const base = variantBaseName(variant);
      const hadBase = holdings.some(({ secret }) => secret?.namespace === namespace && secret.name === base);
      if (!hadBase || !selectsBoard(variant, board)) return [];
      return secretHolding(namespace, variant.metadata.name, `the board's variant of ${base}`);
    });
  },
};
