/** `bramble mesh`: the encrypted connections between boards. */

import type { Command } from "commander";
import { z } from "zod";
import type { ApiTransport } from "#api/exchange.ts";
import { publicKeyAnnotation } from "#api/mesh-annotations.ts";
import { formatAge } from "#api/printing.ts";
import { successBody } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { describeRow } from "#lib/parts/fault.ts";
import { poll } from "#lib/poll.ts";
import { listFacts } from "./answer.ts";
import type { AdministratorFiles, CliActions, CliContext, MeshPeerStatus } from "./cli-actions.ts";
import { formatOption, textTable } from "./output.ts";
import { addConnectionOptions, dataDirOption } from "./shared-options.ts";

export function addMeshCommands(program: Command, actions: CliActions, io: CliContext): void {
  const mesh = program.command("mesh").description("show and secure the WireGuard connections between boards");
  mesh
    .command("status")
    .description("show the other boards, the path to each, and its last handshake; needs no voter")
    .addOption(dataDirOption())
    .addOption(formatOption())
    .action(async ({ dataDir }: { dataDir: string }) => {
      const peers = await actions.meshPeers();
      const items = listFacts(peers, "node", "via", "endpoint", "lastHandshake", "receivedBytes", "sentBytes");
      await io.show({ text: peerTable(peers, io.nowMs()), items, json: { peers } });
      // Also print network faults, because the table shows a path as "direct" even if no packets pass.
      for (const row of (await actions.ownHealth(dataDir)) ?? [])
        if (["mesh", "tunnel", "firewall"].includes(row.part)) io.err(`${describeRow(row)}\n`);
    });
  addConnectionOptions(mesh.command("rotate-key").description("replace the WireGuard keys of boards"))
    .argument("<board...>", "names of the boards, which change their keys one after the other")
    .action(async (boards: readonly string[], flags: AdministratorFiles) => {
      const { api } = await actions.connect(flags);
      for (const board of boards) await rotateKey(api, board, io);
    });
}

function peerTable(peers: readonly MeshPeerStatus[], nowMs: number): string {
  const rows = peers.map((peer) => [
    peer.node,
    peer.via === undefined ? "direct" : `through ${peer.via}`,
    peer.endpoint ?? "",
    describeHandshake(peer, nowMs),
    String(peer.receivedBytes),
    String(peer.sentBytes),
  ]);
  return textTable([["NODE", "PATH", "ENDPOINT", "HANDSHAKE", "RECEIVED", "SENT"], ...rows]);
}

function describeHandshake({ via, lastHandshake, sentBytes }: MeshPeerStatus, nowMs: number): string {
  if (lastHandshake !== undefined) return `${formatAge(lastHandshake, nowMs)} ago`;
  // Beside a relay, handshakes only try the direct path, and are expected to fail.
  return via === undefined && sentBytes > 0 ? "no answer" : "idle";
}

const nodeSchema = z.object({ metadata: z.object({ annotations: z.record(z.string(), z.string()).default({}) }) });
const askEveryMs = 1_000;
/** How long to wait for a key rotation. It includes the 10 s for which the board announces the new key. */
const rotationMsMax = 60_000;

/** Asks a board to replace its WireGuard key, and waits until it has. */
async function rotateKey(api: ApiTransport, board: string, io: CliContext): Promise<void> {
  const path = `/api/v1/nodes/${encodeURIComponent(board)}`;
  const currentKey = async () => {
    const node = nodeSchema.parse(successBody(await api.request({ method: "GET", path })));
    return node.metadata.annotations[publicKeyAnnotation];
  };
  const former = await currentKey();
  const startedMs = io.nowMs();
  const annotations = { "bramble.io/rotate-wireguard-key": new Date(startedMs).toISOString() };
  const contentType = "application/merge-patch+json";
  successBody(await api.request({ method: "PATCH", path, contentType, body: { metadata: { annotations } } }));
  const timeoutError = () =>
    new UsageError(
      `${board} has not replaced its key within ${rotationMsMax / 1_000} s: it will do so once it is connected`,
    );
  const timeoutMs = rotationMsMax - (io.nowMs() - startedMs);
  await poll(io, { everyMs: askEveryMs, timeoutMs, timeoutError }, async () => (await currentKey()) !== former);
  io.out(`${board} has a new WireGuard key\n`);
}
