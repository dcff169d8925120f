/** Feeds a parser with damaged copies of valid samples. A seed repeats its input exactly. */
import { type Random, seededRandom } from "#lib/random.ts";
import { repetitions } from "./repetitions.ts";

/** Far more than any input needs on a busy machine. */
const inputMsMax = 15_000;
const growthBytesMax = 256e6;
const longFactor = 20;

/** For the `it` of a fuzz test, whose length depends on the number of seeds. Each input has its own limit. */
export const fuzzTimeout = { timeout: 3_600_000 };

export interface FuzzTarget<Input> {
  /** The number of seeds in the usual run. */
  readonly seeds: number;
  generate(random: Random): Input | Promise<Input>;
  /** Returns how the parser has ended. Throws for anything but a result or a clear refusal. */
  read(input: Input, random: Random): Outcome | Promise<Outcome>;
}

export type Outcome = "accepted" | "refused";

/** Throws with the seed of the first input that fails, takes too long or takes too much memory. */
export async function fuzz<Input>({ seeds, generate, read }: FuzzTarget<Input>): Promise<void> {
  const count = repetitions({ usual: seeds, long: seeds * longFactor, variable: "BRAMBLE_FUZZ_SEEDS" });
  const first = repetitions({ usual: 1, long: 1, variable: "BRAMBLE_FUZZ_FROM" });
  const outcomes = new Set<Outcome>();
  for (let seed = first; seed < first + count; seed += 1) {
    const random = seededRandom(seed);
    const input = await generate(random);
    try {
      outcomes.add(await withinLimits(async () => read(input, random)));
    } catch (cause) {
      throw new Error(`repeat this input with BRAMBLE_FUZZ_FROM=${seed} BRAMBLE_FUZZ_SEEDS=1: ${cause}`, { cause });
    }
  }
  if (count >= seeds && outcomes.size < 2)
    throw new Error(`every input was ${[...outcomes]}, so the test shows little`);
}

async function withinLimits(read: () => Promise<Outcome>): Promise<Outcome> {
  const startedMs = performance.now();
  const bytesBefore = process.memoryUsage.rss();
  const late = Promise.withResolvers<"late">();
  const timer = setTimeout(late.resolve, inputMsMax, "late");
  const outcome = await Promise.race([read(), late.promise]).finally(() => clearTimeout(timer));
  // The timer cannot interrupt a parser that never yields.
  if (outcome === "late" || performance.now() - startedMs > inputMsMax) throw new Error("the parser hangs");
  if (process.memoryUsage.rss() - bytesBefore > growthBytesMax) throw new Error("the parser takes too much memory");
  return outcome;
}

/** Whether `read` succeeds, or throws an error of the class `refusal` that was not caused by a bug. */
export async function outcomeOf(
  read: () => unknown,
  refusal: abstract new (...args: never[]) => Error,
): Promise<Outcome> {
  try {
    await read();
    return "accepted";
  } catch (thrown) {
    if (!(thrown instanceof refusal) || wordsOfBugs.test(thrown.message)) throw thrown;
    return "refused";
  }
}

/** A refusal that only passes on one of V8's or Node's complaints about the code is not clear. */
const wordsOfBugs =
  /Cannot read prop|is not a function|is not iterable|call stack|is out of range|must be of type|Invalid (array|string) length|\[object /;

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[random.below(items.length)] as Item;
}

const edgeBytes = [0, 1, 0x7f, 0x80, 0xff].map((byte) => Buffer.of(byte));
const edgeLengths = ["ffff", "ffffff7f", "ffffffff", "00000000"].map((hex) => Buffer.from(hex, "hex"));

/** Makes one to three changes: flips a bit, overwrites, inserts, removes, repeats or cuts off. */
export function mutateBytes(random: Random, sample: Uint8Array, words: readonly string[] = []): Buffer {
  const pieces = [...edgeBytes, ...edgeLengths, ...words.map((word) => Buffer.from(word))];
  let bytes = Buffer.from(sample);
  for (let changes = 1 + random.below(3); changes > 0; changes -= 1) {
    const at = random.below(bytes.length);
    const piece = pick(random, pieces);
    const span = bytes.subarray(at, at + 1 + random.below(16));
    const [removed, added] = pick<[number, Buffer]>(random, [
      [1, Buffer.of((bytes[at] ?? 0) ^ (1 << random.below(8)))],
      [1, Buffer.of(random.below(256))],
      [piece.length, piece],
      [0, piece],
      [span.length, Buffer.of()],
      [0, Buffer.concat(Array(pick(random, [1, 2, 200])).fill(span))],
      [bytes.length, Buffer.of()],
    ]);
    bytes = Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at + removed)]);
  }
  return bytes;
}

const edgeValues: readonly unknown[] = [
  ...[null, true, 0, -1, 1.5, 65_536, 2 ** 32, 2 ** 53 - 1, 1e300],
  ...["", " ", "0", "..", "../outside", "a\0b", "\ud800", "ü", "__proto__", "constructor", "x".repeat(300)],
  ...[[], {}, [null], [[]], [{}], { constructor: null }],
];

/** Changes one place in a JSON value: replaces, removes, repeats, wraps or renames it. Byte changes seldom get this far. */
export function mutateValue(random: Random, sample: unknown, words: readonly unknown[] = []): unknown {
  const root = { value: structuredClone(sample) };
  const places = placesIn(root);
  const [parent, key] = pick(random, places);
  const old = parent[key];
  const other = pick(random, places);
  const replacement = pick(random, [
    pick(random, edgeValues),
    pick(random, [...words, null]),
    other[0][other[1]],
    typeof old === "string" ? mutateBytes(random, Buffer.from(old)).toString() : [old],
  ]);
  const change = parent === root ? "replace" : pick(random, ["replace", "replace", "remove", "repeat"]);
  if (change === "replace") parent[key] = structuredClone(replacement);
  else if (Array.isArray(parent)) parent.splice(Number(key), 1, ...(change === "repeat" ? [old, old] : []));
  else if (change === "remove") delete parent[key];
  else Object.defineProperty(parent, String(pick(random, [other[1], "", "__proto__"])), { value: old, ...ordinary });
  return root.value;
}

const ordinary = { enumerable: true, writable: true, configurable: true };

function placesIn(value: unknown): [Record<string, unknown>, string][] {
  if (typeof value !== "object" || value === null) return [];
  const parent = value as Record<string, unknown>;
  return Object.keys(parent).flatMap((key) => [[parent, key], ...placesIn(parent[key])]);
}

/** Cuts the bytes into up to four chunks, as a connection may. */
export function inChunks(random: Random, bytes: Buffer): Buffer[] {
  const cuts = Array.from({ length: random.below(4) }, () => random.below(bytes.length)).sort((a, b) => a - b);
  return [0, ...cuts].map((start, index) => bytes.subarray(start, cuts[index])).filter(({ length }) => length > 0);
}
