import { findProgramSlots } from "./find-program-slots.ts";
import { findSystemSlots } from "./system-slots.ts";

/** Whether the running program or system is not confirmed yet. */
export async function hasTrial(): Promise<boolean> {
  for (const found of [findProgramSlots(), findSystemSlots()])
    if ("slots" in found && (await found.slots.read()).trial !== undefined) return true;
  return false;
}
