/** Looks for running voters of the fleet that a snapshot comes from. */
import type { SnapshotHeader } from "#apiserver/operations/snapshot-file.ts";
import { UsageError } from "#lib/errors.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { verifiedRekey } from "#platform/pki/succession.ts";
import { fetchSuccession } from "../rekey/fetch-succession.ts";

const answerMsMax = 3_000;

/** Throws `UsageError` if the fleet is still running, because the restore would undo its later changes. */
export async function requireFleetNotRunning(
  { fleet, caPem, apiServers }: Pick<SnapshotHeader, "fleet" | "caPem" | "apiServers">,
  serversFound: readonly string[],
): Promise<void> {
  const servers = Array.from(new Set([...apiServers, ...serversFound]));
  const answers = await Promise.all(
    servers.map((server) => Promise.all([isVoterAt(server, caPem), isRekeyedVoterAt(server, caPem)])),
  );
  const living = servers.filter((_, place) => answers[place]?.includes(true));
  if (living.length === 0) return;
  throw new UsageError(
    `the fleet ${fleet} is still running (${living.join(", ")}), and restoring would undo its later changes: ` +
      "if it has lost its majority, run `bramble voters recover` on a voter that is left, which needs no restore. " +
      "To go back to the saved state, run `systemctl stop bramble` on its voters, which keeps their pods and volumes, and start them one by one once the restored fleet runs. " +
      "For a backup, name each surviving board with --keep-board. Or restore a copy under another name with --fleet",
  );
}

async function isVoterAt(server: string, caPem: string): Promise<boolean> {
  const transport = new HttpsTransport({ server, caPem });
  try {
    await transport.request({ method: "GET", path: "/healthz" }, AbortSignal.timeout(answerMsMax));
    return true;
  } catch {
    return false;
  } finally {
    transport.close();
  }
}

/** Whether `server` is a voter of this fleet that got a new CA after the snapshot was taken. */
async function isRekeyedVoterAt(server: string, caPem: string): Promise<boolean> {
  try {
    const { succession } = await fetchSuccession(server, { timeoutMs: answerMsMax });
    return succession ? verifiedRekey(succession, caPem) !== undefined : false;
  } catch {
    return false;
  }
}
