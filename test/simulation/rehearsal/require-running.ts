/** An application that has lost no data must run in the end, whichever of its user's commands have died or failed. */
import { z } from "zod";
import { followAdvice } from "./follow-advice.ts";
import { deploymentsPath } from "./manifests.ts";
import { setStopped } from "./operations.ts";
import { Violation } from "./oracle.ts";
import type { Step } from "./steps.ts";
import type { Notes, User } from "./user.ts";

/** Longer than the fleet waits for a command that has gone silent, and shorter than the time in the trash. */
const timeoutMs = 240_000;

/** After these, pods may rightly wait for a person's decision. */
const losses: readonly Step["type"][] = [
  "deadCard",
  "loseDisk",
  "loseDirectory",
  "damageCopy",
  "damageMarker",
  "putCloneBack",
  "restoreFleet",
  "loseMajority",
  "retire",
  "deleteClaims",
  "deleteNamespace",
  "fillDisk",
];

const deploymentListSchema = z.object({
  items: z.array(z.object({ status: z.object({ readyReplicas: z.int().default(0) }) })),
});
const podListSchema = z.object({
  items: z.array(
    z.object({ status: z.object({ conditions: z.array(z.object({ message: z.string().optional() })).default([]) }) }),
  ),
});

/** Throws `Violation`. Call it when all boards are back. */
export async function requireRunning(user: User, steps: readonly Step[]): Promise<void> {
  for (const notes of user.notes.values()) await setStopped(user, notes, false);
  if (steps.some(({ type }) => losses.includes(type))) return;
  // A failure halfway may keep the pods off a mixture, until the user types the one command that goes on or back.
  const mayNeedAdvice = steps.some(({ type }) => type === "returnData" || type === "update");
  for (const notes of user.notes.values()) {
    if (!notes.isDeployed || (await runsWithin(user, notes, timeoutMs))) continue;
    if (notes.reunion !== undefined) await user.type("bramble", notes.reunion);
    if (mayNeedAdvice) await followAdvice(user);
    if (await runsWithin(user, notes, user.stage.times.startMs)) continue;
    const { items } = podListSchema.parse(await user.stage.get(`/api/v1/namespaces/${notes.app.name}/pods`));
    const reasons = items.flatMap(({ status }) => status.conditions.flatMap(({ message }) => message ?? []));
    throw new Violation("stopped", `${notes.app.name} stays stopped: ${reasons[0] ?? "no pod says why"}`);
  }
}

async function runsWithin(user: User, { app }: Notes, durationMs: number): Promise<boolean> {
  const { stage } = user;
  for (const endMs = stage.nowMs() + durationMs; stage.nowMs() < endMs; await stage.pass(stage.times.reactMs)) {
    await user.watch();
    const { items } = deploymentListSchema.parse(await stage.get(deploymentsPath(app.name)));
    if (items.every(({ status }) => status.readyReplicas > 0)) return true;
  }
  return false;
}
