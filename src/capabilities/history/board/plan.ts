/** A board's journal: how its last run ended, and the notes that no voter has yet. Pure. */
import { z } from "zod";
import { lifetimes } from "#lib/lifetimes.ts";
import { type BoardNote, type Happening, happeningSchema, type StartCause } from "../contract/board-notes.ts";

const noteSchema = z.object({
  id: z.string(),
  happening: happeningSchema,
  count: z.int().positive(),
  /** The `count` that a voter has confirmed. */
  handedIn: z.int(),
  /** Since the current boot. For a note of an earlier boot it is negative, and the latest that is possible. */
  atMs: z.number(),
  lastedMs: z.number().nonnegative(),
  isOfEarlierBoot: z.boolean(),
  /** Set once the boot of the note has had a certain date. */
  dateMs: z.number().optional(),
  /** For a boot: the date of the last sign of life before it. */
  aliveDateMs: z.number().optional(),
});
export type Note = z.infer<typeof noteSchema>;

const stopSchema = z.enum(["shutDown", "ordered", "upgraded", "restarted"]);
export type Stop = z.infer<typeof stopSchema>;

export const journalSchema = z.object({
  bootId: z.string(),
  /** Tells a new process from the same one, which starts its parts again after a change of address. */
  processId: z.string(),
  version: z.string(),
  /** Absent while Bramble runs, and so also after a crash or a power cut. */
  stop: stopSchema.optional(),
  /** The time since the boot, at the last change. */
  uptimeMs: z.number(),
  /** The certain dates of this boot's start: the fleet's, and the kernel's. */
  bootDates: z.object({ fleetMs: z.number(), kernelMs: z.number() }).optional(),
  notes: z.array(noteSchema),
});
export type Journal = z.infer<typeof journalSchema>;

export interface Start extends Pick<Journal, "bootId" | "processId" | "version" | "uptimeMs"> {
  /** The kernel's date of the last write to the board's state before this process began. */
  readonly lastWriteMs: number | undefined;
}

/** The same happening within this time of its first is counted, not noted again. */
const repeatMs = 3_600_000;
/** Keeps the notes of two boots in order, even if neither had a date. */
const offMsMin = 1_000;
/** A smaller correction of the clock is not worth a write. */
const driftMsMax = 10_000;

/** Without an earlier journal nothing is known, and so nothing is noted. */
export function planStart(earlier: Journal | undefined, { lastWriteMs, ...start }: Start): Journal {
  if (earlier === undefined) return { ...start, notes: [] };
  const newVersion = earlier.version === start.version ? undefined : start.version;
  if (earlier.bootId === start.bootId) {
    const resumed = { ...earlier, ...start, stop: undefined };
    if (earlier.processId === start.processId) return resumed;
    const cause: StartCause = earlier.stop === undefined ? "crashed" : "restarted";
    return addNote(resumed, { type: "start", cause, newVersion }, start.uptimeMs);
  }
  const { stop = "lostPower", bootDates } = earlier;
  // After a stop, the files tell no more than the journal.
  const writtenUptimeMs = stop === "lostPower" && bootDates && lastWriteMs ? lastWriteMs - bootDates.kernelMs : 0;
  const aliveUptimeMs = Math.max(earlier.uptimeMs, writtenUptimeMs);
  const carried = earlier.notes
    .filter(isPending)
    .map((note) => ({ ...note, atMs: note.atMs - aliveUptimeMs - offMsMin, isOfEarlierBoot: true }));
  const happening: Happening = { type: "start", cause: stop === "restarted" ? "booted" : stop, newVersion };
  const boot = {
    ...buildNote(start.bootId, happening, 0),
    aliveDateMs: bootDates && bootDates.fleetMs + aliveUptimeMs,
  };
  return { ...start, notes: limitNotes([...carried, boot]) };
}

