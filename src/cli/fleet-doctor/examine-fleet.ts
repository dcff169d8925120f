/** `bramble doctor --fleet`: checks the fleet with test pods, evaluates the results, and removes the pods. */

import { nodeResource } from "#api/kinds/node.ts";
import { ApiClient } from "#client/api-client.ts";
import { shortList } from "#doctor/fleet/failure.ts";
import { type FleetReport, judgeFleet } from "#doctor/fleet/judge-fleet.ts";
import { compareNames } from "#lib/by-name.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { CliContext, FleetConnection } from "../cli-actions.ts";
import { runPrefix } from "./doctor-objects.ts";
import { DoctorRun, type RunContext } from "./doctor-run.ts";
import { runFleetTests } from "./gather-evidence.ts";
import { findKilledRuns, listRuns, removeRuns } from "./remove-runs.ts";

export interface ExaminedFleet extends FleetReport {
  /** Objects of the doctor that are not removed yet. */
  readonly leftovers: readonly string[];
}

/** Tests all boards, and cleans up even after an error or interruption. `timeoutMs` limits a pod's start. */
export async function examineFleet(fleet: FleetConnection, timeoutMs: number, io: CliContext): Promise<ExaminedFleet> {
  const context = { client: new ApiClient(fleet.api), io };
  const { items } = await context.client.list(nodeResource);
  if (items.length === 0) throw new UsageError("the fleet has no boards yet: start bramble on one, and try again");
  const nodes = items.toSorted((a, b) => compareNames(a.metadata.name, b.metadata.name));
  const earlier = await listRuns(context);
  const name = `${runPrefix}${io.random.below(2 ** 32).toString(16)}`;
  return io.interruptible(async (signal) => {
    io.err(`Trying ${nodes.length === 1 ? "1 board" : `${nodes.length} boards`} with pods in the namespace ${name}\n`);
    const evidence = await runFleetTests(new DoctorRun(context, name, signal), nodes, timeoutMs, io).catch(
      async (thrown: unknown) => {
        await cleanUp(context, [name]);
        throw signal.aborted ? signal.reason : thrown;
      },
    );
    const own = await cleanUp(context, [name]);
    const killed = await findKilledRuns(context, earlier, signal).catch((thrown: unknown) => {
      io.err(`Warning: cannot check for objects of earlier runs (${messageOf(thrown)}): run the doctor again\n`);
      return [];
    });
    return { ...judgeFleet(evidence), leftovers: [...own, ...(await cleanUp(context, killed))] };
  });
}

/** Deletes the test namespaces and returns what is left. Never throws, so that no result or earlier error is lost. */
async function cleanUp(context: RunContext, names: readonly string[]): Promise<readonly string[]> {
  if (names.length === 0) return [];
  const { io } = context;
  io.err(`Removing ${shortList(names)}\n`);
  try {
    const left = await removeRuns(context, names);
    if (left.length > 0)
      io.err(`Warning: not removed yet: ${shortList(left)}. The fleet removes them when their boards answer.\n`);
    return left;
  } catch (thrown) {
    const remedy = `run the doctor again, or \`bramble delete namespace ${names.join(" ")}\``;
    io.err(`Warning: cannot remove the doctor's objects (${messageOf(thrown)}): ${remedy}\n`);
    return names.map((name) => `namespace ${name}`);
  }
}
