/** Reads a release, checks its files against its list, and sends them to a board. */

import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { FileUpload, SentFile } from "#capabilities/images/contract/file-upload.ts";
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { openPackagedRelease } from "#platform/host/packaged-release.ts";
import {
  checkReleaseFile,
  findReleaseSource,
  type ReleaseSource,
  readSmallFile,
} from "#platform/host/release-source.ts";
import { explainFullScratch, makeScratch } from "#platform/host/scratch-directory.ts";
import { parsePublicKey, signContent } from "../board/minisign.ts";
import { parseReleaseList, verifyRelease } from "../board/verify-release.ts";
import type { OpenedRelease } from "../cli/upgrade-actions.ts";
import { signedTextBytesMax } from "../contract/orders.ts";
import { type ReleaseFile, releaseListName, type SignedRelease, signatureName } from "../contract/release-list.ts";
import { ownerKeyPath, readOwnerKey } from "./owner-key.ts";

export type UploadFile = (files: AdministratorFiles, upload: FileUpload) => Promise<SentFile>;

export async function openRelease(
  uploadFile: UploadFile,
  files: AdministratorFiles,
  text: string | undefined,
  signal: AbortSignal,
): Promise<OpenedRelease> {
  const source = await (text === undefined ? openPackagedRelease("--to", signal) : findReleaseSource(text));
  const found = await readSignedRelease(source, signal);
  const signed = text === undefined ? await signAsOwner(found.list, source) : found;
  const scratch = await makeScratch("bramble-release-");
  const localPath = ({ name }: ReleaseFile) => join(source.directory ?? scratch, name);
  return {
    ...signed,
    isRemote: source.directory === undefined,
    verify(keys) {
      const verified = verifyRelease(signed, keys.map(parsePublicKey));
      if (!("refusal" in verified)) return verified.list;
      if (text !== undefined) throw new UsageError(verified.message);
      throw new UsageError(
        `the fleet does not trust your key ${ownerKeyPath()}: run \`bramble upgrade trust --sign-with KEY\` with a secret key that it trusts`,
      );
    },
    check: (file, onProgress) =>
      explainFullScratch(checkReleaseFile(source, file, localPath(file), onProgress, signal)),
    async send(file, board, onProgress) {
      const { name, size, architecture = "unknown" } = file;
      const sent = await uploadFile(files, {
        file: { path: localPath(file), digest: `sha256:${file.sha256}`, size },
        board,
        architecture,
        // Do not compress a system bundle: it is compressed already, and too large for a board to store twice.
        packedPath: file.kind === "system" ? undefined : join(scratch, ".packed"),
        onProgress: (doing, bytes, totalBytes) => onProgress(`${name}: ${doing}`, bytes, totalBytes),
      });
      return { name, architecture, ...sent };
    },
    [Symbol.asyncDispose]: () => rm(scratch, { recursive: true, force: true }),
  };
}

async function readSignedRelease(source: ReleaseSource, signal: AbortSignal): Promise<SignedRelease> {
  const list = await readSmallFile(source, releaseListName, signedTextBytesMax, signal);
  if (list === undefined)
    throw new UsageError(
      `there is no ${source.displayLocation(releaseListName)}, so this is no signed release: make one with \`bramble release sign\``,
    );
  const signature = await readSmallFile(source, signatureName, signedTextBytesMax, signal);
  // Do not normalize the list's text: the signature covers its exact bytes.
  return { list: list.toString(), signature: signature === undefined ? "" : textOfBytes(signature) };
}

/** The owner vouches for the package that they have installed. The signature is made for each upgrade, and stored nowhere here. */
async function signAsOwner(text: string, source: ReleaseSource): Promise<SignedRelease> {
  const packed = parseReleaseList(text);
  if (packed === undefined)
    throw new UsageError(`${source.displayLocation(releaseListName)} is damaged: ${source.remedy}`);
  const expires = new Date(Date.now() + lifetimes.releaseSignature.lifeMs).toISOString();
  const list = JSON.stringify({ ...packed, expires });
  return { list, signature: signContent(Buffer.from(list), await readOwnerKey(), `bramble ${packed.version}`) };
}
