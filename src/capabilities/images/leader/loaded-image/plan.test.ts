import { expect, it } from "vitest";
import { nodeSchema } from "#api/kinds/node.ts";
import type { ImagePin } from "../../contract/image-pin.ts";
import type { LoadedImage } from "../../contract/loaded-image.ts";
import { planStoringBoards } from "./plan.ts";

const earlier = `sha256:${"1".repeat(64)}`;
const last = `sha256:${"2".repeat(64)}`;
const spec = { image: "docker.io/library/shop:1", digest: last, size: 1, platforms: [], copies: 2, receivedBy: "c" };

/** A board is its name and words: `a has`, `b away`, `c lost has`. */
function plan(boards: readonly string[], status: LoadedImage["status"], pins: readonly ImagePin[] = []) {
  const nodes = boards.map((words) => {
    const stored = [
      ...(words.includes("has") ? ["2".repeat(12)] : []),
      ...(words.includes("earlier") ? ["1".repeat(12)] : []),
    ];
    const annotations = {
      "bramble.io/kept-images": stored.join(" "),
      "bramble.io/metered": `${words.includes("metered")}`,
    };
    const conditions = [
      { type: "Ready", status: /away|lost/.test(words) ? "Unknown" : "True" },
      { type: "DiskPressure", status: words.includes("full") ? "True" : "False" },
    ];
    return nodeSchema.parse({
      apiVersion: "v1",
      kind: "Node",
      metadata: { name: words[0], annotations },
      status: {
        conditions,
      },
    });
  });
  const image: LoadedImage = {
    apiVersion: "bramble.io/v1",
    kind: "LoadedImage",
    metadata: { name: "shop" },
    spec,
    status,
  };
  const isLost = (name: string) => boards.some((words) => words.startsWith(`${name} lost`));
  return planStoringBoards(image, { nodes, pins, isLost, now: "2026-01-01T00:00:00Z" });
}

const settled = { keepers: ["a", "c"], builds: [{ digest: last, size: 1, holders: ["a", "c"] }] };

it.each<[string, readonly string[], LoadedImage["status"], string, string]>([
  ["a new image stays on its first board, and gets a second", ["a", "b", "c"], {}, "a,c", "0 of 2: copying to c, a"],
  [
    "full, metered and absent boards come last",
    ["a full", "b metered", "c has", "d away", "e"],
    {},
    "c,e",
    "1 of 2: copying to e",
  ],
  ["one board is enough for a fleet of one", ["c has"], {}, "c", "1 of 1"],
  ["a reboot moves nothing", ["a has", "b", "c away has"], settled, "a,c", "2 of 2"],
  [
    "a lost board is replaced, and keeps its copy meanwhile",
    ["a has", "b", "c lost has"],
    settled,
    "a,b,c",
    "1 of 2: copying to b",
  ],
  ["and is released when the new copy is whole", ["a has", "b has", "c lost has"], settled, "a,b", "2 of 2"],
  ["a wiped board copies it again", ["a has", "b", "c"], settled, "a,c", "1 of 2: copying to c"],
  [
    "the last copy stays on a full board",
    ["a full has", "b full"],
    settled,
    "a",
    "1 of 2: no further board is ready and has room",
  ],
  ["an image that is gone says so", ["b"], settled, "b", "0 of 1: no board has it; load it again"],
  [
    "as does one whose boards are",
    ["a lost has", "b"],
    settled,
    "a,b",
    "0 of 2: only a had it; bring one back, or load it again",
  ],
  [
    "or that cannot leave a metered board",
    ["a", "c metered has"],
    {},
    "a,c",
    "1 of 2: c does not share images; run: bramble annotate board c bramble.io/share-images=true",
  ],
])("%s", (_, boards, status, keepers, message) => {
  const planned = plan(boards, status);
  expect([planned.keepers?.join(), planned.conditions?.[0]?.message]).toEqual([keepers, message]);
  expect(plan(boards, planned)).toEqual(planned);
});

it("a board keeps an earlier build that pods still run until the new keepers have it", () => {
  const pin: ImagePin = {
    apiVersion: "bramble.io/v1",
    kind: "ImagePin",
    metadata: { name: "p" },
    spec: { image: spec.image, origin: "loaded", digest: earlier, size: 1 },
  };
  const status = { ...settled, keepers: ["a", "b", "c"] };
  expect(plan(["a has", "b earlier", "c has"], status, [pin])).toMatchObject({
    keepers: ["a", "b", "c"],
    builds: [{ digest: last }, { digest: earlier, holders: ["b"] }],
  });
  expect(plan(["a has earlier", "b earlier", "c has earlier"], status, [pin]).keepers).toEqual(["a", "c"]);
});

it("lists the holders that give to other sites before the metered ones", () => {
  expect(plan(["a metered has", "b metered has", "c has"], settled).builds?.[0]?.holders).toEqual(["c", "a", "b"]);
});
