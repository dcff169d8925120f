/** Runs both sides of the block copier in one process, for a copy on the same board. */
import { join } from "node:path";
import { PassThrough } from "node:stream";
import type { Clock } from "#lib/clock.ts";
import type { LocalCopier } from "../../board/kept/ports.ts";
import type { CopyLink } from "../../board/transfer/ports.ts";
import { BlockCopier } from "./block-copier.ts";

export function createLocalCopier(clock: Clock, dataDir: string): LocalCopier {
  // Each copier clears its scratch directory, so this one must not share that of the copies between boards.
  const copier = new BlockCopier(clock, join(dataDir, "copy-scratch", "local"));
  return {
    async copy(source, place, options) {
      const forth = new PassThrough();
      const back = new PassThrough();
      const ended = new AbortController();
      const signal = AbortSignal.any([options.signal, ended.signal]);
      const sides = [
        copier.send(source, linkOver(back, forth), { ...options, signal, mayBeEmpty: true }),
        copier.receive(place, linkOver(forth, back), signal),
      ];
      try {
        await Promise.all(sides);
      } finally {
        ended.abort();
        await Promise.allSettled(sides);
      }
    },
    promote: (place, directory) => copier.promote(place, directory),
  };
}

function linkOver(input: PassThrough, output: PassThrough): CopyLink {
  // A failed write rejects, which is all that the copier needs.
  output.on("error", () => {});
  return {
    [Symbol.asyncIterator]: () => input[Symbol.asyncIterator](),
    // The bytes are copied, because the caller may reuse its buffer.
    write: (bytes) =>
      new Promise((resolve, reject) =>
        output.write(Buffer.from(bytes), (error) => (error ? reject(error) : resolve())),
      ),
    close: () => void output.end(),
  };
}
