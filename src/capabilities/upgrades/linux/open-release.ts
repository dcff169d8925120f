/** Reads a release, checks its files against its list, and sends them to a board. */

import { createHash } from "node:crypto";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { AdministratorFiles } from "../../../cli/cli-actions.ts";
import { counted } from "../../../lib/counted.ts";
import { UsageError } from "../../../lib/errors.ts";
import { textOfBytes } from "../../../lib/text-of-bytes.ts";
import { explainFullScratch, makeScratch } from "../../../platform/host/scratch-directory.ts";
import type { FileUpload, SentFile } from "../../images/contract/file-upload.ts";
import { parsePublicKey } from "../board/minisign.ts";
import { verifyRelease } from "../board/verify-release.ts";
import type { OnProgress, OpenedRelease } from "../cli/upgrade-actions.ts";
import { signedTextBytesMax } from "../contract/orders.ts";
import { type ReleaseFile, releaseListName, signatureName } from "../contract/release-list.ts";
import { findReleaseSource, type ReleaseSource } from "./release-source.ts";

export type UploadFile = (files: AdministratorFiles, upload: FileUpload) => Promise<SentFile>;

export async function openRelease(
  uploadFile: UploadFile,
  files: AdministratorFiles,
  text: string,
  signal: AbortSignal,
): Promise<OpenedRelease> {
  const source = await findReleaseSource(text);
  const list = await readSmallFile(source, releaseListName, signal);
  if (list === undefined)
    throw new UsageError(
      `there is no ${source.displayLocation(releaseListName)}, so this is no signed release: make one with \`bramble release sign\``,
    );
  const signature = await readSmallFile(source, signatureName, signal);
  // Do not normalize the list's text: the signature covers its exact bytes.
  const signed = { list: list.toString(), signature: signature === undefined ? "" : textOfBytes(signature) };
  const scratch = await makeScratch("bramble-release-");
  const localPath = ({ name }: ReleaseFile) => join(source.directory ?? scratch, name);
  return {
    ...signed,
    isRemote: source.directory === undefined,
    verify(keys) {
      const verified = verifyRelease(signed, keys.map(parsePublicKey));
      if ("refusal" in verified) throw new UsageError(verified.message);
      return verified.list;
    },
    check: (file, onProgress) => explainFullScratch(checkFile(source, file, localPath(file), onProgress, signal)),
    async send(file, board, onProgress) {
      const { name, size, architecture = "unknown" } = file;
      const sent = await uploadFile(files, {
        file: { path: localPath(file), digest: `sha256:${file.sha256}`, size },
        board,
        // A system's bundle is compressed already, and too large for a board to keep twice.
        packedPath: file.kind === "system" ? undefined : join(scratch, ".packed"),
        onProgress: (doing, bytes, totalBytes) => onProgress(`${name}: ${doing}`, bytes, totalBytes),
      });
      return { name, architecture, ...sent };
    },
    [Symbol.asyncDispose]: () => rm(scratch, { recursive: true, force: true }),
  };
}

async function readSmallFile(source: ReleaseSource, name: string, signal: AbortSignal): Promise<Buffer | undefined> {
  const chunks = await source.read(name, signal);
  const refuse = (bytes: number) => {
    if (bytes > signedTextBytesMax)
      throw new UsageError(
        `${source.displayLocation(name)} has more than ${signedTextBytesMax} bytes: it is not part of a release`,
      );
  };
  if (chunks === undefined) return undefined;
  const parts: Buffer[] = [];
  // Copy each chunk, because the source may reuse its buffers.
  for await (const chunk of counted(chunks, refuse)) parts.push(Buffer.from(chunk));
  return Buffer.concat(parts);
}

async function checkFile(
  source: ReleaseSource,
  file: ReleaseFile,
  path: string,
  onProgress: OnProgress,
  signal: AbortSignal,
) {
  const { name, size } = file;
  const fileError = (what: string) => new UsageError(`${source.displayLocation(name)} ${what}: copy the release again`);
  const chunks = await source.read(name, signal);
  if (chunks === undefined) throw fileError("is missing");
  const hash = createHash("sha256");
  let readBytes = 0;
  const limited = counted(chunks, (bytes, chunk) => {
    if (bytes > size) throw fileError(`has more than the ${size} bytes that were signed`);
    hash.update(chunk);
    readBytes = bytes;
    onProgress(`${name}: reading`, bytes, size);
  });
  if (source.directory === undefined) await writeFile(path, limited, { mode: 0o600 });
  else for await (const _chunk of limited);
  if (readBytes < size) throw fileError(`is cut short, with ${readBytes} of ${size} bytes`);
  if (hash.digest("hex") !== file.sha256) throw fileError("was changed after the release was signed");
}
