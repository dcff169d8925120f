/**
 * The labels and annotations with which people protect an object from Flux, Argo CD, Helm and Watchtower. Bramble does
 * those tools' work, so it obeys each of them, or reports that it does not. `docs/other-tools.md` lists them all.
 */
import { ownValue } from "#lib/own-value.ts";

/** What Bramble does about an instruction, in the words of the manual. */
export const instructionEffects = {
  keep: "never pruned",
  leave: "neither applied nor pruned by a source",
  skip: "not applied by a source",
  createOnly: "created by a source if it is missing, and never changed",
  replace: "deleted and created again by a source if it cannot be changed",
  literal: "its variables are not replaced",
  noUpdates: "exempt from image updates",
  notifyOnly: "image updates are only reported",
  unobeyed: "not obeyed, and reported",
} as const;
export type InstructionEffect = keyof typeof instructionEffects;

export interface Instruction {
  readonly tool: "Flux" | "Argo CD" | "Helm" | "Watchtower";
  readonly key: string;
  /** Any of these, in any case, also as an item of a list with commas. Without them, every value counts. */
  readonly values?: readonly string[];
  readonly effect: InstructionEffect;
  /** What happens otherwise than with the tool, and the remedy. */
  readonly report?: string;
}

const flux = "kustomize.toolkit.fluxcd.io";
const argo = "argocd.argoproj.io";
const watchtower = "com.centurylinklabs.watchtower";
/** Watchtower reads its labels as Go does. */
const yes = ["true", "t", "1"];
const no = ["false", "f", "0"];

const ordinaryHook = "it is applied like any other object: let what needs it wait in an init container";
const unrunCommand = "the command is not run: run it yourself when you update";

export const foreignInstructions: readonly Instruction[] = [
  { tool: "Flux", key: `${flux}/prune`, values: ["disabled"], effect: "keep" },
  { tool: "Flux", key: `${flux}/reconcile`, values: ["disabled"], effect: "leave" },
  { tool: "Flux", key: `${flux}/ssa`, values: ["Ignore"], effect: "leave" },
  { tool: "Flux", key: `${flux}/ssa`, values: ["IfNotPresent"], effect: "createOnly" },
  {
    tool: "Flux",
    key: `${flux}/ssa`,
    values: ["Merge"],
    effect: "unobeyed",
    report: "additions by hand to a pod template are removed, though others stay: put them into the manifest",
  },
  { tool: "Flux", key: `${flux}/force`, values: ["enabled"], effect: "replace" },
  { tool: "Flux", key: `${flux}/substitute`, values: ["disabled"], effect: "literal" },
  {
    tool: "Flux",
    key: "helm.toolkit.fluxcd.io/driftDetection",
    values: ["disabled"],
    effect: "unobeyed",
    report: "changes by hand are repaired: leave those fields out of the manifest",
  },
  { tool: "Flux", key: "fluxcd.io/ignore", values: ["true"], effect: "leave" },
  { tool: "Flux", key: "fluxcd.io/ignore", values: ["sync_only"], effect: "keep" },
  { tool: "Flux", key: "fluxcd.io/locked", values: ["true"], effect: "notifyOnly" },
  { tool: "Flux", key: "fluxcd.io/automated", values: ["false"], effect: "notifyOnly" },
  {
    tool: "Argo CD",
    key: `${argo}/sync-options`,
    values: ["Prune=false", "Prune=confirm", "Delete=false", "Delete=confirm"],
    effect: "keep",
  },
  { tool: "Argo CD", key: `${argo}/sync-options`, values: ["Force=true"], effect: "replace" },
  {
    tool: "Argo CD",
    key: `${argo}/hook`,
    values: ["PreSync", "Sync", "PostSync"],
    effect: "unobeyed",
    report: ordinaryHook,
  },
  { tool: "Argo CD", key: `${argo}/hook`, values: ["Skip", "SyncFail", "PreDelete", "PostDelete"], effect: "skip" },
  { tool: "Argo CD", key: `${argo}/hook-delete-policy`, values: ["BeforeHookCreation"], effect: "replace" },
  {
    tool: "Argo CD",
    key: `${argo}/sync-wave`,
    effect: "unobeyed",
    report: "objects are applied by kind, without waiting: let a pod wait in an init container",
  },
  { tool: "Helm", key: "helm.sh/resource-policy", values: ["keep"], effect: "keep" },
  {
    tool: "Helm",
    key: "helm.sh/hook",
    values: ["pre-install", "post-install", "pre-upgrade", "post-upgrade", "crd-install"],
    effect: "unobeyed",
    report: ordinaryHook,
  },
  {
    tool: "Helm",
    key: "helm.sh/hook",
    values: ["pre-delete", "post-delete", "pre-rollback", "post-rollback", "test", "test-success", "test-failure"],
    effect: "skip",
  },
  { tool: "Helm", key: "helm.sh/hook-delete-policy", values: ["before-hook-creation"], effect: "replace" },
  { tool: "Watchtower", key: `${watchtower}.enable`, values: no, effect: "noUpdates" },
  { tool: "Watchtower", key: `${watchtower}.monitor-only`, values: yes, effect: "notifyOnly" },
  { tool: "Watchtower", key: `${watchtower}.no-pull`, values: yes, effect: "notifyOnly" },
  // Such a command often makes a backup, or calls the update off.
  { tool: "Watchtower", key: `${watchtower}.lifecycle.pre-update`, effect: "notifyOnly", report: unrunCommand },
  { tool: "Watchtower", key: `${watchtower}.lifecycle.post-update`, effect: "notifyOnly", report: unrunCommand },
  { tool: "Watchtower", key: `${watchtower}.lifecycle.pre-check`, effect: "unobeyed", report: unrunCommand },
  { tool: "Watchtower", key: `${watchtower}.lifecycle.post-check`, effect: "unobeyed", report: unrunCommand },
  {
    tool: "Watchtower",
    key: `${watchtower}.scope`,
    effect: "unobeyed",
    report: "the fleet has no scopes: to exempt the service, give it the label bramble.io/updates=off",
  },
  {
    tool: "Watchtower",
    key: `${watchtower}.depends-on`,
    effect: "unobeyed",
    report: "it does not restart with the others: write depends_on with `restart: true`",
  },
];

