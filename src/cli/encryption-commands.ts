/** `bramble encryption`: shows and rotates the key that encrypts the fleet's secrets. */

import { successBody } from "#client/reply.ts";
import {
  encryptionPath,
  encryptionStatusSchema,
  rotateKeyPath,
  rotationSchema,
} from "#protocol/operations-exchange.ts";
import { listFacts } from "./answer.ts";
import type { CliContext, FleetConnection } from "./cli-actions.ts";
import { textTable } from "./output.ts";

export async function showEncryption({ api }: FleetConnection, io: CliContext): Promise<void> {
  const reply = await api.request({ method: "GET", path: encryptionPath });
  const { keyId, isRotating, values, outdated, voters } = encryptionStatusSchema.parse(successBody(reply));
  const rows = voters.map(({ node, id, tookOver }) => [node, id, tookOver ?? "the first"]);
  await io.show({
    text: `${textTable([
      ["key", keyId ?? "none: secrets are not encrypted"],
      ["secrets", `${values - outdated} of ${values} with this key`],
    ])}\n${textTable([["NODE", "ID", "LATEST KEY"], ...rows])}`,
    items: listFacts(voters, "node", "id", "tookOver"),
    json: { keyId, isRotating, values, outdated, voters },
  });
  if (!isRotating && outdated === 0) return;
  // During a rotation, a voter whose latest key differs from the current one already has the next key.
  const behind = voters.filter(({ tookOver }) => isRotating && (tookOver === undefined || tookOver === keyId));
  const why = behind.length === 0 ? "" : ` before ${behind.map(({ node }) => node).join(", ")} had the new key`;
  io.err(`A key rotation was interrupted${why}: continue it with \`bramble encryption rotate\`\n`);
}

/** Resolves once all secrets are re-encrypted. */
export async function rotateEncryption({ api }: FleetConnection, io: CliContext): Promise<void> {
  io.err("giving every voter the new key, then re-encrypting all secrets\n");
  const reply = await api.request({ method: "POST", path: rotateKeyPath, body: {} });
  const rotation = rotationSchema.parse(successBody(reply));
  await io.show({
    text: `new key ${rotation.keyId}; ${rotation.rewritten} secrets re-encrypted\n`,
    json: rotation,
    isOneLine: true,
  });
}
