/** The steps from a new fleet to one that can be relied on. Each is ticked off from the fleet's facts. */
import { useContext, useEffect } from "preact/hooks";
import { apiPath } from "#api/api-path.ts";
import { type DashboardExtension, Extensions, type FirstStep } from "../extension.tsx";
import { isAllowedSomewhere } from "../link/is-allowed-somewhere.ts";
import type { KubeApi } from "../link/kube-api.ts";
import { mayInvite } from "../link/may-invite.ts";
import { deployPage, mayDeploy } from "../parts/deploy-button.tsx";
import { Badge } from "../parts/figures.tsx";
import { useAnswer } from "../parts/use-answer.tsx";
import { hrefOf } from "../routes.ts";
import { boards, seenNamespaces, session, workloads } from "../store.ts";

interface StepState extends FirstStep {
  readonly hasObject: boolean;
}

const everyMs = 15_000;
/** The last answer of each session. With it, the page does not jump when the user comes back to it. */
const lastSteps = new WeakMap<KubeApi, readonly StepState[]>();

const builtInSteps: readonly FirstStep[] = [
  {
    rank: 1,
    words: "Run an application",
    hint: "From an image, a Compose file or git.",
    to: deployPage,
    needs: mayDeploy,
    doneBy: () => workloads.value.size > 0,
  },
  {
    rank: 2,
    words: "Add a second board",
    hint: "It runs more applications, and can keep copies of your data.",
    to: { view: "add-board" },
    needs: mayInvite,
    doneBy: () => boards.value.size > 1,
  },
];

export function FirstStepsCard({ onClose }: { readonly onClose: () => void }) {
  const extensions = useContext(Extensions);
  const answer = useAnswer((api) => readSteps(api, extensions), "", everyMs).value;
  const steps = answer ?? (session.value && lastSteps.get(session.value.api)) ?? [];
  const doneCount = steps.filter(isDone).length;
  const isComplete = doneCount === builtInSteps.length + extensions.filter(({ firstStep }) => firstStep).length;
  useEffect(() => {
    if (isComplete) onClose();
  }, [isComplete]);
  if (doneCount === steps.length) return null;
  return (
    <section class="card first-steps" aria-labelledby="first-steps">
      <h2 id="first-steps">First steps</h2>
      <button type="button" class="button small" onClick={onClose}>
        Dismiss
      </button>
      <ol>
        {steps.map((step) => (
          <li key={step.words}>
            {isDone(step) ? step.words : <a href={hrefOf(step.to)}>{step.words}</a>}
            <p class="hint">{isDone(step) ? <Badge tone="good">done</Badge> : step.hint}</p>
          </li>
        ))}
      </ol>
    </section>
  );
}

function isDone({ doneBy, hasObject }: StepState): boolean {
  return typeof doneBy === "function" ? doneBy() : hasObject;
}

/** Returns the steps that the user may do, in their order. */
async function readSteps(api: KubeApi, extensions: readonly DashboardExtension[]): Promise<StepState[]> {
  const added = await Promise.all(extensions.flatMap(({ firstStep }) => firstStep?.() ?? []));
  const readStep = async (step: FirstStep): Promise<StepState[]> => {
    if (!(await isAllowedSomewhere(api, step.needs, seenNamespaces.peek() ?? []))) return [];
    if (typeof step.doneBy === "function") return [{ ...step, hasObject: false }];
    // A step whose state cannot be read is left out: it may be done already.
    return api.listItems(apiPath({ resource: step.doneBy })).then(
      (items) => [{ ...step, hasObject: items.length > 0 }],
      () => [],
    );
  };
  const steps = await Promise.all([...builtInSteps, ...added].map(readStep));
  const sorted = steps.flat().sort((one, other) => one.rank - other.rank);
  lastSteps.set(api, sorted);
  return sorted;
}
