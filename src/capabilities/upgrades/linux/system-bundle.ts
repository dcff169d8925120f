/** Installs a RAUC bundle that is named in the owner's signed release list. */
import { open, rm, writeFile } from "node:fs/promises";
import { OperationalError, TerminalError } from "#lib/errors.ts";
import { CommandError, runCommand, runLongCommand } from "#platform/host/run-command.ts";
import type { ReleaseFile } from "../contract/release-list.ts";
import { requireListedFile } from "./listed-file.ts";
import { keyringPath, type SystemDescription } from "./system-files.ts";

/** RAUC's size limit for a bundle's signature. */
const signatureBytesMax = 65_536;

/**
 * Returns the bundle's signing certificate, which can be trusted because the bundle matches the signed list. Throws
 * `TerminalError` if the bundle does not match, or is not for the requested system.
 */
export async function checkBundle(
  path: string,
  file: ReleaseFile,
  wanted: SystemDescription,
  signal: AbortSignal,
): Promise<string> {
  await requireListedFile(path, file, signal);
  const signature = await readBundleSignature(path, file.size);
  const { certificate, manifest } = await extractCertificateAndManifest(signature).catch((cause: unknown) => {
    if (!(cause instanceof CommandError) || cause.isKilled) throw cause;
    throw new TerminalError(`${file.name} is no RAUC bundle in the verity format: build it with scripts/build-image`, {
      cause,
    });
  });
  const [compatible, version] = ["compatible", "version"].map(
    (key) => new RegExp(`^${key}=(.*)$`, "m").exec(manifest)?.[1],
  );
  if (compatible !== wanted.compatible || version !== wanted.version) {
    throw new TerminalError(
      `${file.name} holds the system ${version} for ${compatible}, not ${wanted.version} for ${wanted.compatible}: run scripts/build-image with this release's package`,
    );
  }
  return certificate;
}

/** Writes the other slot. RAUC's service does the work, so Bramble's own limits do not apply to it. */
export async function installBundle(path: string, certificate: string, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const abort = () => void stopRauc().catch(() => {});
  signal.addEventListener("abort", abort);
  try {
    await writeFile(keyringPath, certificate);
    await runLongCommand(["rauc", "install", path]);
  } catch (cause) {
    signal.throwIfAborted();
    if (!(cause instanceof CommandError)) throw cause;
    const reason = /LastError: (.*)/.exec(cause.stdout + cause.stderr)?.[1] ?? cause.message;
    throw new OperationalError(`RAUC did not install the system (${reason}): see journalctl -u rauc on the board`, {
      cause,
    });
  } finally {
    signal.removeEventListener("abort", abort);
    await rm(keyringPath, { force: true });
    await stopRauc();
  }
}

/** Ends an installation, and frees the service's memory. D-Bus starts it again when it is needed. */
export async function stopRauc(): Promise<void> {
  await runLongCommand(["systemctl", "stop", "rauc.service"]);
}

/** Reads a RAUC bundle's signature, which is at the end of the file, followed by its length in 8 bytes. */
async function readBundleSignature(path: string, size: number): Promise<Buffer> {
  await using bundle = await open(path);
  const tail = Buffer.alloc(Math.min(size, signatureBytesMax + 8));
  await bundle.read(tail, 0, tail.length, size - tail.length);
  const length = tail.length < 8 ? 0 : Number(tail.readBigUInt64BE(tail.length - 8));
  return tail.subarray(-8 - length, -8);
}

/** Extracts the signing certificate and the manifest, which are both inside a verity bundle's signature. */
async function extractCertificateAndManifest(
  signature: Buffer,
): Promise<{ readonly certificate: string; readonly manifest: string }> {
  const pem = `-----BEGIN PKCS7-----\n${signature.toString("base64").replace(/.{1,64}/g, "$&\n")}-----END PKCS7-----\n`;
  return {
    certificate: await runCommand(["openssl", "pkcs7", "-print_certs"], pem),
    manifest: await runCommand(["openssl", "cms", "-verify", "-noverify", "-inform", "PEM"], pem),
  };
}
