/** Starts the board's image code on demand: for a pull, an upload, an image to store, or blobs on the disk. */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import {
  agentExtensionList,
  makeSpaceService,
  spareSpaceService,
  streamServersList,
  type Traffic,
  trafficFeed,
} from "#agent/agent-services.ts";
import type { Feed } from "#lib/feed.ts";
import { Lazy } from "#lib/lazy.ts";
import { optional } from "#lib/parts/part-service.ts";
import { type BoardPartContext, definePart } from "#platform/board/board-part.ts";
import type { BoardTelemetry } from "#protocol/telemetry/carriers.ts";
import { imagesExtension } from "../board/agent-extension.ts";
import { loadedImages } from "../board/choose-build.ts";
import type { DownloadsOptions } from "../board/downloads.ts";
import { findBlobService } from "../contract/blob-service.ts";
import { imageFetchersKey, imageFetchersSchema } from "../contract/image-fetchers.ts";
import { meteredAnnotation, storedImagesAnnotation } from "../contract/image-settings.ts";

export const imagesPart = definePart({
  name: "images",
  needs: { traffic: trafficFeed, makeSpace: optional(makeSpaceService), trash: optional(spareSpaceService) },
  gives: { extension: agentExtensionList, streams: streamServersList, findBlob: findBlobService },
  async start(context) {
    const { node, board, desired, reporter, onError } = context;
    const directory = join(board.directory.path, "image-blobs");
    const work = new Lazy(async () => (await import("./image-work.ts")).ImageWork.start(context, directory));
    desired.slice.follow(({ view }) => {
      const annotations = view.node(node)?.metadata.annotations;
      const { metered } = board.telemetry;
      if (metered || annotations?.[meteredAnnotation] === "true")
        reporter.node.annotate({ [meteredAnnotation]: `${metered}` });
      const isStoringBoard = loadedImages(view).some(({ keepers }) => keepers.includes(node));
      const fetching = view.find(imageFetchersSchema, imageFetchersKey.kind, "", imageFetchersKey.name)?.spec;
      const isFetcher = fetching !== undefined && fetching.repositories.length > 0;
      if (isStoringBoard || isFetcher || annotations?.[storedImagesAnnotation]) work.start(onError);
    });
    if ((await readdir(join(directory, "blobs")).catch(() => [])).length > 0) work.start(onError);
    return {
      extension: (host) =>
        imagesExtension(host, {
          fetch: async (request, signal) => (await work.get()).fetch(request, signal),
          dropCache: async () => (await work.started)?.dropCache(),
          telemetry: downloadTelemetry(context),
        }),
      streams: {
        blobs: async (stream, { from }, signal) => (await work.get()).serveRelayed(stream, from, signal),
        async imageUpload(stream, _, signal) {
          stream.accept();
          await (await work.get()).receive({ input: stream.read(0), write: (bytes) => stream.write(1, bytes) }, signal);
        },
      },
      findBlob: async (digest) => (await work.started)?.findBlob(digest),
      stop: () => work.stop(),
    };
  },
});

function downloadTelemetry({
  board,
  link,
  services,
}: BoardPartContext<{ readonly traffic: Feed<Traffic> }>): DownloadsOptions["telemetry"] {
  if (board.telemetry.telemetryIntervalMs === 0) return undefined;
  return {
    everyMs: board.telemetry.metered ? 30_000 : 2_000,
    send(downloads) {
      const payload = Buffer.from(JSON.stringify({ downloads } satisfies BoardTelemetry));
      services.traffic.send({ kind: "telemetry", bytes: link.sendTelemetry(payload) });
    },
  };
}
