import { createPublicKey } from "node:crypto";
import { mkdir, mkdtemp, rm, rmdir, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CompactEncrypt } from "jose";
import { expect, it, onTestFinished } from "vitest";
import { newEncryptionKey, parseKeyring } from "#apiserver/encryption/keyring.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { isCertificateOf } from "#platform/pki/board-key.ts";
import { createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { extendSuccession } from "#platform/pki/succession.ts";
import { foundingFiles } from "../commands/founding-files.ts";
import { newVoterId } from "../commands/new-board.ts";
import { openCredentials, savePendingRekey } from "./board-rekeys.ts";

const names = { fleet: "home", node: "shed", address: "10.99.0.1" };
const ports = { api: 6443, mqtt: 8883, telemetry: 8884, wireguard: 51820 };
const founder = { ...names, voterId: newVoterId("shed"), ports, podCidr: "10.42.0.0/16", bootstrap: true };

it.each(["encryption.keys.new", "pki/ca.crt.new", "pki/board.crt.new"])(
  "a voter that fails to write %s completes the rekey at its next start",
  async (file) => {
    const directory = new FleetDirectory(await mkdtemp(join(tmpdir(), "rekey-")));
    onTestFinished(() => rm(directory.path, { recursive: true }));
    const [former, next] = await Promise.all([createFleetAuthority("home"), createFleetAuthority("home")]);
    const files = await foundingFiles(founder, former);
    await directory.write(files);
    const publicKey = createPublicKey(files.pki.keyPem);
    const key = newEncryptionKey();
    await savePendingRekey(directory, {
      succession: extendSuccession(undefined, former, { caPem: next.caPem, tokenKeyId: "key", voters: [] }),
      certificatePem: await openFleetAuthority(next).signBoardKey(publicKey, names),
      sealedKey: await new CompactEncrypt(Buffer.from(JSON.stringify(key)))
        .setProtectedHeader({ alg: "ECDH-ES", enc: "A256GCM" })
        .encrypt(publicKey),
    });
    await mkdir(join(directory.path, file));
    await expect(openCredentials(directory)).rejects.toThrow("EISDIR");
    await rmdir(join(directory.path, file));

    const { current, succession } = await openCredentials(directory);
    expect(current.caPem).toBe(next.caPem);
    expect(isCertificateOf(current.certificatePem, current)).toBe(true);
    expect(succession?.foundingCaPem).toBe(former.caPem);
    expect(parseKeyring((await directory.readEncryptionKeys()) ?? "")).toEqual([key]);
    expect(await directory.readRekey("pending")).toBeUndefined();
  },
);

it.each(["pki/rekey.json", "pki/rekey-pending.json"])("a new fleet does not inherit %s", async (file) => {
  const directory = new FleetDirectory(await mkdtemp(join(tmpdir(), "rekey-")));
  onTestFinished(() => rm(directory.path, { recursive: true }));
  const [former, own] = await Promise.all([createFleetAuthority("home"), createFleetAuthority("home")]);
  const succession = extendSuccession(undefined, former, { caPem: former.caPem, tokenKeyId: "key", voters: [] });
  await mkdir(join(directory.path, "pki"));
  await writeFile(join(directory.path, file), JSON.stringify({ succession, certificatePem: former.caPem }));
  await directory.write(await foundingFiles(founder, own));

  const credentials = await openCredentials(directory);
  expect([credentials.current.caPem, credentials.succession]).toEqual([own.caPem, undefined]);
});