export function addNote(journal: Journal, happening: Happening, uptimeMs: number): Journal {
  const notes = journal.notes.filter((note) => isPending(note) || mayRepeat(note, uptimeMs));
  const same = notes.find((note) => mayRepeat(note, uptimeMs) && subjectOf(note.happening) === subjectOf(happening));
  if (same !== undefined) {
    const repeated = { ...same, happening, count: same.count + 1, lastedMs: Math.max(0, uptimeMs - same.atMs) };
    return { ...journal, uptimeMs, notes: notes.map((note) => (note === same ? repeated : note)) };
  }
  const note = buildNote(`${journal.bootId}.${Math.round(uptimeMs)}.${notes.length}`, happening, uptimeMs);
  return dateNotes({ ...journal, uptimeMs, notes: limitNotes([...notes, note]) });
}

/** Returns the same journal if it has these dates already. */
export function withBootDates(
  journal: Journal,
  bootDates: NonNullable<Journal["bootDates"]>,
  uptimeMs: number,
): Journal {
  const known = journal.bootDates;
  const driftMs =
    known && Math.max(Math.abs(known.fleetMs - bootDates.fleetMs), Math.abs(known.kernelMs - bootDates.kernelMs));
  return driftMs !== undefined && driftMs <= driftMsMax ? journal : dateNotes({ ...journal, uptimeMs, bootDates });
}

export function listPendingNotes({ notes, bootDates }: Journal, uptimeMs: number): BoardNote[] {
  return notes
    .filter(isPending)
    .map(({ id, happening, count, atMs, lastedMs, isOfEarlierBoot, dateMs, aliveDateMs }) => {
      const agoMsMin = Math.max(0, uptimeMs - atMs);
      const datedAgoMs = bootDates && dateMs !== undefined ? bootDates.fleetMs + uptimeMs - dateMs : undefined;
      const offMs = dateMs === undefined || aliveDateMs === undefined ? 0 : dateMs - aliveDateMs;
      return {
        id,
        happening,
        count,
        agoMs: Math.max(agoMsMin, datedAgoMs ?? 0),
        lastedMs,
        mayBeOlder: isOfEarlierBoot && datedAgoMs === undefined,
        // A board that seems to have started before it stopped had a wrong date.
        ...(offMs > 0 && { offMsMax: offMs }),
      };
    });
}

export function markHandedIn(journal: Journal, sent: readonly BoardNote[]): Journal {
  const counts = new Map(sent.map(({ id, count }) => [id, count]));
  const notes = journal.notes.map((note) => ({ ...note, handedIn: counts.get(note.id) ?? note.handedIn }));
  return { ...journal, notes };
}

function buildNote(id: string, happening: Happening, atMs: number): Note {
  return { id, happening, count: 1, handedIn: 0, atMs, lastedMs: 0, isOfEarlierBoot: false };
}

function isPending({ count, handedIn }: Note): boolean {
  return handedIn < count;
}

function mayRepeat({ isOfEarlierBoot, atMs }: Note, uptimeMs: number): boolean {
  return !isOfEarlierBoot && uptimeMs - atMs < repeatMs;
}

function subjectOf(happening: Happening): string {
  if (happening.type === "start") return `${happening.cause} ${happening.newVersion ?? ""}`;
  return `${happening.namespace}/${happening.pod}/${happening.type === "crash" ? happening.container : ""}`;
}

function dateNotes(journal: Journal): Journal {
  const { bootDates, notes } = journal;
  if (bootDates === undefined) return journal;
  const date = (note: Note) => (note.isOfEarlierBoot ? note : { ...note, dateMs: bootDates.fleetMs + note.atMs });
  return { ...journal, notes: notes.map(date) };
}

/** Drops the oldest crash of a container, or else the oldest note, so that one bad pod does not push out the boots. */
function limitNotes(notes: readonly Note[]): Note[] {
  if (notes.length <= lifetimes.boardJournal.countMax) return [...notes];
  const dropped = notes.find(({ happening }) => happening.type === "crash") ?? notes[0];
  return notes.filter((note) => note !== dropped);
}
