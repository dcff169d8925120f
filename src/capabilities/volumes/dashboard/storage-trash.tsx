/** The data of deleted claims that the boards still have, each with the command that brings it back. */

import { z } from "zod";
import { shortDuration } from "#api/printing.ts";
import { Sections } from "#dashboard/extension.tsx";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { listAll } from "#dashboard/link/list-objects.ts";
import { BoardLink } from "#dashboard/parts/board-link.tsx";
import { Command } from "#dashboard/parts/command.tsx";
import { Ago } from "#dashboard/parts/figures.tsx";
import { Nothing } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { formatBytes } from "#dashboard/state/format-values.ts";
import { findApplicationOfOrigin } from "../contract/volume-origin.ts";
import { directoryTitle, type Trashed, trashReasonText, volumeReportOf } from "../contract/volume-report.ts";

const askEveryMs = 10_000;

export function StorageTrash() {
  const answer = useAnswer(listTrash, "trash", askEveryMs);
  const list = (entries: readonly TrashedOnBoard[]) =>
    entries.length === 0 ? (
      <Nothing>The trash is empty. The data of a deleted claim stays here for a while.</Nothing>
    ) : (
      <ul class="trash" aria-labelledby="trash">
        {entries.map((entry) => (
          <Entry key={entry.id} entry={entry} />
        ))}
      </ul>
    );
  return (
    <section class="card" aria-labelledby="trash">
      <h2 id="trash">Trash</h2>
      <Sections at="trash" props={{}} />
      <Answered answer={answer}>{list}</Answered>
    </section>
  );
}

function Entry({ entry }: { readonly entry: TrashedOnBoard }) {
  const { id, node, isCopy, bytes, timeMs, keepMs } = entry;
  const application = findApplicationOfOrigin(entry.origin);
  return (
    <li>
      <span>
        <strong>{directoryTitle(entry)}</strong>
        {application !== undefined && ` of ${application}`}
        {isCopy && " (copy)"} on <BoardLink node={node} />
        {bytes !== undefined && `, ${formatBytes(bytes)}`}
        <span class="reason">
          Why: {trashReasonText(entry)} {timeMs !== undefined && <Ago atMs={timeMs} />}. Kept for{" "}
          {shortDuration(keepMs)}, or until the disk needs the space.
        </span>
      </span>
      <Command text={`bramble volume trash restore ${id}`} />
    </li>
  );
}

const nodeSchema = z.object({
  metadata: z.object({ name: z.string(), annotations: z.record(z.string(), z.string()).optional() }),
});

interface TrashedOnBoard extends Trashed {
  readonly node: string;
}

/** Returns the trash of all boards, the newest entry first. */
async function listTrash(api: KubeApi): Promise<TrashedOnBoard[]> {
  const nodes = await listAll(api, "nodes", undefined, nodeSchema);
  return nodes
    .flatMap((node) => (volumeReportOf(node)?.trash ?? []).map((entry) => ({ ...entry, node: node.metadata.name })))
    .sort((one, other) => (other.timeMs ?? 0) - (one.timeMs ?? 0));
}
