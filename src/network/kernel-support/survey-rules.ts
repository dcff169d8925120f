/** Tests all of Bramble's tables with sample objects, for the doctor. */
import { renderChange } from "../element-table/render-change.ts";
import { samplePolicyRules } from "../policies/policy-trial.ts";
import { policyBridgeTableShape, policyEffects } from "../policies/table-shape.ts";
import { renderRuleTable } from "../render/rule-table.ts";
import { serviceFeatureEffects, serviceFeatures } from "../services/service-features.ts";
import { findRefusedFeatures, sampleServiceRules } from "../services/service-trial.ts";
import { type CheckRules, trialTableName } from "./ports.ts";
import { type Refusal, tryRules } from "./try-rules.ts";

export interface SurveyedRefusal extends Refusal {
  /** Describes what fails without these rules. */
  readonly effect: string;
  /** Whether all pods need these rules. */
  readonly isEssential: boolean;
}

const meshTrial = renderRuleTable(
  {
    podCidr: "10.42.1.0/24",
    flatCidrs: ["10.42.0.0/16", "10.43.0.0/16"],
    api: { service: { address: "10.43.0.1", port: 443 }, voter: { address: "192.0.2.1", port: 6443 } },
    dns: { address: "10.43.0.10", listener: { address: "10.42.1.1", port: 10_053 } },
  },
  trialTableName,
);
const bridgeTrial = renderChange(`bridge ${trialTableName}`, {
  isAnew: true,
  shape: policyBridgeTableShape,
  removes: [],
  adds: new Map(),
});

/** Tests all tables, and returns the rules that the kernel refuses. */
export async function findRefusedRules(check: CheckRules): Promise<readonly SurveyedRefusal[]> {
  const whole = [
    meshTrial,
    sampleServiceRules(new Set(serviceFeatures)),
    samplePolicyRules({ resets: true }),
    bridgeTrial,
  ];
  const errors: (string | undefined)[] = [];
  for (const ruleset of whole) errors.push(await check(ruleset));
  if (errors.every((error) => error === undefined)) return [];
  const essential = await tryRules(check, `${meshTrial}${sampleServiceRules(new Set())}`);
  if (essential !== undefined) {
    // Also lists the options for optional features, so that one kernel change fixes everything.
    const lacking = (await tryRules(check, whole.join("")))?.lacking ?? essential.lacking;
    return [{ ...essential, lacking, effect: "pods get no network, or reach no Service", isEssential: true }];
  }
  const features = await findRefusedFeatures(check, new Set(serviceFeatures));
  const optional: readonly (readonly [string, Refusal | undefined])[] = [
    ...Array.from(features, ([feature, refusal]) => [serviceFeatureEffects[feature], refusal] as const),
    [policyEffects.closed, await tryRules(check, samplePolicyRules({ resets: false }))],
    [policyEffects.bypassed, await tryRules(check, bridgeTrial)],
  ];
  return joinSameCauses(
    optional.flatMap(([effect, refusal]) => (refusal === undefined ? [] : { ...refusal, effect, isEssential: false })),
  );
}

/** Joins the refusals that lack the same kernel options, because they have one remedy. */
function joinSameCauses(refusals: readonly SurveyedRefusal[]): SurveyedRefusal[] {
  const groups = Map.groupBy(refusals, ({ lacking, effect }) => lacking.map(({ name }) => name).join() || effect);
  return Array.from(groups.values()).flatMap((group) => {
    const [first] = group;
    return first === undefined ? [] : { ...first, effect: group.map(({ effect }) => effect).join("; ") };
  });
}
