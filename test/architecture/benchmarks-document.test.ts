/** Keeps `docs/benchmarks.md` and the README's figures true to the recorded runs. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { benchmarksDocument } from "#scripts/bench/record/benchmarks-document.ts";
import { pages } from "#scripts/bench/record/pages.ts";
import { type BenchRecord, readRecord } from "#scripts/bench/record/record-file.ts";

it("the pages show what was recorded", () => {
  for (const [path, text] of pages())
    expect(readFileSync(path, "utf8"), "node scripts/benchmarks-docs.ts writes it anew").toBe(text);
});

it("the page has at most 1,500 words", () => {
  const records = {
    main: readRecord("main"),
    working: readRecord("working"),
    fleet: readRecord("fleet"),
    images: readRecord("images"),
    demo: readRecord("demo"),
  };
  const words = benchmarksDocument(records).match(/\S*\w\S*/g) ?? [];
  expect(words.length).toBeLessThanOrEqual(1_500);
});

it("a record with a failed measurement shows its other figures, and says that the machine was busy", () => {
  const taken = { method: "", minutes: 1, load: 5 };
  const record: BenchRecord = {
    date: "2027-01-04",
    commit: "123456789",
    beside: "abcdef12",
    machine: { processor: "Xeon", architecture: "x64", cores: 2, memoryMb: 8_000 },
    load: 5,
    measurements: {
      start: { ...taken, figures: { start: { ours: [500, 900, 1_400], theirs: [1_000, 1_000, 2_000] } } },
      failover: { ...taken, figures: {}, failure: "etcd is missing" },
    },
  };
  const page = benchmarksDocument({
    main: record,
    working: undefined,
    fleet: undefined,
    images: undefined,
    demo: undefined,
  });
  expect(page).toContain("its API answers | 900 ms | `abcdef12`: 1,000 ms | 0.70 (0.50–0.90) | 0.7 × |");
  expect(page).toContain("| leader paused | not measured | not measured | – |");
  expect(page).toContain("Other programs kept the machine busy");
});
