/** Rewrites the NetworkPolicy tables, as far as the kernel accepts them. Rules that cannot be enforced fail closed. */
import type { IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import { messageOf } from "#lib/errors.ts";
import { type Elements, type ElementTable, TableMismatch, type TableShape } from "../element-table/ports.ts";
import { renderChange } from "../element-table/render-change.ts";
import { type CheckRules, trialTableName } from "../kernel-support/ports.ts";
import { describeRefusal, tryRules } from "../kernel-support/try-rules.ts";
import { closedTableShape, policyBridgeTableShape, policyEffects } from "./table-shape.ts";

export interface PolicyTables {
  readonly policyTable: ElementTable;
  readonly policyBridgeTable: ElementTable;
  readonly checkRules: CheckRules;
}

export interface WantedPolicies {
  readonly pods: readonly IsolatedPod[];
  readonly elements: Elements;
  readonly shape: TableShape;
  /** The table for a kernel that cannot reset connections. */
  readonly silentShape: TableShape;
}

export interface WrittenPolicies {
  readonly form: "whole" | "silent" | "closed";
  /** Effect, cause and remedy of each part that the kernel has refused. */
  readonly refusals: readonly string[];
}

/** Writes both policy tables. Throws on errors other than refusals, or if the fail-closed table fails too. */
export async function writePolicyTables(tables: PolicyTables, wanted: WantedPolicies): Promise<WrittenPolicies> {
  const { form, refusals } = await writeRules(tables, wanted);
  const change = replaceTableChange(policyBridgeTableShape);
  try {
    await tables.policyBridgeTable.apply(change);
    return { form, refusals };
  } catch (error) {
    const refusal = await tryRules(tables.checkRules, renderChange(`bridge ${trialTableName}`, change));
    const cause = refusal === undefined ? messageOf(error) : describeRefusal(refusal);
    return { form, refusals: [...refusals, `${policyEffects.bypassed}: ${cause}`] };
  }
}

async function writeRules(
  { policyTable, checkRules }: PolicyTables,
  { pods, elements, shape, silentShape }: WantedPolicies,
): Promise<WrittenPolicies> {
  const refusalOf = (tried: TableShape) =>
    tryRules(checkRules, renderChange(`ip ${trialTableName}`, replaceTableChange(tried, elements)));
  try {
    await policyTable.apply(replaceTableChange(shape, elements));
    return { form: "whole", refusals: [] };
  } catch (error) {
    const ofWhole = error instanceof TableMismatch ? await refusalOf(shape) : undefined;
    if (ofWhole === undefined) throw error;
    const ofSilent = await refusalOf(silentShape);
    const form = ofSilent === undefined ? "silent" : "closed";
    await policyTable.apply(
      form === "silent" ? replaceTableChange(silentShape, elements) : replaceTableChange(closedTableShape(pods)),
    );
    return { form, refusals: [`${policyEffects[form]}: ${describeRefusal(ofSilent ?? ofWhole)}`] };
  }
}

function replaceTableChange(shape: TableShape, adds: Elements = new Map()) {
  return { isAnew: true, shape, removes: [], adds };
}
