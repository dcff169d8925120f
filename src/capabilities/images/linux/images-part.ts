/** Starts the board's work with images when there is some: a pull, an upload, an image to keep, or blobs on the disk. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { BoardPartContext, RunningPart } from "../../../daemon/board/board-part.ts";
import { keptAnnotation, meteredAnnotation } from "../contract/image-settings.ts";
import type { ImageWork } from "./image-work.ts";

export async function startImages(context: BoardPartContext): Promise<RunningPart> {
  const { node, board, desired, reporter, found, onError } = context;
  const directory = join(board.directory.path, "image-blobs");
  let work: Promise<ImageWork> | undefined;
  const open = () => {
    work ??= import("./image-work.ts").then(({ ImageWork }) => ImageWork.start(context, directory));
    return work;
  };
  found.images.send({
    fetch: async (request, signal) => (await open()).fetch(request, signal),
    receive: async (link, signal) => (await open()).receive(link, signal),
    findBlob: async (digest) => (await work)?.findBlob(digest),
    dropCache: async () => (await work)?.dropCache(),
  });
  desired.slice.follow(({ view }) => {
    const annotations = view.node(node)?.metadata.annotations;
    const { metered } = board.telemetry;
    if (metered || annotations?.[meteredAnnotation] === "true")
      reporter.node.annotate({ [meteredAnnotation]: `${metered}` });
    const isKeeper = view.loadedImages.values().some(({ keepers }) => keepers.includes(node));
    if (isKeeper || annotations?.[keptAnnotation]) open().catch(onError);
  });
  if ((await readdir(join(directory, "blobs")).catch(() => [])).length > 0) open().catch(onError);
  return { stop: async () => (await work)?.stop() };
}
