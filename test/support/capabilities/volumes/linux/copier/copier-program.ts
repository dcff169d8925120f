/** The program of a `CopierProcess`: a line of JSON for each request, and one for each answer. */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { createInterface } from "node:readline";
import type { CopyResult } from "#capabilities/volumes/board/transfer/ports.ts";
import type { WhilePaused } from "#capabilities/volumes/contract/volume-access.ts";
import { BlockCopier } from "#capabilities/volumes/linux/copier/block-copier.ts";
import { messageOf } from "#lib/errors.ts";
import { tuneHeap } from "#platform/host/heap-tuning.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import type { CopierRequest } from "./copier-process.ts";
import { linkOver } from "./loopback-copy.ts";
import { pauseByFreezing } from "./process-group.ts";

/** Long enough for a busy test machine. */
const pauseMsMax = 120_000;
const [scratchDirectory = ""] = process.argv.slice(2);
const copier = new BlockCopier(systemClock, scratchDirectory);
const { signal } = new AbortController();
const answer = (value: unknown) => process.stdout.write(`${JSON.stringify(value)}\n`);
tuneHeap(systemClock);

async function serve(request: CopierRequest): Promise<CopyResult> {
  if ("place" in request) {
    answer("listening");
    const [socket] = await once(server, "connection");
    return copier.receive(request.place, linkOver(socket), signal);
  }
  const pauseWriters: WhilePaused =
    request.group === undefined ? (lastPass) => lastPass() : pauseByFreezing(request.group);
  let pausedMs = 0;
  const whilePaused: WhilePaused = (lastPass) => {
    const startMs = performance.now();
    return pauseWriters(lastPass).finally(() => {
      pausedMs += performance.now() - startMs;
    });
  };
  const link = linkOver(connect(request.port, "127.0.0.1"));
  return {
    ...(await copier.send(request.source, link, { whilePaused, pauseMsMax, mayBeEmpty: false, signal })),
    pausedMs,
  };
}

const server = createServer().listen(0, "127.0.0.1").unref();
await once(server, "listening");
answer(server.address());
for await (const line of createInterface(process.stdin)) {
  const delays = monitorEventLoopDelay();
  delays.enable();
  try {
    const result = await serve(JSON.parse(line));
    answer({ ...result, stallMs: delays.max / 1e6 });
  } catch (thrown) {
    answer({ failure: messageOf(thrown) });
  }
  delays.disable();
}
