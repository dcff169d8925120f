/** A board's data directory: `identity.json`, which exists only on a member of a fleet, and the board's keys. */

import { chmod, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { diskRemedy, withDiskRemedy } from "#lib/disk-faults.ts";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import {
  type FormatRecord,
  formatFile,
  parseFormatRecord,
  requireReadableFormat,
} from "#migrations/contract/format.ts";
import { type FirstSignIn, firstSignInSchema } from "#protocol/first-sign-in.ts";
import { type BoardIdentity, parseIdentity, serializeIdentity } from "./board-identity.ts";
import { type KnownAddress, knownAddressesFile, readKnownAddresses } from "./known-addresses.ts";
import { requireNewFile } from "./new-file.ts";
import { readVoterNames, type VoterNames, voterNamesFile } from "./voter-names.ts";
import { syncDirectory, writeDurably } from "./write-durably.ts";

/** The name of the file in the data directory that stores the last trusted time. */
export const clockFloorFile = "clock.json";
export const identityFile = "identity.json";
export const keptKeysFile = "release-keys.json";
const firstSignInFile = "first-sign-in.json";
const rekeyFiles = { pending: "rekey-pending.json", done: "rekey.json" };

export interface BoardPki {
  readonly caPem: string;
  /** The board's certificate, followed by the CA's. Boards that are joining need the CA's. */
  readonly certificatePem: string;
  readonly keyPem: string;
}

export interface FleetFiles {
  readonly identity: BoardIdentity;
  readonly pki: BoardPki;
  /** The CA's private key. Only the founding voter has it, until the leader has stored it. */
  readonly caKeyPem?: string;
  /** The administrator's kubeconfig, only on voters. Voters other than the founder create it at runtime. */
  readonly adminKubeconfig?: string;
  /** The keys of the fleet's Secrets; only on voters. */
  readonly encryptionKeys?: string | undefined;
  /** The laptop's first sign-in. Only on a first voter whose SD card was prepared on a laptop. */
  readonly firstSignIn?: FirstSignIn | undefined;
  readonly voterNames?: VoterNames | undefined;
}

export class FleetDirectory {
  readonly path: string;
  readonly #identityPath: string;

  constructor(path: string) {
    this.path = path;
    this.#identityPath = join(path, identityFile);
  }

  /** This file exists on a board that was found to be a clone, and contains the original's address. */
  get cloneMarkPath(): string {
    return join(this.path, "copy-of");
  }

  get adminKubeconfigPath(): string {
    return join(this.path, "admin.kubeconfig");
  }

  /** Throws `UsageError` if the board already belongs to a fleet. */
  async requireEmpty(): Promise<void> {
    const identity = await this.findIdentity();
    if (identity === undefined) return;
    throw new UsageError(
      `${this.path} already holds ${identity.node} of the fleet ${identity.fleet}: start it with \`bramble run\`, or use another --data-dir. To join anew with its volumes, stop bramble and run \`${resetKeepingData}\` first`,
    );
  }

  /** Like `requireEmpty`. It advises no other directory, because a fleet there would lack this board's volumes. */
  async requireEmptyForRestore(): Promise<void> {
    const identity = await this.findIdentity();
    if (identity === undefined) return;
    throw new UsageError(
      `${this.path} already holds ${identity.node} of the fleet ${identity.fleet}: restore on a board that is in no fleet. If this board's keys and state are no longer needed, \`${resetKeepingData}\` makes it one, and keeps its volumes`,
    );
  }

  /** Throws `UsageError` if `write` would fail to create its files. Leaves nothing behind. */
  async requireWritable(): Promise<void> {
    const madeFirst = await this.#makeDirectories();
    try {
      await requireNewFile(this.#identityPath);
    } finally {
      if (madeFirst !== undefined) await rm(madeFirst, { recursive: true, force: true });
    }
  }

  /** Writes all files. The identity comes last, so an interrupted attempt has no effect. Call `requireEmpty` first. */
  async write(contents: FleetFiles): Promise<void> {
    const { identity, pki, caKeyPem, adminKubeconfig, encryptionKeys, firstSignIn, voterNames } = contents;
    const files: [string, string | undefined][] = [
      [this.#pkiPath("ca.crt"), pki.caPem],
      [this.#pkiPath("ca.key"), caKeyPem],
      [this.#pkiPath("board.key"), pki.keyPem],
      [this.#pkiPath("board.crt"), pki.certificatePem],
      [this.#pkiPath(firstSignInFile), firstSignIn && JSON.stringify(firstSignIn)],
      [this.#pkiPath(rekeyFiles.pending), undefined],
      [this.#pkiPath(rekeyFiles.done), undefined],
      [this.adminKubeconfigPath, adminKubeconfig],
      [this.#encryptionKeysPath, encryptionKeys],
      [join(this.path, voterNamesFile), voterNames && JSON.stringify(voterNames)],
      [join(this.path, knownAddressesFile), JSON.stringify([{ address: identity.address }])],
      [this.#identityPath, serializeIdentity(identity)],
    ];
    const madeFirst = await this.#makeDirectories();
    try {
      for (const [path, text] of files) {
        // Remove files that this board must not have, such as a CA key left by a former fleet or an interrupted
        // attempt.
        if (text === undefined) await rm(path, { force: true });
        else await writeDurably(path, text);
      }
    } catch (cause) {
      for (const [path] of files) for (const name of [path, `${path}.new`]) await rm(name, { force: true });
      if (madeFirst !== undefined) await rm(madeFirst, { recursive: true, force: true });
      const failure = new Error(`cannot write ${this.path} (${messageOf(cause)}): nothing was kept`, { cause });
      throw new UsageError(withDiskRemedy(failure), { cause });
    }
  }

  /** Replaces the certificate, then the identity. After a power cut between the two, the board retries with its old id. */
  async replace(identity: BoardIdentity, certificatePem: string, encryptionKeys?: string): Promise<void> {
    if (encryptionKeys !== undefined) await this.writeEncryptionKeys(encryptionKeys);
    await writeDurably(this.#pkiPath("board.crt"), certificatePem);
    await writeDurably(this.#identityPath, serializeIdentity(identity));
  }

  /** Replaces the board's certificate. The CA's must follow it in `certificatePem`. */
  async replaceCertificate(certificatePem: string): Promise<void> {
    await writeDurably(this.#pkiPath("board.crt"), certificatePem);
  }

  /** The rekey that the board must still complete, or the last one that it has completed. */
  readRekey(stage: keyof typeof rekeyFiles): Promise<string | undefined> {
    return readIfThere(this.#pkiPath(rekeyFiles[stage]));
  }

  writePendingRekey(text: string): Promise<void> {
    return writeDurably(this.#pkiPath(rekeyFiles.pending), text);
  }

  /** Replaces the CA and the certificate. The rekey stays pending until both are written. */
  async completeRekey(caPem: string, certificatePem: string): Promise<void> {
    await writeDurably(this.#pkiPath("ca.crt"), caPem);
    await this.replaceCertificate(certificatePem);
    await rename(this.#pkiPath(rekeyFiles.pending), this.#pkiPath(rekeyFiles.done));
    await syncDirectory(join(this.path, "pki"));
  }

  async replaceAdminKubeconfig(text: string): Promise<void> {
    await writeDurably(this.adminKubeconfigPath, text);
  }

  /** The latest time that was certainly right, in milliseconds since 1970; undefined on a new board. */
  async readClockFloor(): Promise<number | undefined> {
    const text = await readIfThere(this.#clockFloorPath);
    return text === undefined ? undefined : parseClockFloor(text);
  }

  async writeClockFloor(timeMs: number): Promise<void> {
    await writeDurably(this.#clockFloorPath, `${JSON.stringify({ floor: new Date(timeMs).toISOString() })}\n`);
  }

  get #clockFloorPath(): string {
    return join(this.path, clockFloorFile);
  }

  readKnownAddresses(): Promise<readonly KnownAddress[] | undefined> {
    return readKnownAddresses(join(this.path, knownAddressesFile));
  }

  writeKnownAddresses(known: readonly KnownAddress[]): Promise<void> {
    return writeDurably(join(this.path, knownAddressesFile), JSON.stringify(known));
  }

  readVoterNames(): Promise<VoterNames> {
    return readVoterNames(join(this.path, voterNamesFile));
  }

  writeVoterNames(names: VoterNames): Promise<void> {
    return writeDurably(join(this.path, voterNamesFile), JSON.stringify(names));
  }

  /** Deletes the administrator's kubeconfig when the board stops being a voter. */
  async removeAdminKubeconfig(): Promise<void> {
    await rm(this.adminKubeconfigPath, { force: true });
    await syncDirectory(this.path);
  }

  /** Reads the administrator's kubeconfig; undefined if the board is not a voter. */
  readAdminKubeconfig(): Promise<string | undefined> {
    return readIfThere(this.adminKubeconfigPath);
  }

  async readFormat(): Promise<FormatRecord> {
    return parseFormatRecord(await readIfThere(join(this.path, formatFile)));
  }

  /** Throws `UsageError` if only a newer release can read the directory. */
  async requireReadable(): Promise<void> {
    requireReadableFormat(await readIfThere(join(this.path, formatFile)), this.path);
  }

  writeFormat(record: string): Promise<void> {
    return writeDurably(join(this.path, formatFile), record);
  }

  /**
   * Undefined if the board belongs to no fleet. Throws `UsageError` if its identity is invalid, or if only a newer release can
   * read the directory. Every command reads the identity before it changes anything.
   */
  async findIdentity(): Promise<BoardIdentity | undefined> {
    await this.requireReadable();
    const text = await readIfThere(this.#identityPath);
    return text === undefined ? undefined : parseIdentity(text, this.#identityPath);
  }

  /** Throws `UsageError` if the board belongs to no fleet, or its identity is invalid. */
  async readIdentity(): Promise<BoardIdentity> {
    const identity = await this.findIdentity();
    if (identity !== undefined) return identity;
    throw new UsageError(this.noFleetMessage);
  }

  get noFleetMessage(): string {
    return `${this.path} belongs to no fleet: create one with \`bramble init\`, or join one with \`bramble join\``;
  }

  async readPki(): Promise<BoardPki> {
    const [caPem, certificatePem, keyPem] = await Promise.all(
      ["ca.crt", "board.crt", "board.key"].map((name) => readFile(this.#pkiPath(name), "utf8")),
    );
    return { caPem: caPem ?? "", certificatePem: certificatePem ?? "", keyPem: keyPem ?? "" };
  }

  async readFirstSignIn(): Promise<FirstSignIn | undefined> {
    const text = await readIfThere(this.#pkiPath(firstSignInFile));
    return text === undefined ? undefined : jsonAs(firstSignInSchema, text);
  }

  /** The keys of the fleet's Secrets; undefined on boards that never were voters. */
  readEncryptionKeys(): Promise<string | undefined> {
    return readIfThere(this.#encryptionKeysPath);
  }

  writeEncryptionKeys(text: string): Promise<void> {
    return writeDurably(this.#encryptionKeysPath, text);
  }

  /** Deletes the keys of the fleet's Secrets when the board stops being a voter. */
  async removeEncryptionKeys(): Promise<void> {
    await rm(this.#encryptionKeysPath, { force: true });
    await syncDirectory(this.path);
  }

  get #encryptionKeysPath(): string {
    return join(this.path, "encryption.keys");
  }

  /** The CA's key, unless it has been moved to the store. */
  readCaKey(): Promise<string | undefined> {
    return readIfThere(this.#pkiPath("ca.key"));
  }

  /** Deletes the CA's key once the store has it. It must not stay unencrypted on a voter, which may be stolen. */
  async removeCaKey(): Promise<void> {
    await rm(this.#pkiPath("ca.key"), { force: true });
    await syncDirectory(join(this.path, "pki"));
  }

  #pkiPath(name: string): string {
    return join(this.path, "pki", name);
  }

  /** Creates the data directory and `pki`. Returns the topmost directory that was created, if any. */
  async #makeDirectories(): Promise<string | undefined> {
    try {
      const madeFirst = await makeDirectories(join(this.path, "pki"), 0o700);
      // An existing directory may be open to all users, but will contain Secrets.
      await chmod(this.path, 0o700);
      return madeFirst;
    } catch (cause) {
      const remedy = diskRemedy(cause) ?? "Run this with sudo, or use another --data-dir";
      throw new UsageError(`cannot create ${this.path} (${messageOf(cause)}). ${remedy}`, { cause });
    }
  }
}

/** Parses the saved time in `clock.json`. Undefined if invalid: the board then starts as if the file were missing. */
export function parseClockFloor(text: string): number | undefined {
  // Made here, because commands load this file and should not load zod.
  const clockFloorSchema = z.object({ floor: z.iso.datetime().transform((floor) => Date.parse(floor)) });
  return jsonAs(clockFloorSchema, text)?.floor;
}

async function readIfThere(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "utf8");
  } catch (cause) {
    if (hasErrorCode(cause, "ENOENT")) return undefined;
    throw new UsageError(
      `${path} cannot be read (${messageOf(cause)}): run this with sudo, or use another --data-dir`,
      {
        cause,
      },
    );
  }
}
