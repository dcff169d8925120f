/** The button that lets all applications of a lost board go on elsewhere. */

import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ActionButton, type Task } from "#dashboard/parts/actions.tsx";
import { localizeTimes } from "#dashboard/state/browser-times.ts";
import { UsageError } from "#lib/errors.ts";
import { type BoardRecovery, prepareBoardRecovery } from "../contract/lost-board/recover-board.ts";
import { DialogList } from "./dialog-list.tsx";
import { openWarningSession } from "./subject.ts";

export function BoardRecoveryButton({ node }: { readonly node: string }) {
  return (
    <ActionButton
      label="Recover"
      spokenLabel={`Recover the applications of ${node}`}
      isDestructive
      action={{ verb: "patch", group: "", resource: "persistentvolumes" }}
      plan={(api) => planRecovery(api, node)}
    />
  );
}

async function planRecovery(api: KubeApi, node: string): Promise<Task> {
  const { steps, left, lost, warnings, run } = await prepareBoardRecovery(openWarningSession(api), node);
  if (steps.length === 0 && lost.length > 0) return planEmptyStart(node, lost);
  if (steps.length === 0)
    throw new UsageError(
      left.length === 0 ? `No application waits for ${node}.` : `Nothing can go on: ${localizeTimes(left.join(". "))}`,
    );
  const details = (
    <>
      <DialogList label="Applications that go on" lines={steps.map(localizeTimes)} />
      {left.length > 0 && <p>These are left as they are:</p>}
      <DialogList label="Data that is left" lines={left.map(localizeTimes)} />
      <p>If {node} returns with its data, it puts that aside. Nothing is merged or deleted.</p>
    </>
  );
  const rest =
    lost.length > 0
      ? "Some data is only on that board, so keep its card, or press Recover again to start without it."
      : left.length > 0
        ? "Others still wait for it."
        : "Now remove it, and add a new board.";
  return {
    confirm: { title: `Go on without ${node}?`, details, warnings: warnings.map(localizeTimes) },
    async run() {
      const failures = await run();
      if (failures.length > 0) throw new UsageError(`The others go on, but these have failed: ${failures.join(". ")}`);
    },
    begun: `The applications of ${node} are being recovered. Keep this tab open.`,
    done: `The applications go on without ${node}. ${rest}`,
  };
}

function planEmptyStart(node: string, lost: BoardRecovery["lost"]): Task {
  const details = <DialogList label="Applications without data" lines={lost.map(({ title }) => title)} />;
  const text = `No copy and no backup has their data. If ${node} returns with it, it puts that aside.`;
  return {
    confirm: { title: "Start these applications empty?", text, details },
    async run() {
      for (const { startEmpty } of lost) await startEmpty();
    },
    done: "The applications start empty.",
  };
}
