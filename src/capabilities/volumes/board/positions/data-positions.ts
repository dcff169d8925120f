/**
 * Counts the positions of this board's directories (`docs/design/positions.md`). A position is on the disk before
 * anybody hears of it, so that a power cut never makes a volume look older than its copies.
 */
import { z } from "zod";
import { type BranchEnd, branchEndSchema, type Position, positionSchema } from "#api/kinds/data-position.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import type { Random } from "#lib/random.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  beginChosenBranch,
  beginLineage,
  comparePositions,
  mayReplace,
  stepPositionSince,
  toBranchEnd,
} from "../../contract/position.ts";
import type { Behind } from "../../contract/volume-report.ts";

export const storedPositionSchema = z.object({
  position: positionSchema.optional(),
  /** For each keeper, a step on the branch of its copy, and one on the branch that it has accepted since. */
  copies: z.record(z.string(), z.array(branchEndSchema)).optional(),
  /**
   * Data that is about to become the directory. It has arrived once a directory is there whose inode is not `replaces`,
   * so the position changes exactly with the rename.
   */
  incoming: z
    .object({ parent: positionSchema.optional(), replaces: z.string().optional(), isPromoted: z.boolean().optional() })
    .optional(),
});
export type StoredPosition = z.infer<typeof storedPositionSchema>;

export interface FoundPosition extends StoredPosition {
  /** The disk has failed to read the file, which may be intact. */
  readonly isUnreadable?: boolean;
}

export interface PositionFiles {
  /** Returns an empty object if the file is missing or damaged. */
  read(directory: string): Promise<FoundPosition>;
  /** Resolves when the file is on the disk. */
  write(directory: string, stored: StoredPosition): Promise<void>;
  remove(directory: string): Promise<void>;
  /** Undefined if the directory does not exist. */
  inodeOf(directory: string): Promise<string | undefined>;
}

/** The fleet's knowledge of a volume, from the board's slice. */
export interface KnownVolume {
  readonly remembered: Position | undefined;
  readonly keepers: readonly string[];
}

export interface Standing {
  /** Undefined if the directory is missing, or its position cannot be read or stored. */
  readonly position: Position | undefined;
  /** The position that the fleet should remember. Unlike `position`, it does not change with each pass. */
  readonly milestone: Position | undefined;
  /** Set if the volume may not go on with this directory. */
  readonly behind: Behind | undefined;
}

interface Memory {
  /** The last position on the branch that this process has begun. No other process counts on that branch. */
  own?: Position | undefined;
  milestone?: Position | undefined;
  known?: KnownVolume;
  /** The keepers that have answered an offer. One that has refused it has the position of its copy. */
  readonly answers: Map<string, Position | undefined>;
  nextAnswer: PromiseWithResolvers<void>;
}

export class DataPositions {
  readonly #files: PositionFiles;
  readonly #random: Random;
  readonly #onChange: () => void;
  readonly #turns = new KeyedMutex();
  readonly #memories = new Map<string, Memory>();

  /** `onChange` is called when `milestone` or `behind` of a directory may have changed. */
  constructor(files: PositionFiles, random: Random, onChange: () => void) {
    this.#files = files;
    this.#random = random;
    this.#onChange = onChange;
  }

  /** The position of any directory: a volume, a stray or a copy. */
  async read(directory: string): Promise<Position | undefined> {
    const { position, incoming } = await this.#readStored(directory);
    return incoming === undefined ? position : incoming.parent;
  }

  /** The position of the data that incoming data has just replaced. */
  async readReplaced(directory: string): Promise<Position | undefined> {
    return (await this.#files.read(directory)).position;
  }

  /** Gives a copy, or data that was put aside, the position of its origin. Writes only a change. */
  async assign(directory: string, position: Position | undefined): Promise<void> {
    if (sameJson(position, await this.read(directory))) return;
    await (position === undefined ? this.#files.remove(directory) : this.#files.write(directory, { position }));
  }

  /** Call this when the directory has gone, or is created empty. */
  forget(directory: string): Promise<void> {
    this.#memories.delete(directory);
    return this.#turns.run(directory, () => this.#files.remove(directory));
  }

  /** Call this before other data is renamed to `directory`. `parent` is the position of that data. */
  expectData(directory: string, parent: Position | undefined, { isPromoted = false } = {}): Promise<void> {
    return this.#turns.run(directory, async () => {
      const replaces = await this.#files.inodeOf(directory);
      const position = replaces === undefined ? undefined : await this.read(directory);
      const { copies } = await this.#files.read(directory);
      await this.#files.write(directory, { position, copies, incoming: { parent, replaces, isPromoted } });
    });
  }

