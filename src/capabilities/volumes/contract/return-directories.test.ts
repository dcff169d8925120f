/** The return of the deleted claims `db` and `files`, with a real API server. The test answers for the board. */
import { afterEach, beforeEach, expect, it } from "vitest";
import type { RequestSession } from "#api/typed-requests.ts";
import { successBody } from "#client/reply.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, type Loose } from "#test/support/apiserver/test-api.ts";
import { claimsPath, MovingFleet, volumesPath } from "#test/support/capabilities/volumes/leader/moving-fleet.ts";
import { prepareReturn } from "./return-directories.ts";

const application = { name: "shop", namespace: "default", claims: ["db", "files"] };
const beginWith = "bramble.io/begin-with";
let fleet: MovingFleet;
beforeEach(async () => {
  fleet = await MovingFleet.open();
});
afterEach(() => fleet[Symbol.dispose]());

const listClaims = async (): Promise<Loose[]> => (await fleet.read(claimsPath)).items;
const holds = async () => (await listClaims()).map(({ metadata }) => metadata.annotations?.["bramble.io/copying"]);

async function answer(): Promise<void> {
  for (const { metadata } of (await fleet.read(volumesPath)).items)
    await fleet.patch(`${volumesPath}/${metadata.name}`, { metadata: { annotations: { [beginWith]: null } } });
}

/** The command makes no request after its first `requestsMax`. */
async function prepare(names: readonly string[], seed: number, requestsMax = Number.POSITIVE_INFINITY) {
  const transport = fleet.api.api.asTransport(administrator);
  const { signal } = new AbortController();
  let requests = 0;
  const session: RequestSession = {
    async request(request) {
      requests += 1;
      if (requests > requestsMax) throw new Error("killed");
      return successBody(await transport.request(request, signal));
    },
    io: {
      random: seededRandom(seed),
      nowMs: () => requests * 1_000,
      pause: answer,
      out() {},
      err() {},
      interruptible: (action) => action(signal),
    },
  };
  const claims = await listClaims();
  const wanted = names.map((name) => ({
    namespace: "default",
    name,
    directory: { id: `old-${name}`, name: `pv-${name}`, board: "b1" },
    present: claims.find(({ metadata }) => metadata.name === name),
  }));
  return prepareReturn(session, application, wanted, { force: false });
}

it.each([8, 12, 16])("holds all claims if it is killed after %i requests, and goes on", async (requests) => {
  await expect((await prepare(application.claims, 1, requests)).run()).rejects.toThrow("killed");
  const advice = expect.stringContaining("`bramble volume trash restore app/shop -n default`");
  expect(await holds()).toEqual([advice, advice]);
  await answer();
  const filled = (await fleet.read(volumesPath)).items.map(({ spec }: Loose) => spec.claimRef.name);
  const inTrash = application.claims.filter((name) => !filled.includes(name));
  await (await prepare(inTrash, 2)).run();
  expect([await holds(), (await fleet.read(volumesPath)).items.length]).toEqual([[undefined, undefined], 2]);
});

it("tells the loser of two commands that another restore is under way", async () => {
  const [winner, loser] = [await prepare(application.claims, 1), await prepare(application.claims, 2)];
  await winner.run();
  await expect(loser.run()).rejects.toThrow("another restore of shop is under way");
});
