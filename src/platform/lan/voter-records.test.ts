import { decode, encode } from "dns-packet";
import { describe, expect, it } from "vitest";
import { createFleetAuthority } from "../pki/fleet-authority.ts";
import { encodeAnswer, encodeQuestion, mdnsServiceName, readPacket } from "./voter-records.ts";

const { caPem } = await createFleetAuthority("home");
const own = mdnsServiceName({ fleet: "home", caPem });
/** Another fleet of the same name, and a copy of this one under another. */
const others = [
  mdnsServiceName({ fleet: "home", caPem: (await createFleetAuthority("home")).caPem }),
  mdnsServiceName({ fleet: "copy", caPem }),
];
const voter = "192.168.1.11:8883";

describe("what is said on a LAN", () => {
  it("is a question and an answer for boards of one fleet, and nothing for any other", () => {
    expect(readPacket(own, encodeQuestion(own), "192.168.1.12")).toEqual({ kind: "question" });
    expect(readPacket(own, encodeAnswer(own, voter), "192.168.1.11")).toEqual({ kind: "answer", voters: [voter] });
    for (const other of others) {
      expect(readPacket(other, encodeQuestion(own), "192.168.1.12")).toBeUndefined();
      expect(readPacket(other, encodeAnswer(own, voter), "192.168.1.11")).toBeUndefined();
    }
  });

  it("names neither the fleet nor a board", () => {
    const said = [encodeQuestion(own), encodeAnswer(own, voter)].map((packet) => decode(packet));
    const names = said.flatMap(({ questions = [], answers = [], additionals = [] }) =>
      [...questions, ...answers, ...additionals].map(({ name }) => name),
    );
    const unnamed = /^(_[0-9a-f]{32}\._sub\._bramble\._tcp|192-168-1-11-8883(\._bramble\._tcp)?)\.local$/;
    for (const name of names) expect(name).toMatch(unnamed);
  });

  it("is no voter's address where it leads out of the LAN, unless it is where the answer comes from", () => {
    const answer = encodeAnswer(own, "203.0.113.5:8883");
    expect(readPacket(own, answer, "192.168.1.11")).toEqual({ kind: "answer", voters: [] });
    expect(readPacket(own, answer, "203.0.113.5")).toEqual({ kind: "answer", voters: ["203.0.113.5:8883"] });
    for (const address of ["127.0.0.1", "169.254.169.254", "224.0.0.1"]) {
      const heard = readPacket(own, encodeAnswer(own, `${address}:8883`), "192.168.1.11");
      expect(heard).toEqual({ kind: "answer", voters: [] });
    }
  });

  it("may be torn, or say more than a fleet has voters", () => {
    const answer = encodeAnswer(own, voter);
    for (let length = 0; length < answer.length; length += 1) {
      expect(() => readPacket(own, answer.subarray(0, length), "192.168.1.11")).not.toThrow();
    }
    const answers = Array.from({ length: 50 }, (_, n) => decode(encodeAnswer(own, `192.168.1.${n + 1}:8883`)));
    const all = encode({
      type: "response",
      answers: answers.flatMap((each) => each.answers ?? []),
      additionals: answers.flatMap((each) => each.additionals ?? []),
    });
    const heard = readPacket(own, all, "192.168.1.11");
    expect(heard?.kind === "answer" && heard.voters.length).toBe(8);
  });
});
