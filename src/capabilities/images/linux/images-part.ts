/** Starts the board's work with images when there is some: a pull, an upload, an image to keep, or blobs on the disk. */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { makeSpaceService, trafficFeed } from "../../../agent/agent-services.ts";
import { Lazy } from "../../../lib/lazy.ts";
import { optional } from "../../../lib/parts/part-service.ts";
import { definePart } from "../../../platform/board/board-part.ts";
import { imageService } from "../board/ports.ts";
import { findBlobService } from "../contract/blob-service.ts";
import { keptAnnotation, meteredAnnotation } from "../contract/image-settings.ts";

export const imagesPart = definePart({
  name: "images",
  needs: { traffic: trafficFeed, makeSpace: optional(makeSpaceService) },
  gives: { images: imageService, findBlob: findBlobService },
  async start(context) {
    const { node, board, desired, reporter, onError } = context;
    const directory = join(board.directory.path, "image-blobs");
    const work = new Lazy(async () => (await import("./image-work.ts")).ImageWork.start(context, directory));
    desired.slice.follow(({ view }) => {
      const annotations = view.node(node)?.metadata.annotations;
      const { metered } = board.telemetry;
      if (metered || annotations?.[meteredAnnotation] === "true")
        reporter.node.annotate({ [meteredAnnotation]: `${metered}` });
      const isKeeper = view.loadedImages.values().some(({ keepers }) => keepers.includes(node));
      if (isKeeper || annotations?.[keptAnnotation]) work.start(onError);
    });
    if ((await readdir(join(directory, "blobs")).catch(() => [])).length > 0) work.start(onError);
    return {
      images: {
        fetch: async (request, signal) => (await work.get()).fetch(request, signal),
        receive: async (link, signal) => (await work.get()).receive(link, signal),
        dropCache: async () => (await work.started)?.dropCache(),
      },
      findBlob: async (digest) => (await work.started)?.findBlob(digest),
      stop: () => work.stop(),
    };
  },
});
