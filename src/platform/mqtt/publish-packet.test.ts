import * as fc from "fast-check";
import { generate } from "mqtt-packet";
import { describe, expect, it } from "vitest";
import { encodePublishPacket, takeMessages } from "./publish-packet.ts";

const topic = "bramble/home/v1/raft/b1.0000000a/b2.0000000b";

const published = (name: string, payload: Buffer, qos: 0 | 1 = 0) =>
  generate({ cmd: "publish", topic: name, payload, qos, dup: false, retain: false, ...(qos > 0 && { messageId: 7 }) });

function taken(chunk: Buffer): { readonly messages: string[]; readonly others: Buffer | undefined } {
  const messages: string[] = [];
  const others = takeMessages(chunk, Buffer.from(topic), (payload) => messages.push(payload.toString()));
  return { messages, others };
}

describe("a message without an acknowledgement", () => {
  it.each([0, 127, 128, 16_384, 2_097_152])("is read as it was written, with %i bytes", (byteCount) => {
    const text = "x".repeat(byteCount);
    const payload = new TextEncoder().encode(`-${text}`).subarray(1);
    expect(taken(encodePublishPacket(topic, payload))).toEqual({ messages: [text], others: undefined });
  });

  it("is taken from between other packets, which stay as they are", () => {
    const ping = generate({ cmd: "pingreq" });
    const other = published("bramble/home/v1/call/b1.0000000a/b2.0000000b", Buffer.from("call"));
    const acknowledged = published(topic, Buffer.from("acknowledged"), 1);
    const [one, two] = ["one", "two"].map((text) => published(topic, Buffer.from(text)));
    const chunk = Buffer.concat([ping, one ?? ping, other, acknowledged, two ?? ping, ping]);
    expect(taken(chunk)).toEqual({
      messages: ["one", "two"],
      others: Buffer.concat([ping, other, acknowledged, ping]),
    });
    expect(taken(one ?? ping)).toEqual({ messages: ["one"], others: undefined });
  });

  it("stays where it is incomplete, wherever the chunk ends", async () => {
    const whole = published(topic, Buffer.from("a message"));
    const length = { max: whole.byteLength - 1 };
    await fc.assert(
      fc.property(fc.nat(length), (end) => {
        const part = whole.subarray(0, end);
        expect(taken(part)).toEqual({ messages: [], others: part });
        expect(taken(Buffer.concat([whole, part]))).toEqual({
          messages: ["a message"],
          others: end === 0 ? undefined : part,
        });
      }),
    );
  });

  it("is not found in bytes that are no packets", async () => {
    await fc.assert(
      fc.property(fc.uint8Array(), (bytes) => {
        expect(taken(Buffer.from(bytes))).toEqual({ messages: [], others: Buffer.from(bytes) });
      }),
    );
  });
});
