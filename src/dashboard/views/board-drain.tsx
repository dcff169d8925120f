/** Orders the drain of a board from the leader, after asking for decisions, and shows its progress. */
import { useSignal } from "@preact/signals";
import { useRef } from "preact/hooks";
import { apiPath } from "#api/api-path.ts";
import { type DrainedPod, planDrain } from "#api/drain-plan.ts";
import { orderDrain, readDrain } from "#api/order-drain.ts";
import type { KubeApi, KubeRequest } from "../link/kube-api.ts";
import { errorMessage } from "../parts/actions.tsx";
import { Command } from "../parts/command.tsx";
import { Answered, useAnswer } from "../parts/use-answer.tsx";
import { formatCount } from "../state/format-values.ts";
import { session } from "../store.ts";
import { DrainProgress } from "./drain-progress.tsx";

export interface BoardDrainProps {
  readonly node: string;
  /** False if the user has only opened a cordoned board, which shows its last drain if it has one. */
  readonly isAsked: boolean;
  readonly onClose: () => void;
}

const everyMs = 2_000;

const senderFor = (api: KubeApi) => async (request: KubeRequest) => (await api.request(request)).body;

export function BoardDrain({ node, isAsked, onClose }: BoardDrainProps) {
  const ownId = useSignal<string | undefined>(undefined);
  const { value: drain, trouble } = useAnswer(
    (api) => readDrain(senderFor(api), node),
    `${node} ${ownId.value}`,
    everyMs,
  );
  // A drain that was under way when the card opened is followed to its end, too.
  const hasSeenOrder = useRef(false);
  hasSeenOrder.current ||= drain?.order !== undefined;
  const isAsking = isAsked && ownId.value === undefined && !hasSeenOrder.current;
  // An answer from before this page's order still has the status of the drain before.
  const isOutdated = drain?.nextId === ownId.value;
  const isWaiting = isOutdated || (drain?.order !== undefined && drain.order.id !== drain.status?.id);
  const status = isWaiting ? undefined : drain?.status;
  if (!isAsking && (drain === undefined || (!isWaiting && status === undefined))) return null;
  return (
    <section class="card prose" aria-labelledby="drain">
      <h2 id="drain">Drain {node}</h2>
      {trouble !== undefined && <p class="notice tone-bad">{trouble}</p>}
      {isAsking ? (
        <Question node={node} onClose={onClose} onOrdered={(id) => (ownId.value = id)} />
      ) : (
        <DrainProgress node={node} status={status} />
      )}
    </section>
  );
}

interface QuestionProps {
  readonly node: string;
  readonly onClose: () => void;
  readonly onOrdered: (id: string) => void;
}

function Question(props: QuestionProps) {
  const query = { fieldSelector: `spec.nodeName=${props.node}` };
  const pods = useAnswer((api) => api.listItems<DrainedPod>(apiPath({ resource: "pods" }), query), props.node);
  return <Answered answer={pods}>{(found) => <Choices {...props} pods={found} />}</Answered>;
}

const nothing = { force: false, deleteEmptydirData: false };

function Choices({ node, pods, onClose, onOrdered }: QuestionProps & { readonly pods: readonly DrainedPod[] }) {
  const chosen = useSignal(nothing);
  const movesVolumes = useSignal(true);
  const refusal = useSignal<string | undefined>(undefined);
  const decide = (choices: typeof nothing) => planDrain(pods, { ignoreDaemonsets: true, ...choices });
  const plan = decide(chosen.value);
  const alone = decide(nothing).refuse.filter(({ choice }) => choice === "force");
  const withData = decide({ ...nothing, force: true }).refuse;
  const start = async () => {
    if (session.value === undefined) return;
    const send = senderFor(session.value.api);
    try {
      const { nextId: id } = await readDrain(send, node);
      const scope = movesVolumes.value ? "All" : "Pods";
      await orderDrain(send, node, { ...chosen.value, id, scope });
      onOrdered(id);
    } catch (error) {
      refusal.value = errorMessage(error);
    }
  };
  return (
    <>
      <p>
        The board accepts no new pods. {evictionCountText(plan.evict.length)}{" "}
        {plan.leave.length > 0 && `${formatCount(plan.leave.length, "DaemonSet pod")} will stay.`}
      </p>
      <label class="check">
        <input
          type="checkbox"
          checked={movesVolumes.value}
          onChange={({ currentTarget }) => (movesVolumes.value = currentTarget.checked)}
        />
        <span>Move its volumes to other boards. Otherwise their pods wait for this board.</span>
      </label>
      <Decision
        words="Delete pods that no controller will recreate:"
        pods={alone.map(({ pod }) => pod)}
        isChosen={chosen.value.force}
        onChange={(force) => (chosen.value = { ...chosen.value, force })}
      />
      <Decision
        words="Delete the emptyDir data of these pods:"
        pods={withData.map(({ pod }) => pod)}
        isChosen={chosen.value.deleteEmptydirData}
        onChange={(deleteEmptydirData) => (chosen.value = { ...chosen.value, deleteEmptydirData })}
      />
      {refusal.value !== undefined && (
        <>
          <p class="notice tone-bad" role="alert">
            {refusal.value}
          </p>
          <p>The command can drain a board without the leader:</p>
          <Command text={`bramble drain ${node} --ignore-daemonsets`} />
        </>
      )}
      <p class="actions">
        <button
          type="button"
          class={chosen.value.force || chosen.value.deleteEmptydirData ? "button danger" : "button primary"}
          disabled={plan.refuse.length > 0}
          onClick={() => void start()}
        >
          Drain
        </button>
        <button type="button" class="button" onClick={onClose}>
          Cancel
        </button>
        {plan.refuse.length > 0 && <span class="quiet">Confirm {formatCount(plan.refuse.length, "pod")} first.</span>}
      </p>
    </>
  );
}

function evictionCountText(count: number): string {
  if (count === 0) return "No pods will be evicted.";
  return count === 1 ? "1 pod will be evicted." : `${count} pods will be evicted.`;
}

interface DecisionProps {
  readonly words: string;
  readonly pods: readonly DrainedPod[];
  readonly isChosen: boolean;
  readonly onChange: (isChosen: boolean) => void;
}

function Decision({ words, pods, isChosen, onChange }: DecisionProps) {
  if (pods.length === 0) return null;
  return (
    <label class="check">
      <input type="checkbox" checked={isChosen} onChange={({ currentTarget }) => onChange(currentTarget.checked)} />
      <span>
        {words} {pods.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).join(", ")}
      </span>
    </label>
  );
}