  /** Records that a person has chosen to go on with the directory as it is. */
  choose(directory: string): Promise<void> {
    return this.#turns.run(directory, async () => {
      await this.#files.write(directory, { incoming: { parent: await this.read(directory) } });
    });
  }

  /**
   * Compares the directory of this board's volume with what the fleet and the keepers have seen. Gives it a position
   * first, if it has none or has got other data. A disk that takes no write is no error.
   */
  judge(directory: string, { remembered, keepers }: KnownVolume): Promise<Standing> {
    return this.#turns.run(directory, async () => {
      const memory = this.#memoryOf(directory);
      memory.known = { remembered, keepers };
      const known = [remembered, ...keepers.map((keeper) => memory.answers.get(keeper))];
      const others = known.filter((other) => other !== undefined);
      const stored = await this.#readStored(directory);
      const position = await this.#settle(directory, stored, others);
      memory.milestone ??= position;
      const rival = stored.incoming === undefined ? others.find((other) => !mayReplace(position, other)) : undefined;
      const order = rival && comparePositions(position, rival);
      const behind = order === "same" || order === "newer" ? undefined : order;
      return { position, milestone: position && memory.milestone, behind };
    });
  }

  /** Counts one step, unless the disk takes no write. The fleet hears of a milestone, and of each new branch. */
  step(directory: string, { isMilestone }: { readonly isMilestone: boolean }): Promise<void> {
    const stepping = this.#turns.run(directory, async () => {
      const memory = this.#memoryOf(directory);
      const { position, incoming, copies } = await this.#readStored(directory);
      if (position === undefined || incoming !== undefined) return;
      const isOwn = sameJson(position, memory.own);
      const { remembered, keepers = Object.keys(copies ?? {}) } = memory.known ?? {};
      const ofKeepers = Object.entries(copies ?? {}).filter(([keeper]) => keepers.includes(keeper));
      const steps = new Map(ofKeepers);
      const seen = { byFleet: remembered, byKeepers: keepers.map((keeper) => steps.get(keeper)) };
      const next = stepPositionSince(position, isOwn ? position.mark : this.#newMark(), seen);
      await this.#files.write(directory, { position: next, copies: copies && Object.fromEntries(ofKeepers) });
      memory.own = next;
      if (isOwn && !isMilestone) return;
      memory.milestone = next;
      this.#onChange();
    });
    return stepping.catch(() => {});
  }

  /** Notes a keeper's answer to an offer. `ahead` is the position of a copy that the keeper does not give up. */
  noteAnswer(directory: string, keeper: string, ahead: Position | undefined): void {
    const memory = this.#memoryOf(directory);
    const hasChanged = !sameJson(ahead, memory.answers.get(keeper));
    memory.answers.set(keeper, ahead);
    memory.nextAnswer.resolve();
    memory.nextAnswer = Promise.withResolvers();
    if (hasChanged) this.#onChange();
  }

  /**
   * Call this before a pass, with the steps at which the keeper's copy may be afterwards. The position keeps their
   * branches from then on. Writes once for each branch; a disk that takes no write is no error.
   */
  noteCopy(directory: string, keeper: string, steps: readonly BranchEnd[]): Promise<void> {
    const noting = this.#turns.run(directory, async () => {
      const { position, incoming, copies = {} } = await this.#readStored(directory);
      if (position === undefined || incoming !== undefined) return;
      const noted = Object.hasOwn(copies, keeper) ? copies[keeper] : undefined;
      if (steps.every(({ mark }) => noted?.some((step) => step.mark === mark))) return;
      await this.#files.write(directory, { position, copies: { ...copies, [keeper]: steps.map(toBranchEnd) } });
    });
    return noting.catch(() => {});
  }

  /** Resolves when all these keepers have answered, or at once if this process counts on the directory already. */
  async whenAnswered(directory: string, keepers: readonly string[]): Promise<void> {
    const memory = this.#memoryOf(directory);
    while (memory.own === undefined && !keepers.every((keeper) => memory.answers.has(keeper)))
      await memory.nextAnswer.promise;
  }

  /** Leaves out `incoming` unless that data has arrived. */
  async #readStored(directory: string): Promise<FoundPosition> {
    const stored = await this.#files.read(directory);
    if (stored.incoming === undefined) return stored;
    const inode = await this.#files.inodeOf(directory);
    return inode === undefined || inode === stored.incoming.replaces ? { ...stored, incoming: undefined } : stored;
  }

  async #settle(directory: string, stored: FoundPosition, others: readonly Position[]): Promise<Position | undefined> {
    if (stored.isUnreadable) return undefined;
    if (stored.incoming === undefined && stored.position !== undefined) return stored.position;
    if ((await this.#files.inodeOf(directory)) === undefined) return undefined;
    const mark = this.#newMark();
    const position = chooseFirstPosition(stored, others, mark);
    try {
      await this.#files.write(directory, { position });
    } catch {
      return undefined;
    }
    const memory = this.#memoryOf(directory);
    memory.own = position.mark === mark ? position : undefined;
    memory.milestone = position;
    this.#onChange();
    return position;
  }

  #memoryOf(directory: string): Memory {
    const memory = this.#memories.get(directory) ?? { answers: new Map(), nextAnswer: Promise.withResolvers<void>() };
    this.#memories.set(directory, memory);
    return memory;
  }

  #newMark(): string {
    return this.#random.below(2 ** 32).toString(36);
  }
}

/** Incoming data that is the newest anyway keeps its position, so that it does not outrank data that turns up later. */
function chooseFirstPosition(
  { position: replaced, incoming }: StoredPosition,
  others: readonly Position[],
  mark: string,
): Position {
  if (incoming === undefined) return beginLineage(mark);
  const { parent, isPromoted } = incoming;
  const isNewest = [...others, replaced].every((other) => other === undefined || mayReplace(parent, other));
  return parent !== undefined && isNewest && !isPromoted
    ? parent
    : beginChosenBranch({ parent, replaced, others }, mark);
}
