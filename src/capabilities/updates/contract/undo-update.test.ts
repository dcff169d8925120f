import { expect, it } from "vitest";
import { getTemplate, type Workload } from "#api/rules/workload-template.ts";
import { withoutUpdate } from "./undo-update.ts";
import { listImages, withUpdates } from "./workload-images.ts";

const template = { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "main", image: "web:1" }] } };
const written = { metadata: { name: "web" }, spec: { template } } as unknown as Workload;

function update(workload: Workload, tag: string): Workload {
  const image = listImages(workload)[0]?.image ?? "";
  return withUpdates(workload, [{ container: "main", image, tag, digest: `sha256:${tag}`, build: tag }]);
}

function makeRevision(workload: Workload, revision: number, ...earlierNumbers: number[]) {
  return { revision, earlierNumbers, template: getTemplate(workload) };
}

const second = update(written, "2");
const third = update(second, "3");

it.each([
  [
    "goes back by one update",
    third,
    [makeRevision(written, 1), makeRevision(second, 2), makeRevision(third, 3)],
    second,
  ],
  [
    "goes back further after an undo",
    second,
    [makeRevision(written, 1), makeRevision(third, 3), makeRevision(second, 4, 2)],
    written,
  ],
  [
    "skips an update that was undone",
    third,
    [makeRevision(second, 2), makeRevision(written, 3, 1), makeRevision(third, 4)],
    written,
  ],
  ["returns to the user's image without revisions", third, [], written],
])("an undo %s", (_, workload, revisions, expected) => {
  expect(withoutUpdate(workload, "main", revisions)).toStrictEqual(expected);
});

it("an image that the user wrote has no update to undo", () => {
  expect(() => withoutUpdate(written, "main", [])).toThrow("does not come from an update");
});
