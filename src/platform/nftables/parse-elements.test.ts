import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parseElements } from "./parse-elements.ts";

/** `nft -j list table`, as that version has printed it. */
const listing = (version: string) => readFileSync(join(import.meta.dirname, `testdata/listing-${version}.txt`), "utf8");

const elements = new Map([
  ["addresses 10.43.0.20 . tcp . 80", "0xb7000014"],
  ["pools 0xb7000014", "goto pick-1"],
  ["pools 0xb7800014", "drop"],
  ["endpoint-0 0xb7000014", "10.42.1.7 . 8080"],
  ["clients 10.42.1.3 . 0xb7000014", "10.42.1.7 . 8080"],
  ["admitted 10.0.0.0/8 . 10.99.0.7 . tcp . 80", ""],
]);

it.each(["1.0.6", "1.1.3", "1.1.7"])("the listing of nft %s has the elements as they were added", (version) => {
  expect(parseElements(listing(version))).toEqual(elements);
});

it("unknown objects, fields, sets and values are passed over", () => {
  const additions = [
    7,
    { tunnel: { name: "t" } },
    { set: { name: "by-expression", type: { typeof: { meta: { key: "mark" } } }, elem: [1] } },
    {
      map: {
        name: "kept",
        type: "mark",
        map: "verdict",
        elem: [[1, { queue: {} }], "odd", [{ wide: 1 }, { drop: null }]],
      },
    },
  ];
  const text = listing("1.1.7")
    .replace('"nftables": [', `"more": 1, "nftables": [${JSON.stringify(additions).slice(1, -1)},`)
    .replace('{"goto":', '{"hits": 3, "goto":')
    .replace("[3070230548, {", '[{"elem": {"val": 3070230548, "counter": {"packets": 1}}}, {');
  const unreadable = new Set<string>();
  expect(parseElements(text, (set) => unreadable.add(set))).toEqual(elements);
  expect(unreadable).toEqual(new Set(["by-expression", "kept"]));
});
