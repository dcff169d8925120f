import { IncomingMessage } from "node:http";
import { Socket } from "node:net";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { createLinkRewriters } from "./page-links.ts";

/** The page as it comes out, having come in pieces of so many bytes; undefined where it is passed on as it is. */
async function passed(page: Buffer | string, bytesEach: number, headers: Readonly<Record<string, string>> = {}) {
  const response = new IncomingMessage(new Socket());
  Object.assign(response.headers, { "content-type": "text/html; charset=utf-8", ...headers });
  const links = createLinkRewriters(response, (link) => (link.startsWith("/") ? `/proxy${link}` : link));
  if (links === undefined) return undefined;
  const bytes = Buffer.from(page);
  const pieces = Array.from({ length: Math.ceil(bytes.length / bytesEach) }, (_, at) =>
    bytes.subarray(at * bytesEach, (at + 1) * bytesEach),
  );
  let body: Readable = Readable.from(pieces);
  for (const link of links) body = body.pipe(link);
  return (await buffer(body)).toString();
}

describe.each([1, 7, 100_000])("a page that comes in pieces of %d bytes", (bytesEach) => {
  it.each([
    ['<a href="/x">é</a>', '<a href="/proxy/x">é</a>'],
    ["<IMG alt='>' SRC=/a.png>", "<IMG alt='>' SRC=/proxy/a.png>"],
    ['<a title=" href=/no" href="rel">', '<a title=" href=/no" href="rel">'],
    ['<!-- <a href="/no"> --><a href="/x">', '<!-- <a href="/no"> --><a href="/proxy/x">'],
    [
      "<script src='/s.js'>'<a href=\"/no\">'</script><a href='/x'>",
      "<script src='/proxy/s.js'>'<a href=\"/no\">'</script><a href='/proxy/x'>",
    ],
    [
      "<!doctype html>1 < 2 <p data='/no'>it's</p><a href='/x",
      "<!doctype html>1 < 2 <p data='/no'>it's</p><a href='/x",
    ],
  ])("becomes from %s", async (page, expected) => {
    expect(await passed(page, bytesEach)).toBe(expected);
  });
});

it("reads compressed pages, and leaves alone what is none or is encoded otherwise", async () => {
  const page = '<a href="/x">';
  expect(await passed(gzipSync(page), 10, { "content-encoding": "gzip" })).toBe('<a href="/proxy/x">');
  expect(await passed(page, 10, { "content-encoding": "zstd" })).toBeUndefined();
  expect(await passed(page, 10, { "content-type": "text/plain" })).toBeUndefined();
});
