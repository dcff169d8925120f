/** The button that reboots a board, and the progress until a board or a group is back. */

import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ActionButton, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { BoardState } from "#dashboard/state/fleet-state.ts";
import { formatCount } from "#dashboard/state/format-values.ts";
import type { Tone } from "#dashboard/state/tone.ts";
import { connection, session, summary } from "#dashboard/store.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { isRebootUnfinished } from "../contract/reboot-request.ts";
import { cancelReboot, readBootId, readReboot, requestReboot, type ShownReboot } from "./requested-reboot.ts";

interface BoardProps {
  readonly board: BoardState;
}

const reboots = { group: "bramble.io", resource: "reboots" };
const mayList = { verb: "list", ...reboots };
const mayCreate = { verb: "create", ...reboots };
const mayDelete = { verb: "delete", ...reboots };
export const rebootRights = [mayList, mayCreate, mayDelete];
const whileRunningMs = 2_000;
const otherwiseMs = 15_000;

/** The uid of the Reboot that this page has started or seen running. Only its end is worth a message. */
const followed = signal<string | undefined>(undefined);
/** `RebootProgress` sets this, so that the button needs no requests of its own. */
const isRunning = signal(false);

export async function startReboot(api: KubeApi, boards: readonly string[]): Promise<void> {
  followed.value = await requestReboot(api, boards);
  isRunning.value = true;
}

export function RebootButton({ board: { node, status } }: BoardProps) {
  const isAllowed = useIsAllowed(...rebootRights);
  const api = session.value?.api;
  if (isAllowed !== true || api === undefined || status?.state !== "online" || isRunning.value) return null;
  const text = `Its applications stop until it is back. ${describeVoterEffect(node)}`;
  return (
    <ActionButton
      label="Reboot"
      action={mayCreate}
      run={() => startReboot(api, [node])}
      done={`The reboot of ${node} is requested.`}
      confirm={{ title: `Reboot ${node}?`, text }}
    />
  );
}

export function describeVoterEffect(node: string): string {
  const voters = summary.value?.voters ?? [];
  const own = voters.find((voter) => voter.node === node);
  if (own === undefined) return "";
  if (voters.length < 3)
    return "The fleet needs this voter: nothing can be changed meanwhile, and this page waits for it. Other boards keep running.";
  return own.address === location.hostname ? "It serves this page, which reconnects by itself." : "";
}

export function RebootProgress({ board }: BoardProps) {
  return useIsAllowed(mayList) === true ? <PolledProgress board={board} /> : null;
}

async function readProgress(api: KubeApi, node: string | undefined) {
  const reboot = await readReboot(api);
  const own = reboot?.status.boards.find(({ name }) => name === node);
  // The state stays `Rebooting` for a while after the board is back, so that its pods can start.
  const hasBooted = own?.state === "Rebooting" && (await readBootId(api, own.name)) !== own.bootID;
  return { reboot, hasBooted };
}

/** Returns the Reboot while it runs, and afterwards if this page has seen it run. */
function useFollowedReboot(node: string | undefined) {
  const key = `${node} ${followed.value} ${isRunning.value}`;
  const { value } = useAnswer((api) => readProgress(api, node), key, isRunning.value ? whileRunningMs : otherwiseMs);
  const { reboot, hasBooted = false } = value ?? {};
  const isUnfinished = reboot !== undefined && isRebootUnfinished(reboot);
  useEffect(() => {
    isRunning.value = isUnfinished;
    if (isUnfinished) followed.value = reboot?.metadata.uid;
  }, [value]);
  return { reboot: isUnfinished || reboot?.metadata.uid === followed.value ? reboot : undefined, hasBooted };
}

function PolledProgress({ board }: BoardProps) {
  const { reboot, hasBooted } = useFollowedReboot(board.node);
  const progress = reboot && describeProgress(reboot, board, hasBooted);
  return reboot && progress ? <Banner reboot={reboot} {...progress} /> : null;
}

export function GroupRebootProgress() {
  return useIsAllowed(mayList) === true ? <PolledGroupProgress /> : null;
}

function PolledGroupProgress() {
  const { reboot } = useFollowedReboot(undefined);
  if (reboot === undefined) return null;
  const { boards, message = "the leader has not answered yet" } = reboot.status;
  const done = boards.filter(({ state }) => state === "Done").length;
  const missed = boards.filter(({ state }) => !["Waiting", "Rebooting", "Done"].includes(state));
  const causes = Array.from(
    Map.groupBy(missed, (board) => board.message ?? board.state.toLowerCase()),
    ([cause, some]) => ` Not on ${formatBoardNames(some.map(({ name }) => name))}: ${cause}.`,
  );
  const isUnfinished = isRebootUnfinished(reboot);
  const total = boards.length || reboot.spec.nodeNames.length;
  const text = `The reboot is done on ${done} of ${formatCount(total, "board")}${isUnfinished ? `: ${message}` : ""}.${causes.join("")}`;
  return <Banner reboot={reboot} tone={missed.length > 0 ? "bad" : isUnfinished ? "busy" : "good"} text={text} />;
}

function Banner({ reboot, tone, text }: { readonly reboot: ShownReboot; readonly tone: Tone; readonly text: string }) {
  const isCancellable = isRebootUnfinished(reboot) && !reboot.status.boards.some(({ state }) => state === "Rebooting");
  return (
    <div class={`banner reboot tone-${tone}`}>
      <p role="status">{text}</p>
      {isCancellable && <CancelButton reboot={reboot} />}
    </div>
  );
}

function CancelButton({ reboot }: { readonly reboot: ShownReboot }) {
  const cancel = async () => {
    if (session.value !== undefined) await cancelReboot(session.value.api, reboot);
    isRunning.value = false;
  };
  return <ActionButton label="Cancel reboot" action={mayDelete} run={cancel} done="No further board reboots." />;
}

function describeProgress(
  reboot: ShownReboot,
  { node, status: boardStatus }: BoardState,
  hasBooted: boolean,
): { readonly tone: Tone; readonly text: string } | undefined {
  const { boards, message = "the leader has not answered yet" } = reboot.status;
  const own = boards.find(({ name }) => name === node);
  if (own === undefined && !reboot.spec.nodeNames.includes(node)) {
    const text = `This board can be rebooted when the reboot of other boards has ended: ${message}.`;
    return isRebootUnfinished(reboot) ? { tone: "quiet", text } : undefined;
  }
  if (connection.value.type === "lost" && isRebootUnfinished(reboot))
    return { tone: "busy", text: `The reboot of ${node} goes on. This page continues when its voter is back.` };
  switch (own?.state) {
    case undefined:
    case "Waiting":
      return { tone: "busy", text: `The reboot of ${node} is waiting: ${message}.` };
    case "Rebooting":
      return hasBooted && boardStatus?.ready === true
        ? { tone: "good", text: `${node} is back. Its applications are starting.` }
        : { tone: "busy", text: `${node} is rebooting…` };
    case "Done":
      return { tone: "good", text: `${node} is back from its reboot.` };
    default:
      return { tone: "bad", text: `The reboot of ${node} has failed: ${own?.message ?? message}.` };
  }
}
