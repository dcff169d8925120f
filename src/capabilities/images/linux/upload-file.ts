import type { AdministratorFiles } from "#cli/cli-actions.ts";
import { countBytes } from "#lib/counted.ts";
import { administratorTransport } from "#platform/host/clients/administrator.ts";
import { withFreedBuffers } from "#platform/host/large-files.ts";
import { explainFullScratch } from "#platform/host/scratch-directory.ts";
import { gzipChunks } from "../board/archive/compression.ts";
import { readRange, writeAndHashFile } from "../board/bytes.ts";
import { sendFile } from "../board/upload/send-file.ts";
import { UploadClient } from "../board/upload/upload-client.ts";
import type { FileUpload, SentFile } from "../contract/file-upload.ts";
import { openUploadLink } from "./upload-socket.ts";

/** Resolves when the board has all of the file. Continues an upload that was interrupted. */
export async function uploadFile(files: AdministratorFiles, upload: FileUpload): Promise<SentFile> {
  const { file, board, packedPath, onProgress } = upload;
  const packed = packedPath === undefined ? file : await compressFile(upload, packedPath);
  const { server, user } = await administratorTransport(files);
  using client = new UploadClient(board, () =>
    openUploadLink({ ...user, server: `https://${server}` }, board, "upgrade"),
  );
  const contents = packedPath === undefined ? undefined : { architecture: upload.architecture, diffID: file.digest };
  const manifest = await sendFile(client, packed, (bytes) => onProgress("sending", bytes, packed.size), contents);
  const layer = { diffID: file.digest, digest: packed.digest, size: packed.size };
  return { ...manifest, layer, sentBytes: client.bytes };
}

async function compressFile({ file, onProgress }: FileUpload, path: string): Promise<FileUpload["file"]> {
  const chunks = countBytes(withFreedBuffers(readRange({ ...file, start: 0 })), (bytes) =>
    onProgress("compressing", bytes, file.size),
  );
  return { path, ...(await explainFullScratch(writeAndHashFile(path, gzipChunks(chunks)))) };
}
