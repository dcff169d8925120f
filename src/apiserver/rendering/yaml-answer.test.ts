import { expect, it } from "vitest";
import { type Piece, WrittenJson } from "./written-json.ts";
import { streamAsYaml } from "./yaml-answer.ts";

async function answered(...texts: readonly string[]): Promise<Piece[]> {
  async function* pieces() {
    for (const [index, text] of texts.entries()) yield { bytes: Buffer.from(text), isLast: index === texts.length - 1 };
  }
  const answer: Piece[] = [];
  for await (const piece of streamAsYaml(new WrittenJson(pieces())).pieces) answer.push(piece);
  return answer;
}

const textOf = (pieces: readonly Piece[]) => pieces.map(({ bytes }) => Buffer.from(bytes).toString()).join("");

it("a short answer becomes YAML, in however many pieces it is read", async () => {
  const pieces = await answered('{"kind":"List",', '"items":[]}\n');
  expect(textOf(pieces)).toBe("kind: List\nitems: []\n");
  expect(pieces.map(({ isLast }) => isLast)).toEqual([true]);
});

it("a long answer stays JSON, and is passed on as it is read", async () => {
  const long = "x".repeat(50_000);
  const texts = ['{"a":"', long, long, '"}\n'];
  const pieces = await answered(...texts);
  expect(textOf(pieces) === texts.join("")).toBe(true);
  expect(pieces.map(({ isLast }) => isLast)).toEqual([false, false, false, true]);
});
