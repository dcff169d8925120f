/** An application's claims stay together, with the real controllers, agents and commands in virtual time. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, it } from "vitest";

const offer = (claims: string) => expect.stringContaining(`the update was undone, but the data of ${claims} stayed`);
const migrated = [["rows", "schema-1"], ["schema-1"]];
const returned = { undone: migrated, undo: offer("pgdata, uploads"), startsOfDb: 1, returned: [["rows"], []] };
const together = { areTogether: true, hasLeft: true };

const expected = {
  "update-on-one-board": returned,
  "update-on-two-boards": returned,
  "update-with-cut-cable": returned,
  "update-without-claim": { undone: [["rows", "schema-1"]], undo: offer("pgdata"), returned: [["rows"]] },
  "update-with-lost-half": { said: expect.stringContaining("but uploads cannot return"), returned: migrated },
  "update-while-database-is-away": {
    held: { starts: [0], waits: "the data of the claim pgdata cannot be kept while b2 is offline" },
    starts: [0, 1],
  },
  "updates-of-both-services": { web: [0, 1], db: [0, 1], hasOrder: false },
  // The claims are uploads, cache, pgdata, keys (pinned), index (on another board) and photos (of another application).
  "move-while-stopped": {
    said: expect.stringMatching(
      /also moving cache.*\nalso moving pgdata.*\nWarning: keys of the same application stays/,
    ),
    moved: ["b3", "b3", "b3", "b1", "b2", "b1"],
    spread: ["b2", "b2", "b3", "b1", "b2", "b1"],
    startsOfWeb: 2,
  },
  "promotion-by-command": {
    ...together,
    said: expect.stringContaining(
      "together with uploads, which the same application uses. The copies show one moment.",
    ),
  },
  "promotion-by-itself": { ...together, condition: "it is copied together with uploads" },
  "promotion-beside-unwilling-claim": { hasLeft: true, condition: expect.stringContaining("leaves uploads behind") },
  "promotion-beside-uncopied-claim": { hasLeft: true },
  "lost-directory-of-pinned-service": { boards: ["b1", "b1"] },
  "narrower-plans": { before: [["b2"], ["b3"]], after: [["b3"], ["b3"]], copiesMin: 2, starts: 2, isIdle: true },
};
let results: Record<string, unknown>;

beforeAll(async () => {
  const args = [join(import.meta.dirname, "play-story.ts"), ...Object.keys(expected)];
  results = JSON.parse((await promisify(execFile)(process.execPath, args)).stdout);
}, 600_000);

it.each(Object.entries(expected))("%s", (name, result) => {
  expect(results[name]).toMatchObject(result);
});

it("the offer ends when the data has returned", () => {
  expect(results["update-on-two-boards"]).toHaveProperty("after", {});
});
