/** `bramble leave`: removes this board from the fleet, then deletes its pods, network, keys and data. */

import type { LeaveOptions } from "#cli/cli-actions.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import { BoardCredentials } from "#platform/board/board-credentials.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { type RunCommand, runCommand } from "#platform/host/run-command.ts";
import { hasServiceUnit } from "#platform/host/service-unit.ts";
import { listNamedEndpoints } from "#platform/host/voter-names.ts";
import { leavePath } from "#protocol/operations-exchange.ts";
import { askVoters, isFinalRefusal } from "../board/ask-voters.ts";
import { readVoterRecord } from "../voter/voter-record.ts";
import { requireStopped, resetBoard } from "./reset.ts";

const answerMsMax = 30_000;

/** Leaves the fleet; the board must not be a voter. If no voter answers, throws `UsageError` and stays in the fleet. */
export async function leaveFleet(
  { dataDir, keepsData = false, keepsPods = false }: LeaveOptions,
  progress: (line: string) => void,
  run: RunCommand = runCommand,
): Promise<void> {
  const directory = new FleetDirectory(dataDir);
  const identity = await directory.readIdentity();
  await ensureBrambleStopped(directory, progress, run);
  progress("leaving the fleet");
  const credentials = new BoardCredentials(await directory.readPki());
  const record = await readVoterRecord(dataDir);
  const known = [...(record?.others ?? []), ...identity.voters, ...identity.members.map(({ address }) => address)];
  const own = `${identity.address}:${identity.ports.mqtt}`;
  const named = listNamedEndpoints(await directory.readVoterNames(), identity.ports.mqtt);
  const brokers = Array.from(new Set([...named, ...known])).filter((broker) => broker !== own);
  try {
    const request = { path: leavePath, body: {} };
    await askVoters({ identity, credentials, directory }, brokers, request, AbortSignal.timeout(answerMsMax));
  } catch (cause) {
    // A 403 is fine: an earlier, interrupted attempt has already removed the board.
    if (!isFinalRefusal(cause)) {
      throw new UsageError(
        `the fleet could not remove this board (${messageOf(cause)}): start bramble again and repeat this when a voter is reachable, or run \`${resetKeepingData}\` here and \`bramble boards remove ${identity.node}\` on a voter`,
        { cause },
      );
    }
  }
  progress(
    `removing the board's ${keepsPods ? "networks" : "pods, networks"} and ${keepsPods || keepsData ? "keys" : "data"}`,
  );
  await resetBoard({ dataDir, keepsData, keepsPods });
}

async function ensureBrambleStopped(
  directory: FleetDirectory,
  progress: (line: string) => void,
  run: RunCommand,
): Promise<void> {
  try {
    await requireStopped(directory);
  } catch (error) {
    if (!hasServiceUnit("/")) throw error;
    progress("stopping the service");
    await run(["systemctl", "stop", "bramble.service"]);
    await requireStopped(directory);
  }
}
