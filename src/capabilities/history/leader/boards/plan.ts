/** A board's note as an entry of the history. Pure. */
import { nameApplication } from "#api/rules/applications/application-name.ts";
import { formatDuration } from "#lib/duration-text.ts";
import type { BoardNote, Happening, StartCause } from "../../contract/board-notes.ts";
import type { HistoryDraft } from "../../contract/draft.ts";

type Words = Omit<HistoryDraft, "id">;

/** Each follows the name of a board, or a number of boards. */
const starts: Readonly<Record<StartCause, string>> = {
  lostPower: "started after a loss of power",
  shutDown: "started after a shutdown",
  ordered: "rebooted on the fleet's order",
  upgraded: "rebooted for an upgrade of the system",
  booted: "started after Bramble had been stopped",
  restarted: "restarted Bramble",
  crashed: "restarted Bramble after a crash",
};

export function describeOutage(offMsMax: number | undefined): string {
  const time = offMsMax === undefined ? "for an unknown time" : `for at most ${formatDuration(offMsMax, Math.ceil)}`;
  return `The power was off ${time}. A system that hangs and is reset looks the same.`;
}

/** `board` is the sender, by its certificate. It is part of every id and title, so no board speaks for another. */
export function describeNote(board: string, note: BoardNote): HistoryDraft {
  const { id, happening, count, agoMs, lastedMs, mayBeOlder, offMsMax } = note;
  const words = happening.type === "start" ? describeStart(board, happening, offMsMax) : describePod(board, happening);
  const doubt = mayBeOlder ? `This may have happened earlier: ${board} did not know the time.` : undefined;
  return {
    ...words,
    id: `board:${board}:${id}`,
    detail: [words.detail, doubt].filter((text) => text !== undefined).join(" "),
    boards: [board],
    count,
    agoMs,
    mayHaveBegunEarlier: mayBeOlder,
    lastedMs: count > 1 ? lastedMs : undefined,
  };
}

function describeStart(
  board: string,
  { cause, newVersion }: Extract<Happening, { type: "start" }>,
  offMsMax: number | undefined,
): Words {
  const page = `#/boards/${board}`;
  if (newVersion !== undefined && cause === "restarted") {
    const shared = `changed to Bramble ${newVersion}`;
    return { type: "update", title: `${board} ${shared}`, shared, page };
  }
  const shared = starts[cause] + (newVersion === undefined ? "" : `, now with Bramble ${newVersion}`);
  const common = { type: "boot", title: `${board} ${shared}`, shared, page } as const;
  if (cause === "lostPower") return { ...common, severity: "warning", detail: describeOutage(offMsMax), offMsMax };
  if (cause === "crashed") return { ...common, severity: "warning", detail: "The board's log may have the cause." };
  if (offMsMax === undefined) return common;
  return { ...common, detail: `${cause === "booted" ? "Bramble" : "It"} was off for ${formatDuration(offMsMax)}.` };
}

function describePod(board: string, happening: Exclude<Happening, { type: "start" }>): Words {
  const { namespace, pod, application, workload } = happening;
  const page = workload && `#/workloads/${namespace}/${workload.resource}/${workload.name}`;
  const subject = { severity: "warning", namespace, application, workload, kind: "Pod", name: pod, page } as const;
  if (happening.type === "fallback")
    return {
      ...subject,
      type: "update",
      title: `${board} went back to the last good pod of ${nameApplication({ namespace, name: application ?? workload?.name ?? pod })}`,
    };
  const { container, exitCode, outOfMemory } = happening;
  return {
    ...subject,
    type: "problem",
    title: `${namespace}/${pod} crashed while ${board} was cut off`,
    detail: `The container ${container} ${outOfMemory ? "ran out of memory" : `ended with code ${exitCode}`}.`,
  };
}
