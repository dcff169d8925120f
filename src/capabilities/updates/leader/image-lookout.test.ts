import { expect, it } from "vitest";
import type { RegistryReader } from "#capabilities/images/contract/registry-reader.ts";
import { ImageLookout } from "./image-lookout.ts";

/** A repository in which each build's digest is its tag. `dates` also has the builds that no tag points to. */
function openRepository(dates: Readonly<Record<string, string | undefined>>) {
  const pulls: string[] = [];
  const reader: RegistryReader = {
    listTags: async (isWanted) => Object.keys(dates).filter(isWanted),
    find: async (digest) => (digest in dates ? { digest, size: 1 } : undefined),
    readBuilds: async ({ digest }) => new Map([["arm64", digest]]),
    async readCreatedMs({ digest }) {
      pulls.push(digest);
      const date = dates[digest];
      return date === undefined ? undefined : Date.parse(date);
    },
  };
  const lookout = new ImageLookout();
  const look = async (tag: string, running = tag) => {
    const question = { tag, running, pattern: undefined, architectures: ["arm64"], waitingTags: [] };
    const { found = [], note } = await lookout.look(
      reader,
      { ...question, wasTried: () => false, onOwnTag: () => {} },
      new AbortController().signal,
    );
    return { tags: found.map((each) => each.tag), note };
  };
  return { look, pulls };
}

it.each([
  ["a higher branch whose last release came some months earlier", "2026-09-01", "2026-05-01"],
  ["a build without a date", "2026-09-01", undefined],
  ["a reproducible build of 1970", "2026-09-01", "1970-01-01"],
  ["a reproducible build of 1980", "2026-09-01", "1980-01-01"],
  ["any build if the running one has no date", undefined, "2016-01-01"],
])("offers %s", async (_, running, higher) => {
  const { look } = openRepository({ "1.3.9": running, "1.4.0": higher });
  expect(await look("1.3.9")).toEqual({ tags: ["1.4.0"], note: undefined });
});

it("leaves out a tag that has moved to a far older build", async () => {
  const { look } = openRepository({ latest: "2022-03-01", "sha256:1": "2026-04-02" });
  expect(await look("latest", "sha256:1")).toEqual({
    tags: [],
    note: "left out as far older than the running build of 2026-04-02: latest (built 2022-03-01)",
  });
});

it("finds the successor below hundreds of old tags, and reads few dates, each of them once", async () => {
  const old = Object.fromEntries(Array.from({ length: 300 }, (_, index) => [`1.8.${1_000 + index}`, "2022-03-01"]));
  const { look, pulls } = openRepository({ ...old, "1.3.2": "2026-04-02", "1.4.0": "2026-06-03" });
  for (const _ of [1, 2, 3]) expect((await look("1.3.2")).tags).toEqual(["1.4.0"]);
  expect(pulls).toHaveLength(11);
});

it("reads no date while there is no candidate", async () => {
  const { look, pulls } = openRepository({ "1.3.2": "2026-04-02", "1.3.1": "2026-03-02" });
  await look("1.3.2");
  expect(pulls).toEqual([]);
});
