/** Records the board name of each WireGuard peer in a file, so that `bramble mesh status` needs no voter. */
import { rm } from "node:fs/promises";
import { z } from "zod";
import type { PeerRecord } from "#network/ports.ts";
import type { MeshPeer } from "#network/render/mesh.ts";
import { readRunRecord, writeRunRecord } from "../host/run-record.ts";

export const peerRecordPath = "/run/bramble/peers.json";

const peersSchema = z.array(
  z.object({ node: z.string(), publicKey: z.string(), podCidr: z.string(), via: z.string().optional() }),
);
export type RecordedPeer = z.infer<typeof peersSchema>[number];

export function createPeerRecord(path: string): PeerRecord {
  let written = "";
  return {
    async write(peers: readonly MeshPeer[]) {
      const recorded = peers.map(({ node, publicKey, podCidr, via }) => ({ node, publicKey, podCidr, via }));
      const text = JSON.stringify(recorded);
      if (text === written) return;
      await writeRunRecord(path, recorded);
      written = text;
    },
    async remove() {
      written = "";
      await rm(path, { force: true });
    },
  };
}

/** Reads the recorded WireGuard peers; empty if the file is missing. */
export async function readPeerRecord(path: string): Promise<readonly RecordedPeer[]> {
  return (await readRunRecord(path, peersSchema)) ?? [];
}
