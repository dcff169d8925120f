/** Reads the board's WireGuard peers for `bramble mesh status`, without the running service and without a voter. */
import type { MeshPeerStatus } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import { tunnelName } from "#network/ports.ts";
import { isDoorbell } from "#network/render/peer-changes.ts";
import { CommandError, type RunCommand, runCommand } from "#platform/host/run-command.ts";
import { parseTraffic } from "#platform/wireguard/parse-dump.ts";
import { peerRecordPath, readPeerRecord } from "#platform/wireguard/peer-record.ts";
import { runWg, timeoutStatus } from "#platform/wireguard/run-wg.ts";

/** Lists the peers by name. Throws `UsageError` if `wg` is missing, fails or needs root, or there is no mesh. */
export async function readMeshPeers(
  run: RunCommand = runCommand,
  recordPath = peerRecordPath,
): Promise<readonly MeshPeerStatus[]> {
  const traffic = parseTraffic(await readWgDump(run));
  const byKey = new Map((await readPeerRecord(recordPath)).map((peer) => [peer.publicKey, peer]));
  return traffic
    .map(({ publicKey, endpoint, handshakeSeconds, receivedBytes, sentBytes }): MeshPeerStatus => {
      const peer = byKey.get(publicKey);
      return {
        node: peer?.node ?? publicKey,
        ...(peer?.via !== undefined && { via: peer.via }),
        ...(endpoint !== undefined && !isDoorbell(endpoint) && { endpoint }),
        ...(handshakeSeconds !== undefined && { lastHandshake: new Date(handshakeSeconds * 1_000).toISOString() }),
        receivedBytes,
        sentBytes,
      };
    })
    .sort((one, other) => (one.node < other.node ? -1 : 1));
}

async function readWgDump(run: RunCommand): Promise<string> {
  try {
    return await runWg(run, ["show", tunnelName, "dump"]);
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    if (/not permitted|Permission denied/.test(error.stderr)) {
      throw new UsageError("only root may read the WireGuard interface: run this with sudo", { cause: error });
    }
    // A kernel without WireGuard answers "not supported" while wireguard-go is not running.
    if (!/No such (device|file)|not supported/.test(error.stderr)) {
      const why = error.status === timeoutStatus ? "it did not answer in time" : error.stderr.trim();
      throw new UsageError(`wg cannot read ${tunnelName} (${why}): run \`bramble doctor\``, { cause: error });
    }
    throw new UsageError(
      `this board has no WireGuard interface ${tunnelName}: check that bramble runs, with \`bramble status\``,
      { cause: error },
    );
  }
}
