import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import { describe, expect, it } from "vitest";
import type { ApiWatchEvent } from "#api/exchange.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { EventLines, writeWatchStream } from "./watch-stream.ts";

const pod = (name: string, text = "") => ({ kind: "Pod", metadata: { name, annotations: { text } } });

describe("lines of watch events", () => {
  it("are made once for all who are told of the same change of the same object", () => {
    const lines = new EventLines();
    const object = pod("a");
    const first = lines.lineOf({ type: "ADDED", object });
    const text = `${JSON.stringify({ type: "ADDED", object })}\n`;
    expect(first.text.toString()).toBe(text);
    expect(first.chunk.toString()).toBe(`${text.length.toString(16)}\r\n${text}\r\n`);
    expect(lines.lineOf({ type: "ADDED", object })).toBe(first);
  });

  it("are told apart by the type of the event and by the object, not by what it is called", () => {
    const lines = new EventLines();
    const object = pod("a", "x");
    lines.lineOf({ type: "ADDED", object });
    expect(lines.lineOf({ type: "MODIFIED", object }).text.toString()).toContain("MODIFIED");
    expect(lines.lineOf({ type: "ADDED", object: pod("a", "y") }).text.toString()).toContain('"y"');
  });

  it("are let go when others have come, however large", () => {
    const lines = new EventLines();
    const object = pod("a");
    const first = lines.lineOf({ type: "ADDED", object });
    for (let at = 0; at < 5; at += 1) lines.lineOf({ type: "ADDED", object: pod(`b${at}`, "x".repeat(1_000_000)) });
    expect(lines.lineOf({ type: "ADDED", object })).not.toBe(first);
    expect(lines.lineOf({ type: "ADDED", object })).toEqual(first);
  });
});

it.each([
  ["1.1", (line: string) => `${line.length.toString(16)}\r\n${line}\r\n0\r\n\r\n`],
  ["1.0", (line: string) => line],
])("a client of HTTP %s gets lines as its version sends them", async (version, framed) => {
  async function* events(): AsyncGenerator<ApiWatchEvent, void, undefined> {
    yield { type: "ADDED", object: pod("a") };
  }
  const server = createServer((_, response) => void writeWatchStream(response, events(), new VirtualClock()));
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  socket.end(`GET / HTTP/${version}\r\nhost: a\r\nconnection: close\r\n\r\n`);
  const [, body] = (await text(socket)).split(/\r\n\r\n(.*)/su);
  expect(body).toBe(framed(`${JSON.stringify({ type: "ADDED", object: pod("a") })}\n`));
  server.close();
});
