/** Finds the source of the initial data for a claim's volume. */
import type { ClaimSpec } from "../../kinds/claim-spec.ts";

/** The name of a claim in the same namespace to clone, or the reason why the source is refused. */
export type DataSource = { readonly claim: string } | { readonly refusal: string };

export function dataSourceOf(
  { dataSource, dataSourceRef }: ClaimSpec,
  namespace: string | undefined,
): DataSource | undefined {
  const source = dataSourceRef ?? dataSource;
  if (source === undefined) return undefined;
  const { apiGroup = "", kind, name } = source;
  const refused = `cannot begin with the data of ${kind} "${name}"`;
  if (apiGroup !== "" || kind !== "PersistentVolumeClaim") {
    return {
      refusal: `${refused}: only a PersistentVolumeClaim can be copied. For saved data, create the claim without dataSource and use "bramble volume restore"`,
    };
  }
  if ((dataSourceRef?.namespace ?? namespace) !== namespace)
    return { refusal: `${refused}: it is in another namespace` };
  return { claim: name };
}
