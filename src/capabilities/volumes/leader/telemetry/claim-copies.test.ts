/** The copies of a claim in its topic, in `attention` and in the overview, from an API server in this process. */
import { afterEach, expect, it } from "vitest";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { Telemetry } from "#telemetry/telemetry.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { makeClaim } from "#test/support/client/objects.ts";
import { volumesTelemetry } from "./volumes-telemetry.ts";

const ending = new AbortController();
afterEach(() => ending.abort(new Error("the test is over")));

it("a copy's age comes from its keeper, whatever the clocks show, and a stale copy needs attention", async () => {
  const fleet = await TestApi.open();
  const { clock } = fleet;
  const nobody = { dropped: [], former: [], passedOver: [], behind: [] };
  const plan = { source: "b1", epoch: 1, round: 0, intervalMs: 1e4, mayBeEmpty: false, wasCopied: true, ...nobody };
  const reports = JSON.stringify([["pv", { isKept: true, copy: { epoch: 1 } }]]);
  await fleet.send("POST", "/api/v1/nodes", {
    metadata: { name: "b2", annotations: { "bramble.io/volume-copies": reports } },
  });
  const annotations = { "bramble.io/copy-plan": JSON.stringify({ ...plan, keepers: ["b2"] }) };
  await fleet.send("POST", "/api/v1/persistentvolumes", {
    metadata: { name: "pv", labels: { "bramble.io/board": "b1" }, annotations },
    spec: {
      accessModes: ["ReadWriteOnce"],
      capacity: { storage: "1Gi" },
      hostPath: { path: "/pv" },
      claimRef: { namespace: "default", name: "data" },
    },
  });
  const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
  const { spec } = makeClaim("data", { spec: { volumeName: "pv" } });
  await fleet.send("POST", claims, { metadata: { name: "data" }, spec });

  const client = new ApiClient(fleet.api.asTransport(administrator));
  const environment = { clock, random: seededRandom(3), log: silentLogger };
  const informers = new SharedInformers(client, environment);
  const said = new Map<string, string | undefined>();
  let hear = (_board: string, _payload: Uint8Array) => {};
  const ignore = () => {};
  const onTelemetry = (handler: typeof hear) => {
    hear = handler;
  };
  const telemetry = new Telemetry(
    {
      ...environment,
      self: "b1.00000001",
      fleet: "home",
      version: "0.1.0",
      client,
      informers,
      boards: { onTelemetry, onWill: ignore, onArrival: ignore, onPresence: ignore, connected: new Set() },
      voters: { sendToOthers: ignore, onMessage: ignore, onEnded: ignore },
      onFactsChange: () => ignore,
      extensions: [volumesTelemetry],
      facts: () => ({ leadership: { term: 1 }, voters: [] }),
    },
    ending.signal,
  );
  const retain = (topic: string, payload: string | undefined) => void said.set(topic.split("/v1/")[1] ?? "", payload);
  const outlet = { hasReaders: true, onReadersChange: ignore, retain, publish: ignore };
  telemetry.outlets.add(outlet, { homeAssistant: false, hasWill: false });
  void informers.run(ending.signal);
  await informers.whenSynced(ending.signal);
  const soon = (topic: string) =>
    expect.poll(() => {
      clock.advance(1_000);
      return JSON.parse(said.get(topic) ?? "{}");
    });

  const heardMs = clock.nowMs();
  hear("b2", Buffer.from(JSON.stringify({ copies: [{ volume: "pv", time: 5, ageMs: 40_000 }] })));
  const time = new Date(heardMs - 40_000).toISOString().replace(/\.\d+/, "");
  await soon("namespaces/default/claims/data").toMatchObject({ copies: [{ node: "b2", state: "Complete", time }] });
  const ageMs = clock.nowMs() - heardMs + 40_000;
  expect(telemetry.overview(undefined).claims).toMatchObject([{ name: "data", node: "b1", copies: [{ ageMs }] }]);
  expect(telemetry.overview("b3").claims).toEqual([]);

  // After the keeper's restart there is only the time by the source's clock, which was a year ahead.
  hear("b2", Buffer.from(JSON.stringify({ copies: [{ volume: "pv", time: clock.nowMs() + 365 * 86_400_000 }] })));
  expect(telemetry.overview(undefined).claims?.[0]?.copies[0]).not.toHaveProperty("ageMs");

  const conditions = [{ type: "bramble.io/Copied", status: "False", reason: "Stale", message: "it is from Monday" }];
  await fleet.send("PATCH", `${claims}/data/status`, { status: { conditions } }, "application/merge-patch+json");
  await soon("attention/copy.default.data").toMatchObject({
    title: "The claim default/data lacks a current copy",
    advice: "it is from Monday",
  });

  await fleet.send("POST", claims, { metadata: { name: "old", annotations: { "bramble.io/aside-of": "data" } }, spec });
  await soon("attention/copy.default.old").toMatchObject({ advice: expect.stringContaining("delete it once") });
  const lost = conditions.map((condition) => ({ ...condition, reason: "BoardAway" }));
  await fleet.send("PATCH", `${claims}/data/status`, { status: { conditions: lost } }, "application/merge-patch+json");
  await soon("attention/copy.default.old").toMatchObject({ advice: expect.stringMatching(/^Keep it/) });
});
