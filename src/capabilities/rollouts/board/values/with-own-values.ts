/** Adds a board's own values to the extension for rollouts. The code is loaded only if the board has or had some. */

import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import { nameSentValues, ownValuesCondition } from "../../contract/values/own-values.ts";
import { findSentValues, hasOwnValues, savedValuesKind } from "./sent-values.ts";
import type { ValueKeeper } from "./value-keeper.ts";

/** The values come last, so that they also lie over the pods to which the board has gone back. */
export function withOwnValues(
  host: ExtensionHost,
  lacksLeader: () => boolean,
  rollouts: AgentExtension,
): AgentExtension {
  const { board, context } = host;
  const isLinked = () => board.desired.isInStep.value && !lacksLeader();
  let keeper: ValueKeeper | undefined;
  let isLoading = false;
  let hasStopped = false;
  /** The uids of the pods that ran before the board first got their own values apart from their stamped copies. */
  let uninformed: ReadonlySet<string> = new Set();

  /** Returns whether any pod has own values. */
  function notePods(view: SliceView, isStart: boolean): boolean {
    const stamped = Array.from(view.pods).filter(([, pod]) => nameSentValues(pod) !== undefined);
    const sent = new Map(stamped.map(([uid, pod]) => [uid, findSentValues(view, pod)]));
    const stays = (uid: string) => isStart || uninformed.has(uid);
    uninformed = new Set(
      Array.from(sent).flatMap(([uid, own]) => (own === undefined || (hasOwnValues(own) && stays(uid)) ? uid : [])),
    );
    return sent.values().some((own) => own !== undefined && hasOwnValues(own));
  }

  async function load(isNeeded: boolean): Promise<void> {
    const saved = (await board.sliceStore.loadSaved()).filter(({ kind }) => kind === savedValuesKind);
    if (!isNeeded && saved.length === 0) return;
    const { ValueKeeper } = await import("./value-keeper.ts");
    if (hasStopped) return;
    keeper ??= new ValueKeeper(host, saved, isLinked);
    host.readSliceAgain();
  }

  async function stop(): Promise<void> {
    hasStopped = true;
    await keeper?.end();
  }

  return {
    ...rollouts,
    async start() {
      const isNeeded = notePods(board.desired.slice.value.view, true);
      await rollouts.start?.();
      await load(isNeeded);
    },
    adjustSlice(view) {
      const adjusted = rollouts.adjustSlice?.(view) ?? view;
      return keeper?.adjustSlice(adjusted, ({ metadata }) => uninformed.has(metadata.uid ?? "")) ?? adjusted;
    },
    contextFor(uid) {
      const saved = rollouts.contextFor?.(uid);
      return saved && { ...saved, slice: () => keeper?.layOver(saved.slice()) ?? saved.slice() };
    },
    sliceChanged(view) {
      rollouts.sliceChanged?.(view);
      keeper?.wake();
      if (!notePods(view, false) || keeper !== undefined || isLoading) return;
      isLoading = true;
      load(true).catch((err: unknown) => {
        isLoading = false;
        context.log.error("cannot load the code for the board's own values", { err });
      });
    },
    adjustObserved: (pod, observed) => keeper?.runs.adjustObserved(pod, observed),
    judge: (pod, observed) => keeper && Promise.resolve(keeper.runs.judge(pod, observed)),
    prepareContainer: async ({ pod, container }) => keeper && { labels: keeper.labelsForRun(pod, container.name) },
    conditions: [
      ...(rollouts.conditions ?? []),
      { type: ownValuesCondition, isLasting: false, of: (pod) => keeper?.conditionFor(pod) },
    ],
    podSeen(pod, status) {
      rollouts.podSeen?.(pod, status);
      keeper?.podSeen(pod, status);
    },
    podGone(uid) {
      rollouts.podGone?.(uid);
      keeper?.runs.forget(uid);
    },
    beforeShutDown: async () => void (await Promise.all([rollouts.beforeShutDown?.(), stop()])),
    stop: async () => void (await Promise.all([rollouts.stop?.(), stop()])),
  };
}
