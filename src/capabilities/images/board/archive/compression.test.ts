import { Readable } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { collectBytes } from "../bytes.ts";
import { gunzipChunks } from "./compression.ts";

it("a reader that begins late hears that the data are cut short, and the process goes on", async () => {
  const chunks = gunzipChunks(Readable.from([gzipSync("a layer").subarray(0, -4)]));
  await pause(100);
  await expect(collectBytes(chunks)).rejects.toThrow("unexpected end of file");
});
