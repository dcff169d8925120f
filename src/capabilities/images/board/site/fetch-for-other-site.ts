/** Fetches a registry's layer for a board of a metered site, so that this board can send it a difference. */
import { repositoryOf } from "#api/rules/images/image-name.ts";
import { countBytes } from "#lib/counted.ts";
import type { RegistrySource } from "../../contract/difference-requests.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import { limitBytes, writeAndHashFile } from "../bytes.ts";
import { openRegistryOrigin } from "../fetch/registry-origin.ts";
import type { Blob } from "../ports.ts";

const fetchMsMax = 30 * 60_000;

/**
 * The layer is read whole even if this board has it, and enters the store only then. Only its right digest proves that
 * these credentials may have it: a registry can claim to have any blob.
 */
export async function fetchForOtherSite(board: BoardBlobs, blob: Blob, source: RegistrySource, scratchPath: string) {
  const { store, catalogue, downloadPace, onMoved } = board;
  const { reference } = source;
  const { digest, size } = blob;
  if (!(await board.willStay(size))) throw new Error("its disk has too little space");
  const credentials = (name: string) => (repositoryOf(name) === repositoryOf(reference) ? source.credentials : []);
  const { repository, keys } = await openRegistryOrigin(board, { reference, credentials });
  const signal = AbortSignal.timeout(fetchMsMax);
  const chunks = downloadPace.throttle(limitBytes(repository.read(blob, 0, signal), size), signal);
  const written = await writeAndHashFile(
    scratchPath,
    countBytes(chunks, (_, chunk) => onMoved(chunk.length, "registry")),
  );
  if (written.digest !== digest) throw new Error("the registry sent wrong bytes, or too few");
  const isNew = !store.isDownloading(digest) && (await store.statBlob(digest)).bytes === 0;
  catalogue.addEntry(digest, { keys, builds: [] }, isNew);
  await catalogue.save();
  await store.adopt(scratchPath, digest);
  board.onChange();
}
