/** Boards, clients and other devices on a LAN without sockets, under virtual time. */
import { type DecodedPacket, decode, encode, type Packet, type Question } from "dns-packet";
import { expect, it } from "vitest";
import { seededRandom } from "#lib/random.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { HostResponder } from "./host-responder.ts";
import type { HearPacket, Peer } from "./lan-socket.ts";

const name = "wiki.local";
const laptop = "192.168.1.50";
const farBoard = "192.168.2.3";
const boards = ["192.168.1.1", "192.168.1.2", farBoard];
const prefix = { base: 0xc0a80100, bits: 24 };

class TestLan {
  readonly clock = new VirtualClock();
  readonly #hearers = new Map<string, HearPacket>();
  #sent: { from: string; to: Peer | undefined; packet: DecodedPacket }[] = [];

  /** Starts the board 192.168.1.`number`, whose turn comes after those with lower numbers. */
  async board(number: number, fleet = "home"): Promise<HostResponder> {
    const address = `192.168.1.${number}`;
    const send = (bytes: Buffer, to?: Peer) => {
      this.#sent.push({ from: address, to, packet: decode(bytes) });
      if (to === undefined) this.say(bytes, address);
    };
    const open = async (hear: HearPacket) => {
      this.#hearers.set(address, hear);
      return { send, join: () => {}, close: () => void this.#hearers.delete(address) };
    };
    const { clock } = this;
    const options = { clock, fleet, prefix, random: seededRandom(number), turnMs: () => number * 30, onSettled() {} };
    const responder = await HostResponder.open(open, { ...options, isOfFleet: (other) => boards.includes(other) });
    if (responder === undefined) throw new Error("the test's LAN always opens");
    responder.setHosts([{ name, address }]);
    return responder;
  }

  say(bytes: Buffer, from = laptop, port = 5353): void {
    for (const hear of this.#hearers.values()) hear(bytes, from, port);
  }

  /** Lets time pass, and returns what the boards have sent since the last call. */
  pass(ms: number) {
    this.clock.advance(ms);
    const sent = this.#sent;
    this.#sent = [];
    return sent;
  }
}

async function startTwoBoards() {
  const lan = new TestLan();
  const first = await lan.board(1);
  const second = await lan.board(2);
  lan.pass(10_000);
  return { lan, first, second };
}

const ask = (question: Partial<Question> = {}, more = {}) =>
  encode({ type: "query", questions: [{ name, type: "A", ...question }], ...more });
const ofDevice = { name: "WIKI.local", type: "A", ttl: 120, data: "192.168.1.77" } as const;

it("probes three times, announces twice, and is then silent", async () => {
  const lan = new TestLan();
  await lan.board(1);
  lan.say(ask());
  const types = lan.pass(10_000).map(({ packet }) => packet.type);
  expect(types).toEqual(["query", "query", "query", "response", "response"]);
  expect(lan.pass(3_600_000)).toEqual([]);
});

it.each(["A", "AAAA"] as const)("one board answers for %s in any case, and denies other records", async (type) => {
  const { lan } = await startTwoBoards();
  lan.say(ask({ name: "Wiki.LOCAL", type }));
  const answers = [
    { name, type: "A", data: "192.168.1.1", ttl: 10, flush: true },
    { name, type: "NSEC", data: { rrtypes: ["A"] } },
  ];
  expect(lan.pass(500)).toMatchObject([{ to: undefined, packet: { flag_aa: true, answers } }]);
});

it("the next board answers when the first is gone", async () => {
  const { lan, first } = await startTwoBoards();
  first.close();
  lan.say(ask());
  expect(lan.pass(500)).toMatchObject([{ from: "192.168.1.2" }]);
});

it("multicasts once a second at most, and not to a client that has the answer", async () => {
  const { lan } = await startTwoBoards();
  const counts = Array.from({ length: 9 }, () => {
    lan.say(ask());
    return lan.pass(100).length;
  });
  expect([...counts, lan.pass(5_000).length]).toEqual([1, 0, 0, 0, 0, 0, 0, 0, 0, 1]);
  lan.say(ask({}, { answers: [{ name, type: "A", ttl: 9, data: "192.168.1.1" }] }));
  expect(lan.pass(5_000)).toEqual([]);
});

it("answers by unicast if asked to, unless the LAN's caches are old", async () => {
  const { lan } = await startTwoBoards();
  const query = ask();
  query.writeUInt16BE(0x8001, query.length - 2);
  lan.say(query);
  expect(lan.pass(500)).toMatchObject([{ to: undefined }]);
  lan.say(query);
  expect(lan.pass(40)).toMatchObject([{ to: { address: laptop, port: 5353 } }]);
});

it("answers a plain DNS client at its port, with its id and question", async () => {
  const { lan } = await startTwoBoards();
  lan.say(ask({ name: "Wiki.local" }, { id: 7 }), laptop, 40_000);
  lan.say(ask({ type: "AAAA" }, { id: 8 }), laptop, 40_000);
  expect(lan.pass(40)).toMatchObject([
    { to: { port: 40_000 }, packet: { id: 7, questions: [{ name: "Wiki.local" }], answers: [{ flush: false }] } },
    { packet: { id: 8, rcode: "NOERROR", answers: [] } },
  ]);
});

it("says goodbye to a name that goes", async () => {
  const { lan, first, second } = await startTwoBoards();
  for (const board of [first, second]) board.setHosts([]);
  expect(lan.pass(0)[0]?.packet.answers).toMatchObject([{ data: "192.168.1.1", ttl: 0 }]);
  lan.say(ask());
  expect(lan.pass(100_000)).toEqual([]);
});

it.each([
  ["answers for", encode({ type: "response", answers: [ofDevice] })],
  ["probes for", ask({}, { authorities: [ofDevice] })],
])("leaves the name to a device that %s it, until that is gone", async (_, packet) => {
  const { lan, first } = await startTwoBoards();
  lan.say(packet, ofDevice.data);
  expect(first.states).toEqual([[name, { kind: "taken", by: ofDevice.data }]]);
  lan.pass(0);
  lan.say(ask());
  lan.say(ask(), laptop, 40_000);
  expect(lan.pass(50_000)).toEqual([]);
  lan.pass(20_000);
  expect(first.states).toEqual([[name, { kind: "held" }]]);
});

it("keeps the name from a fleet that comes later", async () => {
  const { lan, first } = await startTwoBoards();
  const other = await lan.board(3, "barn");
  lan.pass(200_000);
  expect([first, other].map(({ states }) => states[0]?.[1].kind)).toEqual(["held", "taken"]);
});

const nameHosts = (group: string, prefix: string, length: number) =>
  Array.from({ length }, (_, index) => ({ name: `${prefix}-${index}.local`, address: "192.168.1.1", group }));
const countHeld = ({ states }: HostResponder) => states.filter(([, { kind }]) => kind === "held").length;

it("spreads the packets of many names, and lets no group wait for another", async () => {
  const lan = new TestLan();
  const board = await lan.board(1);
  const many = [...nameHosts("team", "a", 128), ...nameHosts("blog", "b", 128)];
  board.setHosts(many);
  const counts = [lan.pass(1_000).length];
  board.setHosts([...many, ...nameHosts("shop", "shop", 1)]);
  counts.push(lan.pass(1_000).length, lan.pass(1_000).length);
  expect(board.states.at(-1)).toEqual(["shop-0.local", { kind: "held" }]);
  counts.push(...Array.from({ length: 30 }, () => lan.pass(1_000).length));
  expect(countHeld(board)).toBe(257);
  board.setHosts([]);
  expect(Math.max(...counts, lan.pass(1_000).length)).toBeLessThanOrEqual(60);
});

it("sends few packets for a group whose names change again and again", async () => {
  const lan = new TestLan();
  const board = await lan.board(1);
  const counts = Array.from({ length: 60 }, (_, round) => {
    board.setHosts(nameHosts("team", `round-${round}`, 128));
    return lan.pass(5_000).length;
  });
  expect(Math.max(...counts.slice(10))).toBeLessThanOrEqual(20);
  lan.pass(300_000);
  expect(countHeld(board)).toBe(128);
});

it("ignores other networks and other names, and survives damaged packets", async () => {
  const { lan, first } = await startTwoBoards();
  lan.say(ask(), "10.42.0.5");
  lan.say(encode({ type: "response", answers: [ofDevice] }), "10.42.0.5");
  lan.say(ask({ name: "other.local" }));
  const query = ask();
  for (let length = 0; length < query.length; length += 1) lan.say(query.subarray(0, length));
  expect(lan.pass(5_000)).toEqual([]);
  for (const index of query.keys())
    for (const byte of [0, 0xc0, 0xff]) lan.say(Buffer.from(query).fill(byte, index, index + 1), laptop, 40_000);
  lan.pass(5_000);
  expect(first.states).toEqual([[name, { kind: "held" }]]);
});

it.each([
  ["answer", (record: object) => ({ type: "response", answers: [record] })],
  ["probe", (record: object) => ({ type: "query", questions: [{ name, type: "A" }], authorities: [record] })],
] as const)("keeps the name when a reflector repeats a far board's %s, but not a far device's", async (_, build) => {
  const { lan, first } = await startTwoBoards();
  const reflect = (data: string) => lan.say(encode(build({ ...ofDevice, data }) as Packet), "192.168.1.254");
  reflect(farBoard);
  lan.say(ask());
  expect(lan.pass(500)).toMatchObject([{ from: "192.168.1.1", packet: { answers: [{ ttl: 10 }, {}] } }]);
  reflect("192.168.2.77");
  expect(first.states).toEqual([[name, { kind: "taken", by: "192.168.2.77" }]]);
});
