/** Turns the form's choice of boards into a kind of workload and a rule for its pods. */
import { type LabelRequirement, matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { hostnameLabel } from "#capabilities/rollouts/contract/values/variant.ts";
import { FieldError } from "#lib/errors.ts";
import type { BoardChoice } from "./image-form.ts";

export interface Placement {
  /** A Deployment runs one pod on one of the matching boards. A DaemonSet runs one on each. */
  readonly kind: "Deployment" | "DaemonSet";
  readonly requirements: readonly LabelRequirement[];
}

export interface KnownBoard {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The names of the Devices that the board offers; undefined if the user may not see them. */
  readonly devices: readonly string[] | undefined;
}

interface PlacementFields {
  readonly nodeSelector?: object;
  readonly affinity?: { readonly nodeAffinity: object };
}

const namesShown = 5;

export function chooseWorkloadKind({ placement, boards, kind }: BoardChoice): Placement["kind"] {
  if (kind !== undefined) return kind;
  const isSingle = placement === "anywhere" || (placement === "chosen" && tidyNames(boards).length <= 1);
  return isSingle ? "Deployment" : "DaemonSet";
}

/** Users who may not list the boards type their names. */
function tidyNames(boards: readonly string[]): string[] {
  return [...new Set(boards.map((name) => name.trim()))].filter((name) => name !== "").sort();
}

/** Throws `FieldError` if the choice is incomplete. */
export function readPlacement(form: BoardChoice): Placement {
  return { kind: chooseWorkloadKind(form), requirements: readRequirements(form) };
}

/** Throws `FieldError` if the choice is incomplete. */
export function readRequirements({ placement, boards, selector }: BoardChoice): readonly LabelRequirement[] {
  if (placement === "anywhere" || placement === "all") return [];
  if (placement === "chosen") {
    const values = tidyNames(boards);
    if (values.length === 0) throw new FieldError("boards", "Choose at least one board.");
    return [{ key: hostnameLabel, operator: "In", values }];
  }
  const parsed = parseLabelSelector(selector);
  if (!parsed.ok)
    throw new FieldError("selector", `The label is not valid (${parsed.message}). Write it like room=kitchen.`);
  if (parsed.requirements.length === 0)
    throw new FieldError("selector", "Enter the boards' label, such as room=kitchen.");
  return parsed.requirements;
}

/** Throws `FieldError` if a pod would wait forever, because no board matches or a board lacks the device. */
export function checkBoards({ kind, requirements }: Placement, device: string, boards: readonly KnownBoard[]): void {
  const matching = boards.filter(({ labels }) => matchesRequirements(requirements, labels));
  if (matching.length === 0)
    throw new FieldError(
      "selector",
      "No board matches. Choose other boards, or first add the label on a board's page.",
    );
  if (device === "") return;
  const lacking = matching.filter(({ devices }) => devices?.includes(device) === false);
  if (lacking.length === 0 || (kind === "Deployment" && lacking.length < matching.length)) return;
  const having = boards.filter(({ devices }) => devices?.includes(device));
  throw new FieldError(
    "device",
    having.length === 0
      ? `No board has the device ${device} now. Plug it in first.`
      : `The device ${device} is missing on ${listNames(lacking)}. Choose boards that have it: ${listNames(having)}.`,
  );
}

export function listNames(boards: readonly Pick<KnownBoard, "name">[]): string {
  const shown = boards.slice(0, namesShown).map(({ name }) => name);
  return boards.length > namesShown ? `${shown.join(", ")} and ${boards.length - namesShown} more` : shown.join(", ");
}

/** Returns the fields of a pod's spec that keep it on the matching boards. */
export function buildPlacementFields({ requirements }: Pick<Placement, "requirements">): PlacementFields {
  if (requirements.length === 0) return {};
  if (requirements.every(({ operator, values }) => operator === "In" && values.length === 1)) {
    const nodeSelector = Object.fromEntries(requirements.map(({ key, values }) => [key, values[0]]));
    if (Object.keys(nodeSelector).length === requirements.length) return { nodeSelector };
  }
  const matchExpressions = requirements.map(({ key, operator, values }) => ({
    key,
    operator,
    ...(values.length > 0 && { values }),
  }));
  const required = { nodeSelectorTerms: [{ matchExpressions }] };
  return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } };
}
