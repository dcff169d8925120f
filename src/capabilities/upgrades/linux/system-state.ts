/** Derives the contents of a card's two slots from the boot counter and Bramble's own record. Pure. */
import { z } from "zod";
import type { Installed } from "../board/ports.ts";

export const slotName = z.enum(["A", "B"]);
export type SlotName = z.infer<typeof slotName>;

const slotVersion = z.object({ slot: slotName, version: z.string() });

/** The systems in both slots read and write this record, so fields may be added but never changed. */
export const slotRecord = z.object({
  staged: slotVersion.optional(),
  /** The last call of `start`, saved before the boot counter changed. `previous` and `bootId` identify the caller. */
  started: slotVersion.extend({ note: z.string(), previous: z.string(), bootId: z.string() }).optional(),
  /** The last failure, kept while its slot is rewritten. */
  returned: z.object({ from: z.string(), cause: z.string(), note: z.string() }).optional(),
});
export type SlotRecord = z.infer<typeof slotRecord>;

/** The boot loader's state: the confirmed slot, and the trial state of the other slot. */
export const bootCounter = z.tuple([slotName, z.enum(["none", "open", "failed"])]);

export interface SlotFacts {
  readonly running: string;
  readonly booted: SlotName;
  readonly bootId: string;
  /** Set if U-Boot started this boot as a trial. */
  readonly time?: { readonly elapsedMs: number; readonly limitMs: number };
  readonly counter: z.infer<typeof bootCounter>;
  readonly record: SlotRecord;
  /** Why the last trial failed; empty if the system could not record the cause. */
  readonly cause: string;
}

export function otherSlot(slot: SlotName): SlotName {
  return slot === "A" ? "B" : "A";
}

export function deriveInstalledVersions(facts: SlotFacts): Installed {
  const { running, booted, bootId, time, counter, record } = facts;
  const { staged, started, returned } = record;
  const [confirmed, trial] = counter;
  if (time !== undefined && confirmed !== booted) {
    return { running, ...(started && { previous: started.previous }), trial: { note: started?.note ?? "", time } };
  }
  if (started === undefined) {
    return {
      running,
      ...(staged?.slot === otherSlot(booted) && { staged: staged.version }),
      ...(returned && { returned }),
    };
  }
  if (started.slot === booted) return { running, previous: started.previous };
  // `start` was interrupted before it wrote the counter, or its reboot is still pending.
  if (confirmed === booted && (trial === "none" || started.bootId === bootId))
    return { running, staged: started.version };
  return { running, returned: { from: started.version, cause: explainTrialFailure(facts), note: started.note } };
}

function explainTrialFailure({ booted, counter: [confirmed, trial], cause }: SlotFacts): string {
  if (confirmed !== booted) return "the boot loader could no longer read its kernel: the card may be failing";
  if (trial === "failed") return cause || "it was given up, and the cause could not be recorded: the disk may be full";
  return "it did not come up in two tries: its kernel panicked or hung, the power failed, or the card could not be written";
}
