import { expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { connectionTo } from "#test/support/cli/bramble-command.ts";
import { findVoterWarnings } from "./check-voters.ts";

function answering(status: number | undefined, body: object = {}): ApiTransport {
  return {
    async request() {
      if (status === undefined) throw new Error("no route to host");
      return { status, body };
    },
    watch: () => expect.unreachable(),
  };
}

it("names the voters that are off or cut off", async () => {
  const statuses = [200, 200, 503, undefined];
  const voters = statuses.map((_, n) => ({
    id: `b${n}`,
    node: `b${n}`,
    address: `${n}:8883`,
    role: "voter",
    leader: false,
  }));
  const api = answering(200, { fleet: "home", term: 1, voters, invited: [] });
  const fleet = connectionTo(api, { at: (server) => answering(statuses[Number.parseInt(server, 10)]) });
  expect(await findVoterWarnings(fleet)).toEqual([
    expect.stringContaining("b2 did not answer"),
    expect.stringContaining("b3 did not answer"),
  ]);
});