interface Marked {
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

/** The instructions among the labels and annotations of an object or a pod template. */
export function listInstructions(metadata: Marked | undefined): readonly Instruction[] {
  const found = foreignInstructions.filter(({ key, values }) =>
    [ownValue(metadata?.annotations, key), ownValue(metadata?.labels, key)].some(
      (written) => written !== undefined && (values === undefined || hasAnyItem(written, values)),
    ),
  );
  // A hook for several occasions is applied if one of them is an installation.
  const isAlsoApplied = ({ key }: Instruction) => found.some((each) => each.key === key && each.effect === "unobeyed");
  return found.filter((each) => each.effect !== "skip" || !isAlsoApplied(each));
}

/** The first instruction that has one of the effects. */
export function findInstruction(
  metadata: Marked | undefined,
  ...effects: readonly InstructionEffect[]
): Instruction | undefined {
  return listInstructions(metadata).find(({ effect }) => effects.includes(effect));
}

/** Says what becomes of an instruction. It leaves out the value, which may be a command with a password. */
export function describeInstruction({ tool, key, effect, report }: Instruction): string {
  const outcome = effect === "unobeyed" ? "is not obeyed" : `means: ${instructionEffects[effect]}`;
  return `${tool}'s ${key} ${outcome}${report === undefined ? "" : `; ${report}`}`;
}

/** Reports the instructions that an apply by hand does not obey: it writes what it is given, as kubectl does. */
export function describeUnobeyedByHand(metadata: Marked | undefined): readonly string[] {
  return listInstructions(metadata).flatMap((instruction) => {
    const { tool, key, effect, report } = instruction;
    if (effect === "leave" || effect === "skip" || effect === "createOnly")
      return `${tool}'s ${key} counts only in a ManifestSource, so this writes the object: to prevent that, leave it out`;
    return report === undefined ? [] : describeInstruction(instruction);
  });
}

/** Compose's `- key="false"` keeps the quotes in the value, though its author means the word. */
function hasAnyItem(written: string, values: readonly string[]): boolean {
  const items = written.replace(/[\s"']/g, "").toLowerCase();
  return items.split(",").some((item) => values.some((value) => value.toLowerCase() === item));
}
