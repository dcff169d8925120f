import { expect, it } from "vitest";
import type { StolenBoard } from "#capabilities/theft/contract/holding.ts";
import { bridgeHoldings } from "./bridge-holdings.ts";

function makeBridge(name: string, servedBoards: readonly string[], secretName?: string) {
  const spec = { url: "mqtt://broker.example", secretName, send: [{ topic: "#" }] };
  const metadata = { namespace: "farm", name };
  return { apiVersion: "bramble.io/v1", kind: "MqttBridge", metadata, spec, status: { servedBoards } };
}

it("lists the messages and accounts of the bridges that a board has run, also without pods", async () => {
  const bridges = [
    makeBridge("readings", ["shed", "van"], "account"),
    makeBridge("open", ["van"]),
    makeBridge("elsewhere", ["shed"], "other"),
  ];
  const list: StolenBoard["list"] = async ({ schema }) => bridges.map((each) => schema.parse(each));
  const found = await bridgeHoldings.find({ name: "van", node: undefined, holdings: [], list });
  expect(found.map(({ id }) => id)).toEqual([
    "mqttbridge/farm/readings",
    "secret/farm/account",
    "mqttbridge/farm/open",
  ]);
});
