/** The board's own part of the history. */
import { readFile } from "node:fs/promises";
import { uptime } from "node:os";
import { join } from "node:path";
import { agentExtensionList } from "#agent/agent-services.ts";
import { wentBackInVainReason, wentBackReason } from "#capabilities/rollouts/contract/trial.ts";
import { type BoardPart, definePart } from "#platform/board/board-part.ts";
import { bramble } from "#platform/host/release.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import { describePod, historyExtension } from "../board/agent-extension.ts";
import { BoardJournal } from "../board/board-journal.ts";

export const historyPart = createHistoryPart(readUptimeMs);

export function createHistoryPart(readUptime: () => Promise<number>): BoardPart {
  return definePart({
    name: "history",
    gives: { extension: agentExtensionList },
    async start({ board, facts: { bootId }, desired, link, log, reporter, lacksLeader }) {
      const path = join(board.directory.path, "journal.json");
      const { isInStep } = desired;
      const journal = await BoardJournal.open({
        clock: board.time,
        log,
        link,
        isInStep,
        file: { read: () => readIfPresent(path), write: (text) => writeDurably(path, text) },
        start: {
          bootId,
          processId: `${process.pid}.${performance.timeOrigin}`,
          version: bramble.version,
          uptimeMs: await readUptime(),
          lastWriteMs: board.lastWriteMs,
        },
      });
      const isCutOff = () => !isInStep.value || lacksLeader();
      const slice = () => desired.slice.value;
      reporter.events.onRecord(({ uid }, reason) => {
        const pod =
          reason === wentBackReason || reason === wentBackInVainReason ? slice().view.pods.get(uid) : undefined;
        if (pod !== undefined) journal.note({ type: "fallback", ...describePod(pod) });
      });
      return { extension: () => historyExtension(journal, { bootId, slice, isCutOff }), stop: () => journal.close() };
    },
  });
}

function readIfPresent(path: string): Promise<string | undefined> {
  return readFile(path, "utf8").catch((error: NodeJS.ErrnoException) =>
    error.code === "ENOENT" ? undefined : Promise.reject(error),
  );
}

/** Counts from the start of the first process, because a board that is a container shares an older kernel. */
async function readUptimeMs(): Promise<number> {
  const stat = await readFile("/proc/1/stat", "utf8").catch(() => "");
  const startTicks = Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19] ?? 0);
  return Math.max(0, Math.round(uptime() * 1000 - startTicks * 10));
}
