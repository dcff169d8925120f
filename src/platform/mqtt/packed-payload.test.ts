import { deflateRawSync } from "node:zlib";
import { expect, it } from "vitest";
import { BoardPacking, packPayload, unpackPayload } from "./packed-payload.ts";

const report = Buffer.from('{"session":"a1","sequence":0,"items":[{"type":"podStatus","status":{"phase":"Running"}}]}');

it("unpacks what this release has packed, whatever a later one does to the dictionary", () => {
  expect(unpackPayload("report", Buffer.from("AatGahIkGoKLKFh0GOiQ23arBRoMAA==", "base64"))).toEqual(report);
});

it("packs a board's reports only for a voter that has packed a message itself", () => {
  const board = new BoardPacking();
  board.unpack("slice", Buffer.from("{}"));
  expect(board.pack("report", report)).toBe(report);
  board.unpack("slice", packPayload("slice", Buffer.from("{}")));
  expect(board.pack("report", report).length).toBeLessThan(report.length / 2);
  board.reset();
  expect(board.pack("report", report)).toBe(report);
});

it("packs neither a Secret nor a token, whose size would then depend on their content", () => {
  const slice = Buffer.from(JSON.stringify({ upserts: [{ apiVersion: "v1", kind: "Secret" }] }));
  expect(packPayload("slice", slice)).toBe(slice);
  expect(packPayload("token", report)).toBe(report);
});

it("leaves a message packed that is damaged, or would be larger than any that is sent packed", () => {
  const huge = Buffer.concat([Uint8Array.of(1), deflateRawSync(Buffer.alloc(8 << 20))]);
  const cut = packPayload("report", report).subarray(0, 12);
  for (const payload of [huge, cut]) expect(unpackPayload("report", payload)).toBe(payload);
});
