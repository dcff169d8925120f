/** Finds the per-board variants and the earlier values of Secrets that a stolen board had received. */
import { secretResource } from "../../../../api/kinds/secret.ts";
import { sameJson } from "../../../../lib/same-json.ts";
import { type HoldingFinder, secretHolding } from "../../../theft/contract/holding.ts";
import { readOriginal } from "./kept-copies.ts";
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

export const keptSecretHoldings: HoldingFinder = {
  subject: "earlier values of Secrets",
  async find({ name, node, holdings, list }) {
    const board = { name, labels: node?.metadata.labels };
    const secrets = await list(secretResource);
    return secrets.flatMap((copy) => {
      const { namespace = "" } = copy.metadata;
      const original = readOriginal(copy);
      if (original === undefined) return [];
      const had = (held: string) =>
        holdings.some(({ secret }) => secret?.namespace === namespace && secret.name === held);
      const from = original.metadata.name;
      const base = variantBaseName(original);
      const hadValues = base === undefined ? had(from) : had(base) && selectsBoard(original, board);
      if (!hadValues && !had(copy.metadata.name)) return [];
      const id = `secret/${namespace}/${copy.metadata.name}`;
      const current = secrets.find(({ metadata }) => metadata.namespace === namespace && metadata.name === from);
      if (had(from) && sameJson(current?.data, copy.data))
        return { id, what: `a copy of ${from}, with the same values` };
      const advice = "Pods may still use these values, or return to them in an undo: end them where they are accepted.";
      return { id, what: `earlier values of ${from}`, advice };
    });
  },
};
