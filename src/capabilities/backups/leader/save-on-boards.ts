/** Saves a group that may lie on several boards. Their pauses overlap, so all its data is from one moment. */
import { BackupError } from "../contract/backup-jobs.ts";
import type { RepositorySession } from "./repository-session.ts";
import { type GroupSave, type SaveOutcome, saveGroup } from "./save-claim.ts";

export interface GroupOutcome {
  /** By key. With `needsAll`, skipped members have none. */
  readonly outcomes: ReadonlyMap<string, SaveOutcome>;
  /** Why the members that were saved are not from one moment with the rest. */
  readonly whyApart?: string | undefined;
}

/** `parts` has one order for each board. A board that fails or is late lets the others go on without it. */
export async function saveOnBoards(session: RepositorySession, parts: readonly GroupSave[]): Promise<GroupOutcome> {
  const [first] = parts;
  if (first === undefined) return { outcomes: new Map() };
  if (parts.length === 1) return { outcomes: await saveGroup(session, first) };
  const meetings = new Meetings(parts);
  const leftOut = new BackupError("LeftOut", "another board of its application has failed");
  let isGivenUp = false;
  const save = async (part: GroupSave) => {
    const meet = async () => {
      await meetings.arrive(part);
      if (isGivenUp) throw leftOut;
    };
    try {
      const outcomes = await saveGroup(session, { ...part, meet });
      isGivenUp ||= part.needsAll && [...outcomes.values()].some((outcome) => outcome instanceof BackupError);
      return [...outcomes].filter(([, one]) => !(one instanceof BackupError && one.reason === leftOut.reason));
    } finally {
      meetings.leave(part);
    }
  };
  const outcomes = new Map((await Promise.all(parts.map(save))).flat());
  return { outcomes, whyApart: explainApart(parts, outcomes) };
}

function explainApart(parts: readonly GroupSave[], outcomes: GroupOutcome["outcomes"]): string | undefined {
  for (const { source } of parts.flatMap(({ members }) => members)) {
    const outcome = outcomes.get(source.key);
    if (outcome === undefined || outcome instanceof BackupError) return `${source.key} was not saved`;
    if (parts[0]?.spec.maxPauseSeconds === 0) return "spec.maxPauseSeconds is 0";
    if (!outcome.hasMet)
      return `${source.board} did not pause together with the other boards: raise spec.maxPauseSeconds`;
  }
  return undefined;
}

/** Lets each part wait until all others have arrived as often, or have left. */
class Meetings {
  readonly #arrivals: Map<GroupSave, number>;
  #changed = Promise.withResolvers<void>();

  constructor(parts: readonly GroupSave[]) {
    this.#arrivals = new Map(parts.map((part) => [part, 0]));
  }

  async arrive(part: GroupSave): Promise<void> {
    const count = (this.#arrivals.get(part) ?? 0) + 1;
    this.#set(part, count);
    while (Math.min(...this.#arrivals.values()) < count) await this.#changed.promise;
  }

  leave(part: GroupSave): void {
    this.#set(part, Number.POSITIVE_INFINITY);
  }

  #set(part: GroupSave, count: number): void {
    this.#arrivals.set(part, count);
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}
